package io.ringkv.cli.poll;

import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.ClusterStatus;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Paces the attempts of a command that waits for the cluster, until its timeout. */
public final class Polling {
    private static final long PAUSE_MILLIS = 100;

    /** A process that does not answer must leave time to ask another. */
    private static final long REQUEST_MILLIS_MAX = 5_000;

    private final NanoClock clock = NanoClock.system();
    private final Deadline deadline;

    public Polling(Duration timeout) {
        this.deadline = Deadline.after(clock, timeout);
    }

    /**
     * Waits for the next attempt. Returns false, at once, if the attempt would have too little time to get an answer.
     */
    public boolean pause() throws InterruptedException {
        if (remainingMillis() <= 2 * PAUSE_MILLIS) {
            return false;
        }
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        return true;
    }

    /** At least 1, so that it is valid as a timeout. */
    public long remainingMillis() {
        return Math.max(1, deadline.remainingMillis(clock));
    }

    public Duration requestTimeout() {
        return Duration.ofMillis(Math.min(remainingMillis(), REQUEST_MILLIS_MAX));
    }

    /** Asks for the cluster's status, with the timeout of one attempt. */
    public ClusterStatus status(RingKvClient client) {
        return client.blocking().status(ReadOptions.defaults().withTimeout(requestTimeout()));
    }
}
