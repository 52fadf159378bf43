package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;

/** Validates what a keyspace is to store: before the log, or for an upload when its last part is applied. */
public final class KeyspaceChecks {
    /** Bounds what a mirror adds to the description of a keyspace. */
    public static final int MIRROR_BYTES_MAX = 4 << 10;

    private KeyspaceChecks() {}

    /** Returns whether the transaction has a put. */
    public static boolean check(KeyspaceTxn txn, int valueBytesMax) {
        boolean puts = false;
        for (KeyspaceTxn.Step step : KeyspaceMessages.allSteps(txn)) {
            if (step.hasPut()) {
                checkRecord(step.getPut().getKey(), step.getPut().getValue(), valueBytesMax);
                puts = true;
            }
        }
        return puts;
    }

    public static void check(KeyspaceAdminOp.Load load, int valueBytesMax) {
        for (Entry entry : load.getEntriesList()) {
            require(entry.getLease().isEmpty() || entry.getLease().size() == Long.BYTES, "lease id");
            if (entry.getKey().isEmpty()) {
                checkLease(KeyspaceMessages.leaseId(entry.getLease()), entry.getVersion());
                require(isWithin(entry.getExpiresAt(), 0, Limits.MAX_TTL_MILLIS), "remaining time");
            } else {
                checkRecord(entry.getKey(), entry.getValue(), valueBytesMax);
                require(
                        isWithin(entry.getCreateRevision(), 1, entry.getModRevision()) && entry.getVersion() > 0,
                        "revision or version");
            }
        }
    }

    public static void check(MirrorStep step, int valueBytesMax) {
        KeyspaceAdminOp.Load.Builder stored = step.getPart().getLoad().toBuilder()
                .addAllEntries(step.getChanges().getLeasesList());
        require(!stored.hasUpload(), "upload");
        require(
                step.getChanges().getLeasesList().stream()
                        .allMatch(lease -> lease.getKey().isEmpty()),
                "lease");
        require(!step.getChanges().getEndedLeasesList().contains(0L), "lease id");
        for (MirrorStep.Revision revision : step.getChanges().getRevisionsList()) {
            for (Entry change : revision.getChangesList()) {
                require(
                        change.getModRevision() == revision.getNumber()
                                && !change.getKey().isEmpty(),
                        "change");
                if (change.getVersion() == 0) {
                    require(change.getLease().isEmpty(), "deletion");
                    stored.addDeletedKeys(change.getKey());
                } else {
                    stored.addEntries(change);
                }
            }
            revision.getSpansList()
                    .forEach(span ->
                            require(span.getLease().isEmpty() || span.getLease().size() == Long.BYTES, "lease id"));
        }
        stored.getDeletedKeysList().forEach(key -> LimitChecks.checkKeyLength(key.size()));
        check(stored.build(), valueBytesMax);
        require(
                !step.hasCopy()
                        || (step.getCopy().getId() != 0
                                && isWithin(step.getCopy().getRevision(), 1, 1L << 62)),
                "copy");
        require(step.getPart().getIndex() >= 0, "part");
        // The description holds these, and every heartbeat reports it.
        require(KeyspaceMirrors.carriesData(step) || step.getSerializedSize() <= MIRROR_BYTES_MAX, "size");
    }

    private static void checkRecord(ByteString key, ByteString value, int valueBytesMax) {
        LimitChecks.checkKeyLength(key.size());
        if (value.size() > valueBytesMax) {
            throw new RingKvException(
                    ErrorCode.VALUE_TOO_LARGE,
                    "The value has " + value.size() + " bytes; the limit in a keyspace is " + valueBytesMax);
        }
    }

    public static void checkLease(long id, long ttlSeconds) {
        require(id != 0 && isWithin(ttlSeconds, 1, KeyspaceMessages.MAX_LEASE_SECONDS), "lease id or TTL");
    }

    public static boolean isWithin(long value, long lowest, long highest) {
        return lowest <= value && value <= highest;
    }

    public static void require(boolean isValid, String field) {
        if (!isValid) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "The operation on a keyspace has an invalid " + field);
        }
    }
}
