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
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** Makes the requests and watch events of one keyspace wait as the port's {@link FairShares} decide. Confined to the port's event loop. */
public final class Pace {
    /**
     * All keyspaces of a shard share the session of the port's client. Writes that the shard holds back would fill its window, and stop those
     * of the others. So beside other keyspaces, further requests of each kind wait here.
     */
    static final int SENT_MAX = Limits.SESSION_WINDOW / 8;

    private final FairShares shares;
    private final String keyspace;
    private final EventExecutor loop;

    private final Window writes = new Window(Integer.MAX_VALUE);

    /** One request can keep any number of these coming, and a newcomer must not find them all queued before it. */
    private final Window renewals = new Window(Limits.SESSION_WINDOW);

    private final Window leaseReads = new Window(Limits.SESSION_WINDOW);
    private final Window descriptions = new Window(Limits.SESSION_WINDOW);

    Pace(FairShares shares, String keyspace, EventExecutor loop) {
        this.shares = shares;
        this.keyspace = keyspace;
        this.loop = loop;
    }

    /** Sends a read in its turn, with the rest of its timeout. Fails with OVERLOADED if that would be too late. */
    public CompletableFuture<KeyspacePage> read(
            KeyspaceReadOp.Builder read, Duration timeout, Function<Duration, CompletableFuture<KeyspacePage>> send) {
        return read.hasLease() || read.hasDescribe()
                ? unslowed(read.hasLease() ? leaseReads : descriptions, timeout, send)
                : run(Work.ofRead(keyspace, read), timeout, send, KeyspacePage::getSerializedSize);
    }

    /** Like {@link #read}. */
    public CompletableFuture<Reply> write(
            KeyspaceWriteOp.Builder write, Duration timeout, Function<Duration, CompletableFuture<Reply>> send) {
        return write.hasRenew()
                ? unslowed(renewals, timeout, send)
                : run(Work.ofWrite(keyspace, write.getTxn().getSerializedSize()), timeout, send, reply -> 0);
    }

    /**
     * Sends the write of a lock when the window has room. It is never refused, because a waiter must withdraw its key.
     */
    public CompletableFuture<Reply> writeOfLock(
            KeyspaceWriteOp.Builder write, Supplier<CompletableFuture<Reply>> send) {
        return start(
                Work.ofWrite(keyspace, write.getTxn().getSerializedSize()),
                ChronoUnit.DECADES.getDuration(),
                left -> send.get(),
                reply -> 0);
    }

    private <T> CompletableFuture<T> run(
            Work work, Duration timeout, Function<Duration, CompletableFuture<T>> send, ToIntFunction<T> bytes) {
        long now = nanos();
        long waitNanos = shares.admit(work, TimeUnit.NANOSECONDS.convert(timeout), now);
        if (waitNanos == 0) {
            return start(work, timeout, send, bytes);
        }
        if (waitNanos == FairShares.REFUSED) {
            return refused();
        }
        CompletableFuture<Duration> turn = new CompletableFuture<>();
        after(waitNanos, () -> turn.complete(timeout.minusNanos(waitNanos)));
        return turn.thenCompose(left -> start(work, left, send, bytes));
    }

    private static <T> CompletableFuture<T> refused() {
        return CompletableFuture.failedFuture(
                new RingKvException(ErrorCode.OVERLOADED, "The keyspace exceeds its share of the server"));
    }

    private <T> CompletableFuture<T> start(
            Work work, Duration timeout, Function<Duration, CompletableFuture<T>> send, ToIntFunction<T> bytes) {
        Function<Duration, CompletableFuture<T>> measured = left -> measured(work, nanos(), send.apply(left), bytes);
        return work.kind() == Work.Kind.WRITE ? writes.send(timeout, measured) : measured.apply(timeout);
    }

    private <T> CompletableFuture<T> measured(
            Work work, long sentNanos, CompletableFuture<T> sent, ToIntFunction<T> bytes) {
        return sent.whenComplete((reply, failure) -> {
            long now = nanos();
            shares.finished(work, failure == null ? bytes.applyAsInt(reply) : 0, now - sentNanos, now);
        });
    }

    /** Sends what no limit slows, because a lease or a health check depends on it. */
    private <T> CompletableFuture<T> unslowed(
            Window window, Duration timeout, Function<Duration, CompletableFuture<T>> send) {
        shares.noteActive(keyspace, nanos());
        return window.send(timeout, send);
    }

    /** Bounds the requests of one kind that are under way. The others wait in their order, within the port's memory. */
    private final class Window {
        private final Deque<CompletableFuture<Boolean>> unsent = new ArrayDeque<>(0);
        private final int aloneMax;
        private int sent;

        /** @param aloneMax the bound while no other keyspace has work */
        Window(int aloneMax) {
            this.aloneMax = aloneMax;
        }

        /** Fails with OVERLOADED if the turn comes after half of the timeout. */
        <T> CompletableFuture<T> send(Duration timeout, Function<Duration, CompletableFuture<T>> request) {
            if (unsent.isEmpty() && hasRoom()) {
                return counted(request.apply(timeout));
            }
            long queuedNanos = nanos();
            CompletableFuture<Boolean> turn = new CompletableFuture<>();
            unsent.add(turn);
            return turn.thenCompose(hasTurn -> {
                Duration left = timeout.minusNanos(nanos() - queuedNanos);
                return left.compareTo(timeout.dividedBy(2)) < 0 ? refused() : counted(request.apply(left));
            });
        }

        private boolean hasRoom() {
            return sent < (shares.isShared(nanos()) ? SENT_MAX : aloneMax);
        }

        private <T> CompletableFuture<T> counted(CompletableFuture<T> request) {
            sent++;
            return request.whenComplete((reply, failure) -> {
                sent--;
                if (!unsent.isEmpty()) {
                    // In a later task, so that requests that fail at once do not send each other recursively.
                    loop.execute(this::sendMore);
                }
            });
        }

        private void sendMore() {
            while (!unsent.isEmpty() && hasRoom()) {
                unsent.remove().complete(true);
            }
        }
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
