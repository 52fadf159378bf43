package io.ringkv.node;

import io.ringkv.client.backup.Progress;
import io.ringkv.support.time.TimeLeft;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs how far a long step of a restore has come, and the time that it has left. Thread-safe. */
final class LoggedProgress implements Progress {
    private static final Logger LOG = LoggerFactory.getLogger(LoggedProgress.class);
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private String step = "";
    private long totalBytes;
    private long bytes;
    private TimeLeft left = new TimeLeft();
    private long startNanos;
    private long loggedNanos;

    @Override
    public synchronized void begin(String verb, long totalBytes) {
        this.step = verb;
        this.totalBytes = totalBytes;
        bytes = 0;
        left = new TimeLeft();
        startNanos = System.nanoTime();
        loggedNanos = startNanos;
    }

    @Override
    public synchronized void add(long moreRecords, long moreBytes) {
        bytes += moreBytes;
        long now = System.nanoTime();
        left.note(bytes, now - startNanos);
        if (now - loggedNanos >= INTERVAL_NANOS) {
            loggedNanos = now;
            OptionalLong millis = left.millis(bytes, totalBytes, now - startNanos);
            LOG.info(
                    "event=restore-progress step=\"{}\" bytes={} total={} left={}",
                    step,
                    bytes,
                    totalBytes,
                    millis.isPresent() ? Math.round(millis.getAsLong() / 1e3) + "s" : "unknown");
        }
    }

    @Override
    public void note(String text) {
        LOG.warn("event=restore-notice text=\"{}\"", text);
    }
}
