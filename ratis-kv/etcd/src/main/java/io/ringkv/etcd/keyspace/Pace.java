package io.ringkv.etcd.keyspace;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.fairness.FairShares;
import io.ringkv.fairness.Work;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Makes the requests and watch events of one keyspace wait as the port's {@link FairShares} decide. Confined to the port's event loop. */
public final class Pace {
    /**
     * All keyspaces of a shard share the session of the port's client. Writes that the shard holds back would fill its window, and stop those
     * of the others. So beside other keyspaces, further writes wait here.
     */
    static final int SENT_WRITES_MAX = Limits.SESSION_WINDOW / 8;

    private final FairShares shares;
    private final String keyspace;
    private final EventExecutor loop;

    /** The port's memory bounds them. */
    private final Deque<CompletableFuture<Boolean>> unsentWrites = new ArrayDeque<>(0);

    private int sentWrites;

    Pace(FairShares shares, String keyspace, EventExecutor loop) {
        this.shares = shares;
        this.keyspace = keyspace;
        this.loop = loop;
    }

    /** Sends a read in its turn, with the rest of its timeout. Fails with OVERLOADED if that would be too late. */
    public CompletableFuture<KeyspacePage> read(
            KeyspaceReadOp.Builder read, Duration timeout, Function<Duration, CompletableFuture<KeyspacePage>> send) {
        // These serve renewals and health checks.
        return read.hasLease() || read.hasDescribe()
                ? send.apply(timeout)
                : run(Work.ofRead(keyspace, read), timeout, send, KeyspacePage::getSerializedSize);
    }

    /** Like {@link #read}. */
    public CompletableFuture<Reply> write(
            KeyspaceWriteOp.Builder write, Duration timeout, Function<Duration, CompletableFuture<Reply>> send) {
        return write.hasRenew()
                ? send.apply(timeout)
                : run(Work.ofWrite(keyspace, write.getTxn().getSerializedSize()), timeout, send, reply -> 0);
    }

    private <T> CompletableFuture<T> run(
            Work work, Duration timeout, Function<Duration, CompletableFuture<T>> send, ToIntFunction<T> bytes) {
        long now = nanos();
        long waitNanos = shares.admit(work, TimeUnit.NANOSECONDS.convert(timeout), now);
        if (waitNanos == 0) {
            return inWindow(work, now, timeout, send, bytes);
        }
        if (waitNanos == FairShares.REFUSED) {
            return refused();
        }
        CompletableFuture<Duration> turn = new CompletableFuture<>();
        after(waitNanos, () -> turn.complete(timeout.minusNanos(waitNanos)));
        return turn.thenCompose(left -> inWindow(work, nanos(), left, send, bytes));
    }

    private static <T> CompletableFuture<T> refused() {
        return CompletableFuture.failedFuture(
                new RingKvException(ErrorCode.OVERLOADED, "The keyspace exceeds its share of the server"));
    }

    private <T> CompletableFuture<T> inWindow(
            Work work,
            long nowNanos,
            Duration timeout,
            Function<Duration, CompletableFuture<T>> send,
            ToIntFunction<T> bytes) {
        if (work.kind() != Work.Kind.WRITE || (unsentWrites.isEmpty() && hasRoom(nowNanos))) {
            return measured(work, nowNanos, send.apply(timeout), bytes);
        }
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        unsentWrites.add(turn);
        return turn.thenCompose(hasTurn -> {
            long now = nanos();
            Duration left = timeout.minusNanos(now - nowNanos);
            return left.compareTo(timeout.dividedBy(2)) < 0 ? refused() : measured(work, now, send.apply(left), bytes);
        });
    }

    private boolean hasRoom(long nowNanos) {
        return sentWrites < SENT_WRITES_MAX || !shares.isShared(nowNanos);
    }

    private void sendWrites() {
        while (!unsentWrites.isEmpty() && hasRoom(nanos())) {
            unsentWrites.remove().complete(true);
        }
    }

    private <T> CompletableFuture<T> measured(
            Work work, long sentNanos, CompletableFuture<T> sent, ToIntFunction<T> bytes) {
        int writes = work.kind() == Work.Kind.WRITE ? 1 : 0;
        sentWrites += writes;
        return sent.whenComplete((reply, failure) -> {
            long now = nanos();
            sentWrites -= writes;
            if (writes > 0 && !unsentWrites.isEmpty()) {
                // In a later task, so that writes that fail at once do not send each other recursively.
                loop.execute(this::sendWrites);
            }
            shares.finished(work, failure == null ? bytes.applyAsInt(reply) : 0, now - sentNanos, now);
        });
    }

    /** Counts watch events that were sent. Returns true if more may follow now, and otherwise runs the callback when they may. */
    boolean sent(long cost, Runnable resume) {
        long waitNanos = shares.sent(keyspace, cost, nanos());
        if (waitNanos > 0) {
            after(waitNanos, resume);
        }
        return waitNanos == 0;
    }

    private void after(long nanos, Runnable task) {
        var unused = loop.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    private long nanos() {
        return loop.ticker().nanoTime();
    }
}
