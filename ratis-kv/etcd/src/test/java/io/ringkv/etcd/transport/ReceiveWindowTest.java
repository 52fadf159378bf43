package io.ringkv.etcd.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http2.Http2CodecUtil;
import org.junit.jupiter.api.Test;

final class ReceiveWindowTest {
    private final ReceiveWindow window = new ReceiveWindow(0);
    private int size = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private long nanos;

    private int sizeAfterASecondOf(int frames, int frameBytes) {
        for (int frame = 0; frame < frames; frame++) {
            nanos += 1_000_000_000 / frames;
            size += window.read(frameBytes, nanos);
        }
        return size;
    }

    @Test
    void holdsWhatTheServerReadsInAQuarterOfASecond() {
        assertThat(sizeAfterASecondOf(100, 100)).isEqualTo(ReceiveWindow.BYTES_MIN);
        assertThat(sizeAfterASecondOf(100_000, 1_000)).isEqualTo(ReceiveWindow.BYTES_MAX);
        assertThat(sizeAfterASecondOf(4_000, 100)).isEqualTo(100_000);
    }

    @Test
    void opensAtTheFirstFrameOfALargeRequest() {
        assertThat(sizeAfterASecondOf(1, 16 << 10)).isEqualTo(ReceiveWindow.BYTES_MAX);
    }
}
