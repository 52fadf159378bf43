package io.ringkv.mirror;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.Backoff;
import io.ringkv.mirror.plan.NameHistory;
import io.ringkv.mirror.plan.Sides;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Records the deletion of a mirror's source that is not open. One look is not enough, because the source's managers
 * learn of a deletion after its shard, and much later if it was interrupted or has kept the users.
 */
final class DeletionWatch {
    private static final long RETRY_MILLIS = 500;
    private static final long RETRY_MILLIS_MAX = 10_000;

    private final MirrorSource source;
    private final MirrorTarget target;
    private final MirrorOptions options;

    // The look that runs uses these. Between looks, the thread that starts them may.
    private final Backoff backoff = new Backoff(RETRY_MILLIS, RETRY_MILLIS_MAX);
    private long retryNanos;

    private volatile boolean isRunning;
    private volatile boolean hasLooked;
    private volatile boolean hasEnded;

    DeletionWatch(MirrorSource source, MirrorTarget target, MirrorOptions options) {
        this.source = source;
        this.target = target;
        this.options = options;
        this.retryNanos = options.clock().nanos();
    }

    boolean hasLooked() {
        return hasLooked;
    }

    /** Whether the deletion is recorded, or there is none to wait for. */
    boolean hasEnded() {
        return hasEnded;
    }

    /** Starts a look if one is due and none runs. */
    void offer(Executor executor) {
        if (!isRunning && !hasEnded && options.clock().nanos() - retryNanos >= 0) {
            isRunning = true;
            executor.execute(this::look);
        }
    }

    private void look() {
        try {
            Sides sides = target.beside(source);
            new UserSync(source, target).shutOutLaterOwners(sides);
            hasEnded = sides.source().isOpen()
                    || !sides.target().hasMirror()
                    || !sides.source().source().getName().equals(target.name())
                    || NameHistory.deletionOfSource(sides.target(), target.earlierLives())
                            .isPresent();
        } catch (RingKvException e) {
            if (!hasLooked && e.code() != ErrorCode.CLIENT_CLOSED) {
                options.note(target.name(), "has not recorded whether its source was deleted. " + e.getMessage());
            }
        } finally {
            retryNanos = options.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(backoff.failed());
            hasLooked = true;
            isRunning = false;
        }
    }
}
