package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.expiry.ExpiryOperations;
import io.ringkv.shard.keyspace.KeyspaceHistory.Write;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.LeaseRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Grants, renews and ends the leases of a keyspace.
 *
 * <p>Invariant: a lease keeps its record, and so its id, while a key is attached to it. Its keys go at one revision,
 * unless they exceed the {@link TxnBudget} and no {@linkplain Sweeps sweep} can start; the lease is then ended, and
 * stays due until they are gone.
 */
public final class KeyspaceLeases {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    /**
     * After an import or restore, the holder of a lease has this long to renew it, or its whole TTL if that is shorter.
     */
    private static final long RECONNECT_MILLIS = 60_000;

    /**
     * From feature level 6, a keyspace may have a lease for so many bytes of its quota, if that allows more than a
     * shard has.
     */
    private static final long QUOTA_BYTES_PER_LEASE = 256;

    /** So many leases start in one step, if a keyspace was loaded with more than one log entry can start. */
    private static final int STARTED_LEASES = 5_000;

    private final Keyspace keyspace;

    KeyspaceLeases(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /** Parses a stored lease; null if there is none, or if it has ended and only waits for the deletion of its keys. */
    public static @Nullable LeaseRecord live(byte @Nullable [] stored, int recoveries) {
        LeaseRecord lease = stored == null ? null : Protobuf.stored(LeaseRecord.parser(), stored);
        return lease == null || hasEnded(lease) || lease.getRecoveries() != recoveries ? null : lease;
    }

    /** Whether a lease has ended while some of its keys remain. A keyspace stores that in {@code renewal_forbidden}. */
    private static boolean hasEnded(LeaseRecord lease) {
        return lease.getRenewalForbidden();
    }

    /** The record of a lease that has ended, and whose remaining keys are to be deleted at this shard time. */
    private static byte[] ended(long dueMillis) {
        return LeaseRecord.newBuilder()
                .setRenewalForbidden(true)
                .setDeadlineMillis(dueMillis)
                .build()
                .toByteArray();
    }

    /**
     * The time that a lease had left at its source. While a keyspace is loading, {@code deadline_millis} holds that.
     */
    private static long remainingMillisWhileLoading(LeaseRecord lease) {
        return lease.getDeadlineMillis();
    }

    /** Stores a lease of an import or restore. Its time does not run until {@link #startAll}. */
    void load(Entry lease) {
        store(
                lease.getLease(),
                lease.getVersion() * 1_000,
                lease.getExpiresAt(),
                !Feature.RESTORED_LEASE_OWNERS.isActive(keyspace.changes.meta().level())
                        ? 0
                        : KeyspaceMessages.ownerOf(lease));
    }

    LeaseRecord requireLive(ByteString id) {
        LeaseRecord lease = live(keyspace.record(ExpiryOperations.keyOf(id)), keyspace.description.getRecoveries());
        if (lease == null) {
            throw new KeyspaceRefusedException(ErrorCode.LEASE_ENDED);
        }
        return lease;
    }

    void grant(ByteString id, long ttlSeconds, int owner) {
        KeyspaceRefusedException.unless(keyspace.record(ExpiryOperations.keyOf(id)) == null, ErrorCode.LEASE_EXISTS);
        long byQuota = keyspace.takesManyTenants()
                ? keyspace.description.getLimits().getQuotaBytes() / QUOTA_BYTES_PER_LEASE
                : 0;
        KeyspaceRefusedException.unless(
                keyspace.description.getLeases() < Math.max(Limits.MAX_LEASES, byQuota)
                        && keyspace.description.getAlarmsCount() == 0,
                ErrorCode.KEYSPACE_FULL);
        store(
                id,
                ttlSeconds * 1_000,
                keyspace.changes.now() + ttlSeconds * 1_000,
                !Feature.KEYSPACE_TENANTS.isActive(keyspace.changes.meta().level()) ? 0 : owner);
    }

    Entry renew(ByteString id) {
        LeaseRecord lease = requireLive(id);
        long ttlMillis = lease.getTtlMillis();
        store(id, ttlMillis, keyspace.changes.now() + ttlMillis, lease.getOwner());
        return KeyspaceMessages.leaseEntry(id, ttlMillis / 1_000, ttlMillis);
    }

    private void store(ByteString id, long ttlMillis, long deadlineMillis, int owner) {
        keyspace.set(
                ExpiryOperations.keyOf(id),
                LeaseRecord.newBuilder()
                        .setTtlMillis(ttlMillis)
                        .setDeadlineMillis(deadlineMillis)
                        .setRecoveries(keyspace.description.getRecoveries())
                        .setOwner(owner)
                        .build()
                        .toByteArray());
    }

    /** Lets the leases that were loaded run from this shard time. */
    void startAll(long millis) {
        if (keyspace.takesManyTenants() && keyspace.description.getLeases() > Limits.MAX_LEASES) {
            keyspace.description
                    .setStartLeasesFrom(ByteString.copyFrom(new byte[] {InternalKey.LEASE}))
                    .setCleanupMillis(millis + 1);
            return;
        }
        Map<ByteString, LeaseRecord> loaded = new LinkedHashMap<>();
        keyspace.scan(new byte[] {InternalKey.LEASE}, new byte[] {InternalKey.LEASE + 1}, (key, record) -> {
            loaded.put(ByteString.copyFrom(InternalKey.userKey(key)), Protobuf.stored(LeaseRecord.parser(), record));
            return true;
        });
        loaded.forEach((id, lease) -> start(id, lease, remainingMillisWhileLoading(lease), millis));
    }

    /**
     * Continues {@link #startAll} in place of a cleanup. A lease that was granted or renewed meanwhile gets its whole
     * TTL again.
     */
    void startMore(long millis) {
        KeyspaceRecord.Builder description = keyspace.description;
        var found = keyspace.first(
                STARTED_LEASES, description.getStartLeasesFrom().toByteArray(), new byte[] {InternalKey.LEASE + 1});
        for (Map.Entry<byte[], byte[]> record : found) {
            LeaseRecord lease = live(record.getValue(), description.getRecoveries());
            if (lease != null) {
                start(
                        ByteString.copyFrom(InternalKey.userKey(record.getKey())),
                        lease,
                        description.hasFormerMirror()
                                ? lease.getTtlMillis()
                                : Math.min(remainingMillisWhileLoading(lease), lease.getTtlMillis()),
                        millis);
            }
            description.setStartLeasesFrom(ByteString.copyFrom(record.getKey()).concat(KeyspaceMessages.ZERO));
        }
        if (found.isEmpty()) {
            description.clearStartLeasesFrom().clearCleanupMillis();
            new KeyspaceHistory(keyspace).ensureCleanup();
        } else {
            keyspace.cleanUpIn(0);
        }
    }

    private void start(ByteString id, LeaseRecord lease, long remainingMillis, long millis) {
        // One more, so that the deadline changes even at shard time 0 and enters the index.
        store(
                id,
                lease.getTtlMillis(),
                millis + 1 + Math.max(remainingMillis, Math.min(lease.getTtlMillis(), RECONNECT_MILLIS)),
                lease.getOwner());
    }

    /** Gives each lease its whole TTL and this additional time, because its holder has been unable to renew it here. */
    void prolongAll(long graceMillis) {
        if (keyspace.description.getLeases() > Limits.MAX_LEASES) {
            startAll(keyspace.changes.now() + graceMillis);
            return;
        }
        List<Map.Entry<byte[], byte[]>> leases = new ArrayList<>();
        keyspace.scan(
                new byte[] {InternalKey.LEASE},
                new byte[] {InternalKey.LEASE + 1},
                (key, record) -> leases.add(Map.entry(key, record)));
        leases.forEach(lease -> prolong(lease.getKey(), lease.getValue(), graceMillis));
    }

    void prolong(byte[] key, byte[] record, long graceMillis) {
        LeaseRecord lease = Protobuf.stored(LeaseRecord.parser(), record);
        long deadline = keyspace.changes.now() + 1 + lease.getTtlMillis() + graceMillis;
        // Only a deadline that changes enters the index.
        keyspace.change(
                key,
                record,
                lease.toBuilder()
                        .setDeadlineMillis(deadline == lease.getDeadlineMillis() ? deadline + 1 : deadline)
                        .build()
                        .toByteArray());
    }

    /** Also takes a lease that a recovery has ended, whose keys would stay until its deadline. */
    void revoke(ByteString id) {
        KeyspaceRefusedException.unless(keyspace.record(ExpiryOperations.keyOf(id)) != null, ErrorCode.LEASE_ENDED);
        end(id);
    }

    /** Ends a lease if the deadline that it has now has passed, and returns whether it did. */
    boolean expire(byte[] key) {
        byte[] stored = keyspace.record(key);
        boolean isDue = stored != null
                && Protobuf.stored(LeaseRecord.parser(), stored).getDeadlineMillis() < keyspace.changes.now();
        if (isDue) {
            end(ByteString.copyFrom(InternalKey.userKey(key)));
        }
        return isDue;
    }

    private void end(ByteString id) {
        Deque<Write> deletions = new ArrayDeque<>();
        boolean[] hasAll = {true};
        Sweeps sweeps = new Sweeps(keyspace);
        if (!sweeps.defer(KeyspaceMessages.ALL_KEYS, id)) {
            keyspace.scan(
                    ExpiryIndex.byLease(id, new byte[0]),
                    ExpiryIndex.byLease(id, InternalKey.dataEnd()),
                    (entry, present) -> {
                        byte[] key = KeyspaceKeys.keyIn(entry);
                        byte[] record = Objects.requireNonNull(keyspace.record(key));
                        hasAll[0] = keyspace.budget.tryAdd(key, record);
                        if (hasAll[0] && keyspace.deletedAt(key, record) == Long.MAX_VALUE) {
                            deletions.add(new Write(key, record, null));
                        }
                        return hasAll[0];
                    });
        }
        new KeyspaceHistory(keyspace).commit(deletions, sweeps.planned());
        keyspace.set(ExpiryOperations.keyOf(id), hasAll[0] ? null : ended(keyspace.changes.now() + 1));
    }
}
