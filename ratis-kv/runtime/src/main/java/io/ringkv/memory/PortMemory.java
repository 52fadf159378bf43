package io.ringkv.memory;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The memory that the HTTP, JSON lines, Redis and etcd ports, scripts and forwarded calls of one member share. Each
 * connection or call charges it through a {@link MemoryAccount}. Thread-safe.
 */
public final class PortMemory {
    private static final int RESERVE_DIVISOR = 8;

    private final FairPool pool;
    private final FairPool reserve;
    private final FairPool turns;
    private final FairPool queue;
    private final Set<Runnable> waiting = new LinkedHashSet<>();

    /** The one waiting account that may exceed the limit, so that half-read requests cannot block each other. */
    private volatile @Nullable Object exceeding;

    /** Sets an eighth of the bytes aside as a reserve for small calls. */
    public PortMemory(long bytes) {
        this.reserve = new FairPool(bytes / RESERVE_DIVISOR);
        this.pool = new FairPool(bytes - reserve.limit());
        this.turns = new FairPool(pool.limit() / 2);
        this.queue = new FairPool(pool.limit() / 3);
    }

    /** All but the reserve. */
    public FairPool pool() {
        return pool;
    }

    /**
     * Counts what the large calls that could wait have taken of the pool. They get half of it, so that a burst of them
     * leaves room for all others.
     */
    public FairPool turns() {
        return turns;
    }

    /**
     * Counts what requests hold of the pool while they wait for a turn. They get a third, and so one keyspace a
     * quarter, so that calls with a turn can finish.
     */
    public FairPool queue() {
        return queue;
    }

    FairPool reserve() {
        return reserve;
    }

    /** What is taken from the pool and the reserve. */
    public long usedBytes() {
        return pool.used() + reserve.used();
    }

    /**
     * Lets the account exceed the limit if no other does. Otherwise returns false, and runs the callback when memory is
     * freed.
     */
    @SuppressWarnings("ReferenceEquality")
    synchronized boolean exceedOrWait(Object account, BooleanSupplier fits, Runnable wake) {
        // Another thread may just have freed memory, and found no account waiting.
        if (fits.getAsBoolean()) {
            return true;
        }
        if (exceeding == null) {
            exceeding = account;
        }
        if (exceeding != account) {
            waiting.add(wake);
        }
        return exceeding == account;
    }

    @SuppressWarnings("ReferenceEquality")
    void stopExceeding(Object account) {
        if (exceeding == account) {
            exceeding = null;
            wakeAll();
        }
    }

    synchronized void stopWaiting(Runnable wake) {
        waiting.remove(wake);
    }

    synchronized void wakeAll() {
        waiting.forEach(Runnable::run);
        waiting.clear();
    }
}
