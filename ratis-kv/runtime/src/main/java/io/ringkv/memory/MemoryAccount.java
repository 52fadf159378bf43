package io.ringkv.memory;

import org.jspecify.annotations.Nullable;

/**
 * What one connection or call holds of the {@link PortMemory}, on behalf of its user. A connection can stop reading, so
 * it asks {@link #allows} and waits. A call asks {@link #tryHold}, and tries again or is refused. Confined to one event
 * loop.
 */
public final class MemoryAccount {
    /**
     * What a connection may hold whatever the others hold, so that health probes and small requests are always served.
     */
    public static final int ALLOWANCE_BYTES = 16 << 10;

    /**
     * Enough for a request that its client may send without waiting for the flow-control window, and for its parsed
     * form.
     */
    private static final int RESERVE_BYTES_PER_CALL = 192 << 10;

    private final PortMemory memory;
    private final FairPool pool;
    private final Runnable wake;
    private @Nullable Object user;
    private long poolBytes;
    private long reserveBytes;
    private long connectionBytes;

    /** The account of a call. */
    public MemoryAccount(PortMemory memory, @Nullable Object user) {
        this(memory, user, () -> {});
    }

    /** @param wake schedules another attempt after {@link #allows} has refused; called on any thread */
    public MemoryAccount(PortMemory memory, @Nullable Object user, Runnable wake) {
        this.memory = memory;
        this.pool = memory.pool();
        this.user = user;
        this.wake = wake;
    }

    /** Moves all that the account holds, now and later, to the share of this user. */
    public void chargeTo(@Nullable Object newUser) {
        pool.release(user, poolBytes);
        memory.reserve().release(user, reserveBytes);
        user = newUser;
        pool.take(user, poolBytes);
        memory.reserve().take(user, reserveBytes);
    }

    /** Whether the connection may {@link #add} this much. If not, it is woken when memory is freed. */
    public boolean allows(long moreBytes) {
        return poolBytes + moreBytes <= ALLOWANCE_BYTES
                || fits(moreBytes)
                || memory.exceedOrWait(this, () -> fits(moreBytes), wake);
    }

    boolean fits(long moreBytes) {
        return pool.fits(user, moreBytes);
    }

    /** Charges bytes that are already allocated, or frees them if the number is negative. */
    public void add(long bytes) {
        poolBytes += bytes;
        pool.take(user, bytes);
        if (bytes < -ALLOWANCE_BYTES && pool.used() < pool.limit()) {
            memory.wakeAll();
        }
    }

    /** Lets another connection exceed the limit if this one no longer needs to. */
    public void settle(boolean hasCalls) {
        if ((!hasCalls && poolBytes <= ALLOWANCE_BYTES) || pool.used() <= pool.limit() / 2) {
            memory.stopExceeding(this);
        }
    }

    /** Stops waiting. What the account holds stays charged until it is freed. */
    public void close() {
        memory.stopWaiting(wake);
        memory.stopExceeding(this);
    }

    /**
     * Takes bytes for a call if they are available, and returns whether it did.
     *
     * @param mayUseReserve whether a small amount may come from the reserve, which large replies and slow clients
     *     cannot use up
     * @param largestBytes what a call must be able to hold even if the pool is smaller. It gets more than the pool only
     *     while all others hold at most half of the pool, and so only one call does at a time.
     */
    public boolean tryHold(long bytes, boolean mayUseReserve, long largestBytes) {
        if (pool.tryTake(user, bytes)) {
            poolBytes += bytes;
        } else if (mayUseReserve
                && reserveBytes + bytes <= RESERVE_BYTES_PER_CALL
                && memory.reserve().tryTake(user, bytes)) {
            reserveBytes += bytes;
        } else {
            return tryExceed(bytes, largestBytes);
        }
        return true;
    }

    /** Notes what the call's connection holds for it, which {@link #tryHold} must not count as the memory of others. */
    public void setConnectionBytes(long bytes) {
        connectionBytes = bytes;
    }

    private boolean tryExceed(long bytes, long largestBytes) {
        // The calls of several threads must not pass the test together.
        synchronized (memory) {
            boolean mayExceed =
                    poolBytes + bytes <= largestBytes && pool.used() - poolBytes - connectionBytes <= pool.limit() / 2;
            if (mayExceed) {
                add(bytes);
            }
            return mayExceed;
        }
    }

    /** Frees this much of what {@link #tryHold} has taken, or all that is left. */
    public void release(long bytes) {
        long ofReserve = Math.min(bytes, reserveBytes);
        reserveBytes -= ofReserve;
        memory.reserve().release(user, ofReserve);
        add(-Math.min(bytes - ofReserve, poolBytes));
    }

    /** What the account holds outside the reserve. */
    public long heldBytes() {
        return poolBytes;
    }
}
