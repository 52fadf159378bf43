package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.expiry.ExpiryOperations;
import io.ringkv.shard.keyspace.KeyspaceHistory.Write;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies the revisions and leases of a source to its mirror, or to an import that is still loading.
 *
 * <p>Invariants: each revision keeps its number, and is applied once and as a whole. Every key's lease has a record.
 */
final class MirrorRevisions {
    private final Keyspace keyspace;
    private final KeyspaceRecord.Builder description;
    private final KeyspaceLeases leases;

    MirrorRevisions(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.description = keyspace.description;
        this.leases = new KeyspaceLeases(keyspace);
    }

    void apply(MirrorStep.Changes changes) {
        changes.getLeasesList().forEach(leases::load);
        long start = description.getRevision();
        try {
            for (MirrorStep.Revision revision : changes.getRevisionsList()) {
                if (revision.getNumber() > description.getRevision()) {
                    apply(revision);
                }
            }
        } catch (KeyspaceRefusedException refused) {
            // Otherwise the reply names the revision from which the sender continues, with a new budget.
            KeyspaceRefusedException.unless(description.getRevision() > start, refused.code());
        }
        changes.getEndedLeasesList().forEach(id -> endUnlessUsed(KeyspaceMessages.leaseBytes(id)));
        long compact = Math.min(changes.getCompact(), description.getRevision());
        if (compact > Math.max(0, description.getCompacted())) {
            new KeyspaceHistory(keyspace).compact(compact);
        }
    }

    private void apply(MirrorStep.Revision revision) {
        requireEqual(revision.getNumber() == description.getRevision() + 1);
        Map<ByteBuffer, Write> writes = new LinkedHashMap<>();
        for (Entry change : revision.getChangesList()) {
            byte[] key = InternalKey.data(change.getKey());
            byte[] before = keyspace.recordToChange(key);
            keyspace.budget.add(key, Objects.requireNonNullElse(before, ChangeSet.tombstone()));
            writes.put(ByteBuffer.wrap(key), new Write(key, before, recordOf(change, before)));
        }
        Sweeps sweeps = new Sweeps(keyspace);
        for (KeyspaceRecord.Sweep span : revision.getSpansList()) {
            keyspace.budget.addScan(span.getSpan());
            if (!sweeps.defer(span.getSpan(), span.getLease())) {
                keyspace.scan(span.getSpan(), (key, record) -> {
                    keyspace.budget.add(key, record);
                    if (span.getLease().isEmpty() || span.getLease().equals(KeyspaceKeys.leaseOf(record))) {
                        writes.putIfAbsent(ByteBuffer.wrap(key), new Write(key, record, null));
                    }
                    return true;
                });
            }
        }
        requireEqual(!writes.isEmpty() || !sweeps.planned().isEmpty());
        for (Entry change : revision.getChangesList()) {
            // Leases have no history, so this one has ended in the source, and a later revision deletes the key.
            if (!change.getLease().isEmpty() && keyspace.record(ExpiryOperations.keyOf(change.getLease())) == null) {
                leases.load(KeyspaceMessages.leaseEntry(change.getLease(), KeyspaceMessages.MIN_LEASE_SECONDS, 0));
            }
        }
        new KeyspaceHistory(keyspace).commit(writes.values(), sweeps.planned());
    }

    private static byte @Nullable [] recordOf(Entry change, byte @Nullable [] before) {
        if (change.getVersion() == 0) {
            return null;
        }
        if (change.getCreateRevision() < change.getModRevision()) {
            DataRecord old = before == null ? null : DataRecord.parse(before);
            requireEqual(old != null
                    && old.createRevision() == change.getCreateRevision()
                    && old.version() < change.getVersion());
        }
        return Keyspace.encode(
                change.getCreateRevision(),
                change.getModRevision(),
                change.getVersion(),
                change.getValue().toByteArray(),
                change.getLease());
    }

    /** Refuses a revision that the source cannot have made from the mirror's state. */
    private static void requireEqual(boolean isEqual) {
        KeyspaceRefusedException.unless(isEqual, ErrorCode.RESTORE_MISMATCH);
    }

    private void endUnlessUsed(ByteString id) {
        if (keyspace.first(1, ExpiryIndex.byLease(id, new byte[0]), ExpiryIndex.byLease(id, InternalKey.dataEnd()))
                .isEmpty()) {
            keyspace.set(ExpiryOperations.keyOf(id), null);
        }
    }
}
