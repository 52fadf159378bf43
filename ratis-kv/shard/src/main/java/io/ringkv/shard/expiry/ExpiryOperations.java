package io.ringkv.shard.expiry;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.GrantOp;
import io.ringkv.rpc.LeaseOp;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.SetTtlClockOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.write.EntryChanges;
import io.ringkv.shard.write.StagedWrites;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.shardlog.proto.LeaseRecord;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies the operations on leases and TTLs.
 *
 * <p>Invariants: a key or lease is deleted only if the deadline that it has <em>now</em> has passed, so a late proposal
 * cannot expire what was renewed. An ended lease never returns, because its id contains the revision of its grant.
 */
public final class ExpiryOperations {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    /** A small SET_EXPIRY copies a whole value, and the changes of an entry are all on the heap at once. */
    private static final long REWRITTEN_BYTES_MAX = 8 << 20;

    private final EntryChanges changes;
    private long rewrittenBytes;

    public ExpiryOperations(EntryChanges changes) {
        this.changes = changes;
    }

    public void beginEntry() {
        rewrittenBytes = 0;
    }

    /** The internal key of a lease. */
    public static byte[] keyOf(ByteString lease) {
        return InternalKey.of(InternalKey.LEASE, 0, lease.toByteArray());
    }

    /**
     * Whether a lease that still has its record was ended by a recovery with data loss, which may have lost its end.
     */
    public static boolean isVoid(ByteString lease, ControlRecord control) {
        return TxnMessages.revisionOf(lease) <= control.getLeaseFloor();
    }

    /** Ends all leases. Their records go at their deadlines. */
    public void endAll() {
        if (changes.state().internalCounts().leases() > 0) {
            changes.setControl(changes.state().control().toBuilder().setLeaseFloor(changes.revision()));
        }
    }

    public OperationOutcome grant(GrantOp operation) {
        Token token = new Token(operation.getToken());
        if (operation.getTtlMillis() < 1 || operation.getTtlMillis() > Limits.MAX_LEASE_MILLIS) {
            return OperationOutcome.of(ErrorCode.TTL_INVALID);
        }
        if (!changes.meta().range().contains(token)) {
            return OperationOutcome.of(ErrorCode.NOT_RESPONSIBLE);
        }
        if (changes.state().internalCounts().leases() >= Limits.MAX_LEASES) {
            return OperationOutcome.of(ErrorCode.TOO_MANY_LEASES);
        }
        long revision = changes.consumeRevision();
        LeaseRecord lease = LeaseRecord.newBuilder()
                .setTtlMillis(operation.getTtlMillis())
                .setDeadlineMillis(changes.now() + operation.getTtlMillis())
                .build();
        replace(keyOf(TxnMessages.leaseId(token, revision)), null, lease);
        return OperationOutcome.ok(revision, token.bits());
    }

    /** Applies RENEW, REVOKE or FORBID_RENEWAL. */
    public OperationOutcome change(LeaseOp operation, Opcode type) {
        ByteString id = operation.getLease();
        if (id.size() != Limits.LEASE_ID_BYTES) {
            return OperationOutcome.of(ErrorCode.INVALID_ARGUMENT);
        }
        if (!changes.meta().range().contains(TxnMessages.tokenOf(id))) {
            return OperationOutcome.of(ErrorCode.NOT_RESPONSIBLE);
        }
        byte[] stored = changes.record(keyOf(id));
        if (stored == null || isVoid(id, changes.state().control())) {
            return OperationOutcome.of(ErrorCode.LEASE_ENDED);
        }
        LeaseRecord lease = Protobuf.stored(LeaseRecord.parser(), stored);
        if (type == Opcode.REVOKE) {
            replace(keyOf(id), lease, null);
        } else if (type == Opcode.FORBID_RENEWAL) {
            replace(
                    keyOf(id),
                    lease,
                    lease.toBuilder().setRenewalForbidden(true).build());
        } else if (lease.getRenewalForbidden()) {
            return OperationOutcome.of(ErrorCode.PERMISSION_DENIED);
        } else {
            // Shard time never goes back, so neither does the deadline.
            replace(
                    keyOf(id),
                    lease,
                    lease.toBuilder()
                            .setDeadlineMillis(changes.now() + lease.getTtlMillis())
                            .build());
        }
        return OperationOutcome.ok(0, lease.getTtlMillis());
    }

    private void replace(byte[] key, @Nullable LeaseRecord before, @Nullable LeaseRecord after) {
        changes.set(key, after == null ? ChangeSet.tombstone() : after.toByteArray());
        if (after == null) {
            changes.state().endedLeases().add(ByteString.copyFrom(InternalKey.userKey(key)));
        }
        ExpiryIndex.move(
                changes,
                before == null ? null : ExpiryIndex.byDeadline(before.getDeadlineMillis(), key),
                after == null ? null : ExpiryIndex.byDeadline(after.getDeadlineMillis(), key));
    }

    /** Applies SET_EXPIRY. It is a change of the key, so that transactions and watches notice it. */
    public OperationOutcome set(SetExpiryOp operation) {
        byte[] key = InternalKey.data(operation.getKey());
        if (!changes.owns(key)) {
            return OperationOutcome.of(ErrorCode.NOT_RESPONSIBLE);
        }
        if (changes.isLocked(key)) {
            return OperationOutcome.of(ErrorCode.LOCKED);
        }
        byte[] stored = changes.reads().count(changes.record(key));
        if (stored == null) {
            return OperationOutcome.ok(0, 0);
        }
        Entry entry = DataRecord.parse(stored).toEntry(InternalKey.userKey(key), true);
        TxnWrite.Builder write = TxnWrite.newBuilder()
                .setItem(BatchItem.newBuilder()
                        .setPut(PutOp.newBuilder().setKey(entry.getKey()).setValue(entry.getValue())));
        if (operation.hasTtlMillis()) {
            write.setTtlMillis(operation.getTtlMillis());
        } else if (operation.hasDeadlineMillis()) {
            write.setDeadlineMillis(operation.getDeadlineMillis());
        } else if (operation.hasLease()) {
            write.setLease(operation.getLease());
        } else if (entry.getExpiresAt() == 0 && entry.getLease().isEmpty()) {
            return OperationOutcome.ok(0, 0);
        }
        rewrittenBytes += stored.length;
        return rewrittenBytes > REWRITTEN_BYTES_MAX
                ? OperationOutcome.of(ErrorCode.OVERLOADED)
                : new StagedWrites(changes, List.of(write.build())).apply(BulkDelete.getDefaultInstance());
    }

    /** Applies SET_TTL_CLOCK. */
    public OperationOutcome setClock(SetTtlClockOp operation) {
        if (!changes.meta().range().contains(ShardMapMessages.fromMessage(operation.getRange()))) {
            return OperationOutcome.of(ErrorCode.RANGE_CHANGED);
        }
        changes.setControl(changes.state().control().toBuilder().setWallClockTtls(operation.getWallClock()));
        return OperationOutcome.ok(0, 0);
    }

    /** Deletes those of the keys and leases that have expired. The reply's number counts them. */
    public OperationOutcome expire(ExpireKeysOp operation, Predicate<byte[]> expireInKeyspace) {
        Set<ByteString> ended = Set.copyOf(operation.getEndedLeasesList());
        long deleted = 0;
        long revision = 0;
        for (ByteString named : operation.getKeysList()) {
            byte[] key = named.toByteArray();
            byte[] stored = changes.record(key);
            if (stored != null && key[0] == InternalKey.LEASE) {
                LeaseRecord lease = Protobuf.stored(LeaseRecord.parser(), stored);
                if (lease.getDeadlineMillis() < changes.now()
                        && changes.meta()
                                .range()
                                .contains(TxnMessages.tokenOf(ByteString.copyFrom(InternalKey.userKey(key))))) {
                    replace(key, lease, null);
                    deleted++;
                }
            } else if (stored != null
                    && key[0] == InternalKey.DATA
                    && mayExpire(key, DataRecord.parse(stored), ended)) {
                revision = revision == 0 ? changes.consumeRevision() : revision;
                changes.changeKey(key, stored, ChangeSet.tombstone(), true);
                deleted++;
            }
        }
        // These consume revisions of their own, so they must not come between the deletions above.
        for (ByteString named : operation.getKeysList()) {
            if (!named.isEmpty()
                    && (named.byteAt(0) == InternalKey.KEYSPACE || named.byteAt(0) == InternalKey.KEYSPACE_CONTENT)
                    && expireInKeyspace.test(named.toByteArray())) {
                deleted++;
            }
        }
        return OperationOutcome.ok(revision, deleted);
    }

    private boolean mayExpire(byte[] key, DataRecord record, Set<ByteString> ended) {
        boolean isDue = record.expiresAt() != 0
                ? record.expiresAt() < ExpiryTime.now(record.expiresAt(), changes.now(), changes.wallTimeMillis())
                : !record.lease().isEmpty() && ended.contains(record.lease());
        return isDue
                && changes.owns(key)
                && !changes.isLocked(key)
                && !changes.history().isEntryFull();
    }
}
