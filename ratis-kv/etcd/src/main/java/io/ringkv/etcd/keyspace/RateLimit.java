package io.ringkv.etcd.keyspace;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Keeps the requests of a keyspace within its rate, with permits from the schedule of the shard's leader. Requests above the rate
 * wait, because a refused client would try again at once and use the port's thread. Confined to the port's event loop.
 */
public final class RateLimit {
    /** A port asks the leader about this often per second, however high the rate is. */
    private static final int BATCHES_PER_SECOND = 20;

    /** The requests that wait hold memory that other keyspaces need. */
    private static final long WAITING_BYTES_MAX = 4 << 20;

    private record Waiting(long bytes, CompletableFuture<Boolean> turn) {}

    private final KeyspaceReads leader;
    private final IntSupplier perSecond;
    private final EventExecutor loop;
    private final Deque<Waiting> queue = new ArrayDeque<>();
    private long waitingBytes;
    private int permits;
    private boolean isReserving;

    /** @param perSecond 0 for no limit */
    RateLimit(KeyspaceReads leader, IntSupplier perSecond, EventExecutor loop) {
        this.leader = leader;
        this.perSecond = perSecond;
        this.loop = loop;
    }

    /** Completes when a request may run. Fails with OVERLOADED if the requests of a whole second are waiting. */
    public CompletableFuture<?> admit(long bytes) {
        int rate = perSecond.getAsInt();
        if (rate == 0) {
            return CompletableFuture.allOf();
        }
        if (queue.size() >= rate || waitingBytes >= WAITING_BYTES_MAX) {
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.OVERLOADED, "The keyspace exceeds its request rate"));
        }
        Waiting waiting = new Waiting(bytes, new CompletableFuture<>());
        queue.add(waiting);
        waitingBytes += bytes;
        advance();
        return waiting.turn;
    }

    private void advance() {
        int rate = perSecond.getAsInt();
        int batch = Math.max(1, rate / BATCHES_PER_SECOND);
        // The permits of a higher rate end with it.
        permits = Math.min(permits, batch);
        while (!queue.isEmpty() && (permits > 0 || rate == 0)) {
            Waiting next = queue.removeFirst();
            permits = Math.max(0, permits - 1);
            waitingBytes -= next.bytes;
            next.turn.complete(true);
        }
        if (!queue.isEmpty() && !isReserving) {
            isReserving = true;
            long micros = TimeUnit.SECONDS.toMicros(batch) / rate;
            Runnable begin = () -> {
                isReserving = false;
                permits += batch;
                advance();
            };
            // Without a schedule, each port keeps the rate on its own.
            var unused = leader.read(KeyspaceReadOp.newBuilder().setReserveMicros((int) micros))
                    .whenComplete((page, failure) -> {
                        var unusedTimer = loop.schedule(
                                begin, failure == null ? page.getWaitMillis() : micros / 1_000, TimeUnit.MILLISECONDS);
                    });
        }
    }
}
