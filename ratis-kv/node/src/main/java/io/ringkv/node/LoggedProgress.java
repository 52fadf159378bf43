package io.ringkv.node;

import io.ringkv.client.backup.Progress;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs how far a long step of a restore has come, and the time that it has left. Thread-safe. */
final class LoggedProgress implements Progress {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRestore.class);
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private String step = "";
    private long totalBytes;
    private long bytes;
    private long startNanos;
    private long loggedNanos;

    @Override
    public synchronized void begin(String verb, long totalBytes) {
        this.step = verb;
        this.totalBytes = totalBytes;
        bytes = 0;
        startNanos = System.nanoTime();
        loggedNanos = startNanos;
    }

    @Override
    public synchronized void add(long moreRecords, long moreBytes) {
        bytes += moreBytes;
        long now = System.nanoTime();
        if (now - loggedNanos >= INTERVAL_NANOS && bytes > 0) {
            loggedNanos = now;
            long secondsLeft = Math.round((now - startNanos) / 1e9 * Math.max(0, totalBytes - bytes) / bytes);
            LOG.info(
                    "event=restore-progress step=\"{}\" bytes={} total={} left={}s",
                    step,
                    bytes,
                    totalBytes,
                    secondsLeft);
        }
    }
}
