package io.ringkv.mirror.etcd;

import com.ibm.etcd.api.WatchResponse;
import io.ringkv.common.file.SortedSpool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * A queue of the replies of a watch. What exceeds its memory waits in a temporary file that only its owner can read.
 * Thread-safe.
 *
 * <p>Invariant: it returns a prefix of what was added, because it takes nothing more once it has had no room.
 */
final class ReplySpool implements AutoCloseable {
    private final long memoryBytesMax;
    private final long fileBytesMax;
    private final Deque<byte[]> memory = new ArrayDeque<>();
    private long memoryBytes;
    private @Nullable FileChannel file;
    private long readPosition;
    private long writePosition;
    private boolean isFull;

    ReplySpool(long memoryBytesMax, long fileBytesMax) {
        this.memoryBytesMax = memoryBytesMax;
        this.fileBytesMax = fileBytesMax;
    }

    /** Returns false if there is no room. */
    synchronized boolean add(WatchResponse reply) {
        if (isFull) {
            return false;
        } else if (writePosition == 0 && memoryBytes < memoryBytesMax) {
            memory.add(reply.toByteArray());
            memoryBytes += reply.getSerializedSize();
            return true;
        }
        try {
            isFull = writePosition >= fileBytesMax;
            if (!isFull) {
                append(reply.toByteArray());
            }
        } catch (IOException noRoom) {
            isFull = true;
        }
        return !isFull;
    }

    private void append(byte[] reply) throws IOException {
        if (file == null) {
            file = FileChannel.open(
                    Files.createTempFile("ringkv-events", ""),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        }
        ByteBuffer record = ByteBuffer.allocate(Integer.BYTES + reply.length)
                .putInt(reply.length)
                .put(reply)
                .flip();
        while (record.hasRemaining()) {
            file.write(record, writePosition + record.position());
        }
        writePosition += record.limit();
    }

    /** Returns null if it is empty. */
    synchronized @Nullable WatchResponse poll() throws IOException {
        if (!memory.isEmpty()) {
            memoryBytes -= memory.getFirst().length;
            return WatchResponse.parseFrom(memory.removeFirst());
        } else if (file == null || writePosition == 0) {
            return null;
        }
        ByteBuffer size = ByteBuffer.allocate(Integer.BYTES);
        SortedSpool.readFully(file, size, readPosition);
        ByteBuffer reply = ByteBuffer.allocate(size.getInt(0));
        SortedSpool.readFully(file, reply, readPosition + Integer.BYTES);
        readPosition += Integer.BYTES + reply.capacity();
        if (readPosition == writePosition) {
            file.truncate(0);
            readPosition = 0;
            writePosition = 0;
        }
        return WatchResponse.parseFrom(reply.array());
    }

    /** Whether it has refused a reply, and has returned all earlier ones. */
    synchronized boolean isExhausted() {
        return isFull && isEmpty();
    }

    synchronized boolean isEmpty() {
        return memory.isEmpty() && writePosition == 0;
    }

    @Override
    public synchronized void close() {
        isFull = true;
        memory.clear();
        writePosition = 0;
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException nothingIsLost) {
            // Nothing reads the file any more.
        }
    }
}
