package io.ringkv.gateway.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Bytes that wait on the heap, in small pieces. One growing array would take up to three times their size while it is
 * copied. It would also need adjacent free regions of G1, which a heap with many large values can lack although it is
 * half empty. Not thread-safe.
 */
final class ByteQueue {
    static final int PIECE_BYTES = 64 << 10;

    private final Deque<ByteBuf> pieces = new ArrayDeque<>(1);
    private long bytes;

    /** Copies and consumes the readable bytes. */
    void add(ByteBuf source) {
        bytes += source.readableBytes();
        while (source.isReadable()) {
            if (pieces.isEmpty() || pieces.getLast().readableBytes() == PIECE_BYTES) {
                pieces.add(Unpooled.buffer(Math.min(PIECE_BYTES, source.readableBytes())));
            }
            ByteBuf last = pieces.getLast();
            last.writeBytes(source, Math.min(PIECE_BYTES - last.readableBytes(), source.readableBytes()));
        }
    }

    /** Removes the oldest piece, which needs no release. The queue must not be empty. */
    ByteBuf take() {
        ByteBuf first = pieces.removeFirst();
        bytes -= first.readableBytes();
        return first;
    }

    long bytes() {
        return bytes;
    }

    boolean isEmpty() {
        return bytes == 0;
    }

    void clear() {
        pieces.clear();
        bytes = 0;
    }
}
