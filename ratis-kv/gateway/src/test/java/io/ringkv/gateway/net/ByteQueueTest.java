package io.ringkv.gateway.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ByteQueueTest {
    @ParameterizedTest
    @ValueSource(ints = {7, 40_000, ByteQueue.PIECE_BYTES, 1_000_000})
    void keepsTheOrderInSmallArraysAndWastesLessThanOne(int replyBytes) {
        byte[] all = new byte[2_100_000];
        new Random(1).nextBytes(all);
        ByteQueue queue = new ByteQueue();
        for (int at = 0; at < all.length; at += replyBytes) {
            queue.add(Unpooled.wrappedBuffer(all, at, Math.min(replyBytes, all.length - at)));
        }

        ByteBuf taken = Unpooled.buffer(all.length);
        long heapBytes = 0;
        while (!queue.isEmpty()) {
            assertThat(queue.bytes()).isEqualTo(taken.writableBytes());
            ByteBuf piece = queue.take();
            assertThat(piece.capacity()).isLessThanOrEqualTo(ByteQueue.PIECE_BYTES);
            heapBytes += piece.capacity();
            taken.writeBytes(piece);
        }

        assertThat(taken.array()).isEqualTo(all);
        assertThat(heapBytes).isLessThan(all.length + ByteQueue.PIECE_BYTES);
    }
}
