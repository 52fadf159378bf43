package io.ringkv.etcd.transport;

import com.google.common.primitives.Longs;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.util.concurrent.TimeUnit;

/**
 * Sizes the flow-control window of a connection to what the server reads in a quarter of a second. Further requests
 * wait in the client, which drops them when their callers leave. In the socket, a request would be served before its
 * reset is read. Pure.
 */
final class ReceiveWindow {
    static final int BYTES_MIN = 64 << 10;
    static final int BYTES_MAX = 4 << 20;
    private static final long BACKLOG_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * So many frames of the recent size always fit. With fewer, the slow round trips of a cold or starved process would
     * limit its rate.
     */
    private static final int FRAMES_MIN = 512;

    private int size = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private long sinceNanos;
    private long bytes;
    private int frames;

    ReceiveWindow(long nowNanos) {
        this.sinceNanos = nowNanos;
    }

    /** Notes a DATA frame, and returns by how many bytes the window grows. That is negative if it shrinks. */
    int read(int frameBytes, long nowNanos) {
        bytes += frameBytes;
        frames++;
        long nanos = nowNanos - sinceNanos;
        if (bytes < size / 2 && nanos < BACKLOG_NANOS) {
            return 0;
        }
        int before = size;
        long byRate = Math.min(2L * size, bytes * BACKLOG_NANOS / Math.max(1, nanos));
        size = (int) Longs.constrainToRange(Math.max(byRate, FRAMES_MIN * bytes / frames), BYTES_MIN, BYTES_MAX);
        sinceNanos = nowNanos;
        bytes = 0;
        frames = 0;
        return size - before;
    }
}
