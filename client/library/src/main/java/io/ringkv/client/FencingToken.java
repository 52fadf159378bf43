package io.ringkv.client;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;

/**
 * Proves that a lock was acquired. Each holder of a lock gets a higher value than all before it. A lock alone cannot
 * stop a holder that was paused beyond its lease: pass the token to {@link Transaction#guard} for writes to RingKV, and
 * make other systems refuse values below the highest that they have seen.
 *
 * @param lock the name of the lock, which is its key
 * @param value the revision at which that key was created
 */
public record FencingToken(Bytes lock, long value) {
    /** @throws RingKvException KEY_EMPTY or KEY_TOO_LARGE */
    public FencingToken {
        LimitChecks.checkKeyLength(lock.size());
    }
}
