package io.ringkv.server.batch;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.engine.EngineClosedException;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.replica.SubmitException;
import io.ringkv.server.shard.EntryOutcome;
import io.ringkv.server.shard.ShardMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches the writes of one shard into log entries and keeps one entry in flight. Guarantees:
 *
 * <ul>
 *   <li>Every offered write is answered exactly once. A write that was proposed but whose entry has an unknown outcome
 *       is answered with {@code ATTEMPT_IN_DOUBT}, never with a definite rejection.
 *   <li>Writes of one client enter the log in the order in which they were offered.
 *   <li>A duplicate of a queued or in-flight operation is not proposed again; it gets the outcome of the original.
 *   <li>The queue stays within {@link BatchLimits}; further writes are rejected immediately.
 *   <li>A write whose deadline passes before it is proposed is dropped.
 * </ul>
 *
 * <p>Threading: {@link #offer} may be called from any thread. Outcomes arrive on the apply thread, which also answers
 * the callers and proposes the next entry. The lock covers bookkeeping only: neither callbacks nor Raft are called
 * while it is held.
 */
public final class ShardBatcher {
    private static final Logger LOG = LoggerFactory.getLogger(ShardBatcher.class);

    private final ShardReplica replica;
    private final BatchLimits limits;
    private final EntryWriter writer;
    private final NanoClock clock;
    private final DelayTimer timer;
    private final BatchMetrics metrics;
    private final Object lock = new Object();
    private final WaitingWrites waiting;
    private LingerPolicy linger;
    private boolean entryInFlight;
    private boolean timerSet;
    private boolean closed;
    /** Number of the batch being collected; a timer that was set for an earlier batch does nothing. */
    private long batchNumber;

    ShardBatcher(
            ShardReplica replica,
            BatchLimits limits,
            EntryWriter writer,
            NanoClock clock,
            DelayTimer timer,
            BatchMetrics metrics) {
        this.replica = replica;
        this.limits = limits;
        this.writer = writer;
        this.clock = clock;
        this.timer = timer;
        this.metrics = metrics;
        this.waiting = new WaitingWrites(replica.shard(), limits);
        this.linger = LingerPolicy.eager(clock.nanos());
    }

    /** The replica whose writes are batched. */
    ShardReplica replica() {
        return replica;
    }

    /** Takes over a write: it will be answered, possibly before this call returns. */
    public void offer(PendingWrite write) {
        Refusal refusal;
        List<PendingWrite> entry = List.of();
        synchronized (lock) {
            refusal = admit(write);
            if (refusal == null) {
                entry = takeEntryIfDue();
            }
        }
        if (refusal != null) {
            metrics.refused();
            FanOut.refuse(List.of(write), refusal.code(), true, null, refusal.sentence());
        }
        propose(entry);
    }

    /** Rejects queued writes whose deadline has passed. */
    void dropExpired() {
        List<PendingWrite> expired;
        synchronized (lock) {
            if (waiting.size() == 0) {
                return;
            }
            long now = clock.nanos();
            expired = waiting.removeIf(write -> write.isExpired(now));
        }
        refuseExpired(expired);
    }

    /** Rejects all queued and future writes. The entry in flight still gets its outcome once that is known. */
    void close(ErrorCode code, String sentence) {
        List<PendingWrite> refused;
        synchronized (lock) {
            closed = true;
            refused = waiting.removeIf(write -> true);
        }
        FanOut.refuse(refused, code, true, null, sentence);
    }

    /** Number of queued writes, excluding those in flight. */
    int waiting() {
        synchronized (lock) {
            return waiting.size();
        }
    }

    private @Nullable Refusal admit(PendingWrite write) {
        if (closed) {
            return new Refusal(ErrorCode.UNAVAILABLE, "The replica of shard " + replica.shard() + " is being closed");
        }
        if (waiting.join(write)) {
            metrics.joined();
            return null;
        }
        String noRoom = waiting.checkRoom(write);
        if (noRoom != null) {
            return new Refusal(ErrorCode.SHARD_QUEUE_FULL, noRoom);
        }
        waiting.add(write);
        return null;
    }

    /** Returns the writes to propose now, if any, or sets the timer if they should linger. Called under the lock. */
    private List<PendingWrite> takeEntryIfDue() {
        if (entryInFlight) {
            return List.of();
        }
        long now = clock.nanos();
        long delay = linger.delayNanos(waiting.size(), waiting.bytes(), limits, now);
        if (delay == LingerPolicy.NOTHING) {
            return List.of();
        }
        if (delay > LingerPolicy.NOW) {
            setTimer(delay);
            return List.of();
        }
        entryInFlight = true;
        batchNumber++;
        timerSet = false;
        return waiting.takeEntry();
    }

    private void setTimer(long delayNanos) {
        if (!timerSet) {
            timerSet = true;
            long number = batchNumber;
            timer.runAfter(delayNanos, () -> lingerEnded(number));
        }
    }

    private void lingerEnded(long number) {
        List<PendingWrite> entry = List.of();
        synchronized (lock) {
            if (number == batchNumber && timerSet) {
                timerSet = false;
                entry = takeEntryIfDue();
            }
        }
        propose(entry);
    }

    /** Proposes an entry, and the next ones as long as each is decided at once: a loop, so that the stack stays flat. */
    private void propose(List<PendingWrite> taken) {
        List<PendingWrite> entry = taken;
        while (!entry.isEmpty()) {
            InFlight inFlight = new InFlight(entry);
            start(inFlight);
            entry = inFlight.startReturned() ? entryDone() : List.of();
        }
    }

    private void start(InFlight inFlight) {
        List<PendingWrite> writes = withoutExpired(inFlight);
        if (writes.isEmpty()) {
            inFlight.decided();
            return;
        }
        ShardMeta meta = metaIfOpen();
        if (meta == null) {
            refuseEntry(
                    inFlight,
                    new SubmitException(
                            ErrorCode.LEADER_NOT_READY,
                            true,
                            null,
                            "This replica has not applied the shard's first entry yet"));
            inFlight.decided();
            return;
        }
        byte[] bytes;
        try {
            bytes = writer.encode(replica, meta, writes);
        } catch (RuntimeException e) {
            LOG.error("event=entry-not-encoded shard={} operations={}", replica.shard(), writes.size(), e);
            refuseEntry(inFlight, new SubmitException(ErrorCode.INTERNAL, true, null, "The entry cannot be encoded"));
            inFlight.decided();
            return;
        }
        metrics.proposed(writes.size(), bytes.length);
        inFlight.proposedNanos = clock.nanos();
        try {
            replica.submit(bytes).whenComplete((outcome, error) -> entryDecided(inFlight, outcome, error));
        } catch (RuntimeException e) {
            entryDecided(inFlight, null, e);
        }
    }

    private @Nullable ShardMeta metaIfOpen() {
        try {
            return replica.reader().meta();
        } catch (EngineClosedException e) {
            return null;
        }
    }

    private List<PendingWrite> withoutExpired(InFlight inFlight) {
        long now = clock.nanos();
        List<PendingWrite> expired = new ArrayList<>(0);
        synchronized (lock) {
            inFlight.writes.removeIf(write -> {
                boolean over = write.isExpired(now);
                if (over) {
                    waiting.forget(write);
                    expired.add(write);
                }
                return over;
            });
        }
        refuseExpired(expired);
        return inFlight.writes;
    }

    /** Called once per submitted entry, on the thread that learned its outcome. */
    private void entryDecided(InFlight inFlight, @Nullable EntryOutcome outcome, @Nullable Throwable error) {
        if (outcome != null && outcome.operations().size() == inFlight.writes.size()) {
            completeEntry(inFlight, outcome);
        } else {
            refuseEntry(inFlight, asSubmitException(error, outcome));
        }
        if (inFlight.decided()) {
            propose(entryDone());
        }
    }

    private void completeEntry(InFlight inFlight, EntryOutcome outcome) {
        List<PendingWrite> writes = inFlight.writes;
        synchronized (lock) {
            // Count before any caller sees its result: writes that arrive later belong to the callers' next round.
            long now = clock.nanos();
            linger = LingerPolicy.afterEntry(writes.size(), waiting.size(), now - inFlight.proposedNanos, limits, now);
            writes.forEach(waiting::forget);
        }
        FanOut.complete(writes, outcome);
    }

    private void refuseEntry(InFlight inFlight, SubmitException refusal) {
        List<PendingWrite> refused = new ArrayList<>(inFlight.writes);
        List<PendingWrite> behind = List.of();
        synchronized (lock) {
            linger = LingerPolicy.eager(clock.nanos());
            refused.forEach(waiting::forget);
            if (refusal.notAppended() && refusal.code() == ErrorCode.NOT_LEADER) {
                // The queued writes would be rejected in the same way, one entry after another.
                behind = waiting.removeIf(write -> true);
            }
        }
        ErrorCode code = refusal.notAppended() ? refusal.code() : ErrorCode.ATTEMPT_IN_DOUBT;
        String sentence = String.valueOf(refusal.getMessage());
        FanOut.refuse(refused, code, refusal.notAppended(), refusal.leaderHint(), sentence);
        FanOut.refuse(behind, refusal.code(), true, refusal.leaderHint(), sentence);
    }

    private SubmitException asSubmitException(@Nullable Throwable error, @Nullable EntryOutcome outcome) {
        Throwable cause = error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
        if (cause instanceof SubmitException refusal) {
            return refusal;
        }
        LOG.error("event=entry-outcome-unusable shard={} outcome={}", replica.shard(), outcome, cause);
        return new SubmitException(ErrorCode.ATTEMPT_IN_DOUBT, false, null, "The outcome of the entry is not known");
    }

    /** The entry in flight has been answered: takes the next one if it is due. */
    private List<PendingWrite> entryDone() {
        synchronized (lock) {
            entryInFlight = false;
            return takeEntryIfDue();
        }
    }

    private void refuseExpired(List<PendingWrite> expired) {
        if (!expired.isEmpty()) {
            metrics.expired(expired.size());
            FanOut.refuse(
                    expired,
                    ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED,
                    true,
                    null,
                    "The request's deadline passed before it was proposed to shard " + replica.shard());
        }
    }

    private record Refusal(ErrorCode code, String sentence) {}

    /**
     * The entry that has been taken from the queue and has no outcome yet.
     *
     * <p>The outcome may arrive while the call that submitted the entry is still on the stack, or later on another
     * thread. Whichever of the two events (outcome delivered, submitting call returned) happens second continues with
     * the next entry. A series of entries that are all rejected immediately is therefore handled in a loop, not by
     * recursion.
     */
    private static final class InFlight {
        /** Writes of the entry, in its order; changed only before it is submitted. */
        final List<PendingWrite> writes;

        /** When the entry was submitted; written before that, read when it is decided. */
        long proposedNanos;

        private final AtomicInteger events = new AtomicInteger();

        InFlight(List<PendingWrite> writes) {
            this.writes = writes;
        }

        /** All writes have been answered. Returns whether the caller must continue with the next entry. */
        boolean decided() {
            return isSecondEvent();
        }

        /** The submitting call has returned. Returns whether the caller must continue with the next entry. */
        boolean startReturned() {
            return isSecondEvent();
        }

        private boolean isSecondEvent() {
            return events.incrementAndGet() == 2;
        }
    }
}
