package io.ringkv.etcd.call;

import io.grpc.Status;
import io.ringkv.auth.rules.SharedLimit;
import org.jspecify.annotations.Nullable;

/**
 * What one call holds of the port's memory. Small amounts may come from a reserve, so that large replies and slow watchers
 * cannot keep small requests out.
 */
public final class CallMemory {
    private static final int RESERVE_BYTES_PER_CALL = 64 << 10;

    /** The memory of a port. */
    public record Pools(long limitBytes, SharedLimit main, SharedLimit reserve) {
        public Pools(long limitBytes) {
            this(limitBytes, new SharedLimit(limitBytes), new SharedLimit(limitBytes / 8));
        }
    }

    private final Pools pools;
    private final @Nullable Integer user;
    private long mainBytes;
    private long reserveBytes;

    CallMemory(Pools pools, @Nullable Integer user) {
        this.pools = pools;
        this.user = user;
    }

    boolean isScarce() {
        return pools.main.used() > pools.limitBytes / 4;
    }

    /** Takes memory if it is available. */
    boolean tryHold(long bytes, boolean mayUseReserve) {
        if (pools.main.add(user, bytes)) {
            mainBytes += bytes;
            return true;
        }
        boolean fits =
                mayUseReserve && reserveBytes + bytes <= RESERVE_BYTES_PER_CALL && pools.reserve.add(user, bytes);
        reserveBytes += fits ? bytes : 0;
        return fits;
    }

    /** Takes memory, or throws RESOURCE_EXHAUSTED. */
    public void hold(long bytes) {
        if (tryHold(bytes, true)) {
            return;
        }
        if (mainBytes + bytes > pools.limitBytes) {
            throw EtcdError.other(
                    Status.RESOURCE_EXHAUSTED,
                    "the call needs more than the " + pools.limitBytes
                            + " bytes of memory that the etcd port has; read in pages, or give the server a larger heap");
        }
        throw EtcdError.TOO_MANY_REQUESTS.exception();
    }

    /** Gives back this much, or all that is left. */
    public void release(long bytes) {
        long ofReserve = Math.min(bytes, reserveBytes);
        long ofMain = Math.min(bytes - ofReserve, mainBytes);
        reserveBytes -= ofReserve;
        mainBytes -= ofMain;
        pools.reserve.add(user, -ofReserve);
        pools.main.add(user, -ofMain);
    }
}
