package io.ringkv.etcd.keyspace;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * The permits of a keyspace's rate limit. They come from the schedule of the shard's leader, so that the rate holds for
 * all ports together. Confined to the port's event loop.
 */
final class RatePermits {
    /** A port asks the leader about this often per second, however high the rate is. */
    private static final int BATCHES_PER_SECOND = 20;

    private final KeyspaceReads leader;
    private final IntSupplier perSecond;
    private final EventExecutor loop;
    private int permits;
    private boolean isReserving;

    /** @param perSecond 0 for no limit */
    RatePermits(KeyspaceReads leader, IntSupplier perSecond, EventExecutor loop) {
        this.leader = leader;
        this.perSecond = perSecond;
        this.loop = loop;
    }

    /** 0 for no limit. */
    int perSecond() {
        return perSecond.getAsInt();
    }

    /** Takes a permit. If there is none, it reserves more, and runs the callback when their time has come. */
    boolean tryTake(Runnable onPermits) {
        int rate = perSecond();
        int batch = Math.max(1, rate / BATCHES_PER_SECOND);
        // The permits of a higher rate end with it.
        permits = Math.min(permits, batch);
        if (permits > 0 || rate == 0) {
            permits = Math.max(0, permits - 1);
            return true;
        }
        if (!isReserving) {
            isReserving = true;
            long micros = TimeUnit.SECONDS.toMicros(batch) / rate;
            Runnable begin = () -> {
                isReserving = false;
                permits += batch;
                onPermits.run();
            };
            // Without a schedule, each port keeps the rate on its own.
            var unused = leader.read(KeyspaceReadOp.newBuilder().setReserveMicros((int) micros))
                    .whenComplete((page, failure) -> {
                        var unusedTimer = loop.schedule(
                                begin, failure == null ? page.getWaitMillis() : micros / 1_000, TimeUnit.MILLISECONDS);
                    });
        }
        return false;
    }
}
