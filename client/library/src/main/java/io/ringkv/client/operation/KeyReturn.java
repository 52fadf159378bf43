package io.ringkv.client.operation;

import io.ringkv.client.Expiry;
import io.ringkv.client.LeaseId;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The rule by which an undo or a restore brings a saved key back into a running cluster. Pure. For RingKV's own tools;
 * not API.
 *
 * <p>Invariant: a key returns with its value and the expiry that it had, or not at all. The key of a lock never
 * returns, because it would get new revisions, and its holder could neither use nor release it with its fencing token.
 *
 * @param expiry what to write the key with. If that is a lease, the write fails with LEASE_ENDED once the lease has
 *     ended
 */
public record KeyReturn(Verdict verdict, Optional<Expiry> expiry) {
    /** Whether the key returns. */
    public enum Verdict {
        RETURNS,
        /** Its TTL or deadline has passed, so it would be absent by now anyway. */
        EXPIRED,
        /** It is the key of a lock. Unless its lease has ended, the caller lists it as a key that cannot return. */
        LOCK
    }

    /**
     * Decides for a saved entry.
     *
     * @param shardTimeMillis the time from which a TTL in shard time counts; 0 for an entry of a backup, which has the
     *     time that is left
     * @param wallTimeMillis the present time, with which a wall-clock deadline is compared; 0 if it is unknown
     */
    public static KeyReturn of(Entry saved, long shardTimeMillis, long wallTimeMillis) {
        if (!saved.getLease().isEmpty()) {
            return new KeyReturn(
                    saved.getLock() ? Verdict.LOCK : Verdict.RETURNS,
                    Optional.of(Expiry.with(new LeaseId(
                            TxnMessages.tokenOf(saved.getLease()), TxnMessages.revisionOf(saved.getLease())))));
        }
        long deadline = saved.getExpiresAt();
        if (deadline == 0) {
            return new KeyReturn(Verdict.RETURNS, Optional.empty());
        }
        long leftMillis = deadline - ExpiryTime.now(deadline, shardTimeMillis, wallTimeMillis);
        if (leftMillis <= 0) {
            return new KeyReturn(Verdict.EXPIRED, Optional.empty());
        }
        return new KeyReturn(
                Verdict.RETURNS,
                Optional.of(
                        ExpiryTime.isWallClock(deadline)
                                ? Expiry.at(Instant.ofEpochMilli(ExpiryTime.epochMillis(deadline)))
                                : Expiry.after(Duration.ofMillis(leftMillis))));
    }
}
