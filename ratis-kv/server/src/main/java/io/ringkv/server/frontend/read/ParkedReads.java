package io.ringkv.server.frontend.read;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.frontend.codec.EncodedReply;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Holds back, for at most a second, the reads that a later entry can answer better: those that have met a transaction's
 * lock, and watches that have found no change. A parked read is simply executed again, so waking too many is harmless.
 *
 * <p>Thread-safe; {@link #sweep} must be called every few hundred milliseconds.
 */
final class ParkedReads {
    private static final long WAIT_NANOS_MAX = 1_000_000_000;

    private final NanoClock clock;
    private final ConcurrentMap<ShardReader, ReplicaWaiters> byReplica = new ConcurrentHashMap<>();
    private final AtomicInteger watches = new AtomicInteger();

    ParkedReads(NanoClock clock) {
        this.clock = clock;
    }

    /** Whether a read that has this answer should wait for a better one. */
    boolean isWorthWaiting(ReadRequest read, EncodedReply answer) {
        boolean isIdleWatch = read.watch() != null && answer.code() == ErrorCode.OK && answer.bodySize() == 0;
        if (!isIdleWatch && answer.code() != ErrorCode.LOCKED) {
            return false;
        }
        long now = clock.nanos();
        if (read.waitsUntilNanos == null) {
            read.waitsUntilNanos =
                    now + Math.min(WAIT_NANOS_MAX, (read.exchange().deadlineNanos() - now) / 2);
        }
        return !read.hasWaitedEnough(now);
    }

    /** Parks a read; false if it is a watch and there are too many. */
    boolean park(ReadRequest read, EncodedReply answer) {
        if (read.watch() != null) {
            if (watches.get() >= Limits.MAX_WATCHES) {
                return false;
            }
            read.watchedRevision = answer.revision();
        }
        // Retiring needs the same lock of the map, and spares an instance that is in use.
        byReplica
                .compute(
                        read.reader(),
                        (reader, known) ->
                                (known == null ? new ReplicaWaiters(read.replica(), reader, watches) : known).use())
                .add(read);
        return true;
    }

    /** Executes the reads that have waited long enough, and forgets replicas at which none waits. */
    void sweep() {
        byReplica.forEach((reader, waiters) -> {
            waiters.wakeOverdue(clock.nanos());
            byReplica.computeIfPresent(reader, (same, known) -> known.isUnused() ? null : known);
        });
    }
}
