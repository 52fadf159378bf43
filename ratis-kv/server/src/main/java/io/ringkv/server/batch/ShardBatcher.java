package io.ringkv.server.batch;

import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.replica.SubmitException;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.engine.EntryOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches the writes of one shard into log entries and keeps one entry in flight. Guarantees:
 *
 * <ul>
 *   <li>Every offered write is answered exactly once. A write that was proposed but whose entry has an unknown outcome
 *       is answered with {@code ATTEMPT_IN_DOUBT}, never with a definite rejection.
 *   <li>Writes of one {@linkplain PendingWrite#lane lane} enter the log in the order in which they were offered. Only a
 *       RESOLVE overtakes them.
 *   <li>A duplicate of a queued or in-flight operation is not proposed again; it gets the outcome of the original.
 *   <li>The queue stays within {@link BatchLimits}; further writes are rejected immediately, unless they are urgent.
 *   <li>A write whose deadline passes before it is proposed is dropped.
 * </ul>
 *
 * <p>Threading: {@link #offer} may be called from any thread. {@link GroupCommit} decides when an entry is proposed and
 * when its writes are answered. The lock covers bookkeeping only: neither callbacks nor Raft are called while it is
 * held.
 */
public final class ShardBatcher {
    private static final Logger LOG = LoggerFactory.getLogger(ShardBatcher.class);

    /** Receives the outcome of one entry. */
    @FunctionalInterface
    interface Outcomes {
        /**
         * Reports the outcome, on any thread.
         *
         * @param applied how many writes the entry applied; 0 if it failed
         * @param reply answers the writes; run exactly once, now or later
         */
        void decided(int applied, Runnable reply);
    }

    private final ShardReplica replica;
    private final BatchLimits limits;
    private final EntryWriter writer;
    private final NanoClock clock;
    private final Consumer<ShardBatcher> onReady;
    private final BatchMetrics metrics;
    private final Object lock = new Object();
    private final WaitingWrites waiting;
    private boolean entryInFlight;
    private boolean closed;

    /** @param onReady told when writes are queued and no entry is in flight; it then calls {@link #propose} */
    ShardBatcher(
            ShardReplica replica,
            BatchLimits limits,
            EntryWriter writer,
            NanoClock clock,
            Consumer<ShardBatcher> onReady,
            BatchMetrics metrics) {
        this.replica = replica;
        this.limits = limits;
        this.writer = writer;
        this.clock = clock;
        this.onReady = onReady;
        this.metrics = metrics;
        this.waiting = new WaitingWrites(replica.shard(), limits);
    }

    /** The replica whose writes are batched. */
    public ShardReplica replica() {
        return replica;
    }

    /** Takes over a write: it will be answered, possibly before this call returns. */
    public void offer(PendingWrite write) {
        Refusal refusal;
        boolean idle;
        synchronized (lock) {
            refusal = admit(write);
            idle = !entryInFlight;
        }
        if (refusal != null) {
            metrics.refused();
            FanOut.refuse(List.of(write), refusal.code(), true, null, refusal.sentence());
        } else if (idle) {
            onReady.accept(this);
        }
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

    /** Whether so much is queued that waiting for more would gain nothing. */
    boolean hasLargeEntry() {
        synchronized (lock) {
            return LingerPolicy.isLarge(waiting.size(), waiting.bytes(), limits);
        }
    }

    /** Proposes the queued writes, unless an entry is in flight. Reports exactly one outcome in any case. */
    void propose(Outcomes outcomes) {
        List<PendingWrite> taken = null;
        synchronized (lock) {
            if (!entryInFlight && waiting.size() > 0) {
                entryInFlight = true;
                taken = waiting.takeEntry();
            }
        }
        if (taken == null) {
            outcomes.decided(0, () -> {});
            return;
        }
        List<PendingWrite> writes = withoutExpired(taken);
        if (writes.isEmpty()) {
            outcomes.decided(0, this::entryDone);
            return;
        }
        submit(writes).whenComplete((outcome, error) -> {
            boolean applied = outcome != null && outcome.operations().size() == writes.size();
            outcomes.decided(applied ? writes.size() : 0, () -> {
                if (applied) {
                    completeEntry(writes, outcome);
                } else {
                    refuseEntry(writes, asSubmitException(error, outcome));
                }
                entryDone();
            });
        });
    }

    private CompletionStage<EntryOutcome> submit(List<PendingWrite> writes) {
        ShardMeta meta = metaIfOpen();
        if (meta == null) {
            return notAppended(ErrorCode.LEADER_NOT_READY, "This replica has not applied the shard's first entry yet");
        }
        byte[] bytes;
        try {
            bytes = writer.encode(replica, meta, writes);
        } catch (RuntimeException e) {
            LOG.error("event=entry-not-encoded shard={} operations={}", replica.shard(), writes.size(), e);
            return notAppended(ErrorCode.INTERNAL, "The entry cannot be encoded");
        }
        metrics.proposed(writes.size(), bytes.length);
        try {
            return replica.submit(bytes);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static CompletionStage<EntryOutcome> notAppended(ErrorCode code, String sentence) {
        return CompletableFuture.failedFuture(new SubmitException(code, true, null, sentence));
    }

    private @Nullable ShardMeta metaIfOpen() {
        try {
            return replica.reader().meta();
        } catch (EngineClosedException e) {
            return null;
        }
    }

    private List<PendingWrite> withoutExpired(List<PendingWrite> writes) {
        long now = clock.nanos();
        List<PendingWrite> expired = new ArrayList<>(0);
        synchronized (lock) {
            writes.removeIf(write -> {
                boolean over = write.isExpired(now);
                if (over) {
                    waiting.forget(write);
                    expired.add(write);
                } else {
                    write.proposed(now);
                }
                return over;
            });
        }
        refuseExpired(expired);
        return writes;
    }

    private void completeEntry(List<PendingWrite> writes, EntryOutcome outcome) {
        synchronized (lock) {
            writes.forEach(waiting::forget);
        }
        FanOut.complete(writes, outcome);
    }

    private void refuseEntry(List<PendingWrite> refused, SubmitException refusal) {
        List<PendingWrite> behind = List.of();
        synchronized (lock) {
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
        Throwable cause = error == null ? null : Futures.cause(error);
        if (cause instanceof SubmitException refusal) {
            return refusal;
        }
        LOG.error("event=entry-outcome-unusable shard={} outcome={}", replica.shard(), outcome, cause);
        return new SubmitException(ErrorCode.ATTEMPT_IN_DOUBT, false, null, "The outcome of the entry is not known");
    }

    /** The entry in flight has been answered. */
    private void entryDone() {
        boolean more;
        synchronized (lock) {
            entryInFlight = false;
            more = waiting.size() > 0;
        }
        if (more) {
            onReady.accept(this);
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
}
