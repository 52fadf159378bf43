package io.ringkv.server.frontend.read;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.UserShare;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.limit.UserCounts;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.rpc.AwaitLockOp;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.server.frontend.FrontendSettings;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.read.ShardReader;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Holds back the reads that a later entry can answer better: session reads whose revision the replica lacks, reads that
 * have met a transaction's lock, watches that have found no change, and waiters for a distributed lock. A parked read
 * is simply executed again, so waking too many is harmless.
 *
 * <p>Thread-safe; {@link #sweep} must be called every few hundred milliseconds while reads wait.
 */
final class ParkedReads {
    private static final long WAIT_MILLIS_MAX = 1_000;

    private final NanoClock clock;
    private final FrontendSettings settings;
    private final ConcurrentMap<ShardReader, ReplicaWaiters> byReplica = new ConcurrentHashMap<>();
    private final AtomicInteger watchWeight = new AtomicInteger();
    private final UserCounts userWatchWeights = new UserCounts();
    private final AtomicLong tickets = new AtomicLong();

    ParkedReads(NanoClock clock, FrontendSettings settings) {
        this.clock = clock;
        this.settings = settings;
    }

    /**
     * Serves a session read once the replica has its revision. It waits only briefly, whatever its deadline: a replica
     * that lags by more may lag for a long time, while others can serve the read.
     */
    void awaitRevision(ReadRequest read) {
        if (read.hasRevision()) {
            read.serve();
            return;
        }
        long now = clock.nanos();
        read.awaitsRevision = true;
        read.waitsUntilNanos = now
                + Math.min(
                        TimeUnit.MILLISECONDS.toNanos(settings.replicaWaitMillis()),
                        read.exchange().deadlineNanos() - now);
        if (!waitersOf(read).addBlocked(read)) {
            refuse(
                    read,
                    ErrorCode.OVERLOADED,
                    ReplicaWaiters.SESSION_READS_MAX + " reads are waiting for shard "
                            + read.replica().shard() + " on this server, which is the limit");
        }
    }

    /** Finds the place of an AWAIT_LOCK before it is executed; false if there are too many waiters. */
    boolean joinLockQueue(ReadRequest read) {
        LockWaiters.Poll place = read.place;
        if (place == null) {
            AwaitLockOp operation = Objects.requireNonNull(read.lockPoll());
            ByteString ticket = operation.getTicket().isEmpty() ? newTicket(read.reader()) : operation.getTicket();
            place = new LockWaiters.Poll(
                    operation, ticket, read.exchange().sink()::isOpen, read::hasWaitedEnough, read::resume);
            read.place = place;
        }
        return waitersOf(read).join(place, clock.nanos());
    }

    /** The revision orders tickets across splits, the log index across leaders, and the counter at one leader. */
    private ByteString newTicket(ShardReader reader) {
        ShardMeta meta = reader.meta();
        return ByteString.copyFrom(ByteBuffer.allocate(Limits.LOCK_TICKET_BYTES)
                .putLong(meta == null ? 0 : meta.revision())
                .putLong(reader.appliedIndex())
                .putLong(tickets.incrementAndGet())
                .flip());
    }

    /** Takes over a read that should wait for a later entry instead of getting this answer; false if it should not. */
    boolean park(ReadRequest read, EncodedReply answer) {
        if (answer.code() != ErrorCode.OK) {
            if (read.exchange().isQueued()) {
                // An answer would cost the read its place.
                read.waitsUntilNanos = read.exchange().giveUpNanos();
            }
            return answer.code() == ErrorCode.LOCKED
                    && mayWait(read, WAIT_MILLIS_MAX)
                    && waitersOf(read).addBlocked(read);
        }
        if (read.awaitedKeyspace != null) {
            return mayWait(read, WAIT_MILLIS_MAX) && waitersOf(read).addBlocked(read);
        }
        LockWaiters.Poll place = read.place;
        if (place != null) {
            boolean mayWait =
                    mayWait(read, Math.min(WAIT_MILLIS_MAX, Integer.toUnsignedLong(place.operation.getWaitMillis())));
            return waitersOf(read).executed(place, answer.revision(), mayWait);
        }
        ChangesOp watch = read.watch();
        if (watch == null
                || watch.getFromNow()
                || watch.getConfirm()
                || watch.getSkip() != 0
                || watch.getThroughRevision() != 0
                || answer.bodySize() > 0
                // Without history, each entry of a keyspace would wake it.
                || (watch.getFeed() && answer.revision() != watch.getAfterRevision())
                || !mayWait(read, WAIT_MILLIS_MAX)) {
            return false;
        }
        read.watchedRevision = answer.revision();
        if (!waitersOf(read).addWatch(read, KeyFilter.of(watch))) {
            refuse(
                    read,
                    ErrorCode.TOO_MANY_WATCHES,
                    ErrorCode.TOO_MANY_WATCHES.meaning()
                            + (UserShare.appliesTo(read.exchange().rights())
                                    ? " A part of them is reserved for other users."
                                    : ""));
        }
        return true;
    }

    private boolean mayWait(ReadRequest read, long millis) {
        long now = clock.nanos();
        if (read.waitsUntilNanos == null) {
            read.waitsUntilNanos = now
                    + Math.min(
                            TimeUnit.MILLISECONDS.toNanos(millis),
                            (read.exchange().deadlineNanos() - now) / 2);
        }
        return !read.hasWaitedEnough(now);
    }

    private void refuse(ReadRequest read, ErrorCode code, String sentence) {
        read.refuseWith(Refusal.busy(code, sentence, settings.retryAfterMillis()));
    }

    /** Retiring needs the same lock of the map, and spares an instance that is in use. */
    private ReplicaWaiters waitersOf(ReadRequest read) {
        return byReplica.compute(
                read.reader(),
                (reader, known) -> (known == null
                                ? new ReplicaWaiters(
                                        read.replica(), reader, new ParkedWatches(watchWeight, userWatchWeights))
                                : known)
                        .use());
    }

    /** Continues the reads that have waited long enough, and forgets replicas at which none waits. */
    void sweep() {
        byReplica.forEach((reader, waiters) -> {
            waiters.wakeOverdue(clock.nanos());
            byReplica.computeIfPresent(reader, (same, known) -> known.isUnused() ? null : known);
        });
    }

    double watchFill() {
        return byReplica.values().stream()
                .mapToDouble(ReplicaWaiters::watchFill)
                .max()
                .orElse(0);
    }
}
