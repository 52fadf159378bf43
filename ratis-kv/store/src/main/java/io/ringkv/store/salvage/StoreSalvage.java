package io.ringkv.store.salvage;

import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.TransactionTable;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.LeaseRecord;
import io.ringkv.shardlog.proto.PartRecord;
import io.ringkv.store.storage.repair.RepairSource;
import io.ringkv.store.storage.repair.StoreRepair;
import io.ringkv.store.storage.snapshot.VitalRecords;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.KeyRangeSet;
import io.ringkv.store.storage.table.StoreBuilder;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives up the unreadable records of a store, and rebuilds or drops every record that refers to one of them.
 *
 * <p>Invariant: the result satisfies all that applying a log relies on. The history is complete above its floor, the
 * indexes have exactly the entries of the records, and every prepared part can be committed. A user's key changes only
 * if the {@link DataLossTracker} names it.
 */
public final class StoreSalvage {
    private static final byte[] CONTROL = InternalKey.of(InternalKey.META, 0);

    private final StoreBuilder store;
    private final KeyRangeSet lost;
    private final DataLossTracker loss;

    private StoreSalvage(StoreBuilder store, KeyRangeSet lost, DataLossTracker loss) {
        this.store = store;
        this.lost = lost;
        this.loss = loss;
    }

    /**
     * Writes a store at the log position of the damaged one into the target. The tracker must then follow every entry
     * that is applied to it.
     */
    public static void run(StoredTables damaged, List<RepairSource> copies, TableFiles target, DataLossTracker loss)
            throws IOException {
        long internalRecords = damaged.stored().state().internalCounts().records();
        KeyRangeSet lost;
        try (StoreRepair repair = new StoreRepair(damaged, target)) {
            lost = KeyRangeSet.of(repair.acceptLoss(copies));
            repair.writeManifest();
        }
        if (lost.list().isEmpty()) {
            return;
        }
        StoredState rest = StoredTables.read(target.manifest()).stored();
        if (rest.state().internalCounts().records() == internalRecords
                && !lost.intersects(KeyRange.ofKind(InternalKey.KEYSPACE_CONTENT))) {
            // The range of a block may span kinds of which it had no record.
            lost.remove(new KeyRange(InternalKey.dataEnd(), new byte[] {InternalKey.KEYSPACE}));
        }
        try (StoreBuilder store = StoreBuilder.open(target, rest)) {
            loss.begin(lost, store.meta());
            StoreSalvage salvage = new StoreSalvage(store, lost, loss);
            salvage.rebuildControl();
            salvage.dropHistory();
            salvage.rebuildTransactions(rest.vital());
            KeyspaceSalvage.runAll(store, lost, loss);
            salvage.rebuildIndex();
            store.flush();
        }
    }

    private boolean hasLost(byte kind) {
        return lost.intersects(KeyRange.ofKind(kind));
    }

    private void rebuildControl() throws IOException {
        if (hasLost(InternalKey.IDEMPOTENCY)
                || (hasLost(InternalKey.SESSION) && store.state().control().hasSplit())) {
            loss.note("results of recent writes (one that is repeated may be applied twice)");
        }
        if (lost.contains(CONTROL) && store.get(CONTROL) == null) {
            loss.note("settings of the shard's history and TTL clock, and any handover of a split");
            loss.doubtAllWrites();
            // The purge removes what a split may have left behind.
            store.set(
                    CONTROL,
                    ControlRecord.newBuilder()
                            .setSplit(ControlRecord.Split.newBuilder()
                                    .setRevision(store.meta().revision())
                                    .setPurging(true))
                            .build()
                            .toByteArray());
        }
    }

    /** A recovery makes all history unavailable anyway. Trimming it later would meet the missing records. */
    private void dropHistory() throws IOException {
        if (hasLost(InternalKey.DATA) || hasLost(InternalKey.HISTORY) || hasLost(InternalKey.META)) {
            store.remove(KeyRange.ofKind(InternalKey.HISTORY));
            ControlRecord.Builder control =
                    withoutHistory(store.state().control(), store.meta().revision());
            if (control.hasSplit()) {
                ControlRecord.Split split = control.getSplit();
                control.getSplitBuilder()
                        .clearHistoryBytes()
                        .setChildControl(withoutHistory(split.getChildControl(), split.getRevision()));
            }
            store.set(CONTROL, control.build().toByteArray());
        }
    }

    private static ControlRecord.Builder withoutHistory(ControlRecord control, long revision) {
        return control.getHistoryOn()
                ? control.toBuilder()
                        .setHistoryFloor(revision)
                        .setHistoryTrimmed(revision)
                        .clearDeletionsOnlyLogged()
                        .clearPins()
                : control.toBuilder();
    }

    private void rebuildTransactions(@Nullable VitalRecords before) throws IOException {
        TransactionTable table = store.state().transactions();
        if (hasLost(InternalKey.COMMIT)
                && (before == null || before.commits() != table.commits().size())) {
            loss.noteTransactions();
        }
        if (hasLost(InternalKey.INTENT)
                && (before == null || before.parts() != table.parts().size())) {
            loss.doubtAllWrites();
            List<byte[]> locked = before == null ? null : before.lockedKeys();
            if (locked == null) {
                loss.note("writes of any prepared transactions (their keys are unknown)");
            } else {
                locked.stream().filter(key -> !table.isWriteLocked(key)).forEach(key -> loss.add(KeyRange.of(key)));
            }
        }
        store.forEach(KeyRange.ofKind(InternalKey.INTENT), (key, record) -> {
            PartRecord.Builder part = Protobuf.stored(PartRecord.parser(), record).toBuilder();
            // Any other write depends on the record that PREPARE has seen.
            List<TxnWrite> kept = part.getOperation().getWritesList().stream()
                    .filter(write -> write.getItem().hasPut()
                            || !lost.contains(InternalKey.data(TxnMessages.keyOf(write.getItem()))))
                    .toList();
            if (kept.size() < part.getOperation().getWritesCount()) {
                loss.doubtRevisions();
                part.getOperationBuilder().clearWrites().addAllWrites(kept);
                store.set(key, part.build().toByteArray());
            }
        });
    }

    private void rebuildIndex() throws IOException {
        store.remove(KeyRange.ofKind(InternalKey.INDEX));
        store.forEach(KeyRange.USER_KEYS, (key, record) -> {
            byte[] entry = ExpiryIndex.entryOf(key, record);
            if (entry != null) {
                store.set(entry, ExpiryIndex.present());
            }
        });
        store.forEach(
                KeyRange.ofKind(InternalKey.LEASE),
                (key, record) -> schedule(
                        key, Protobuf.stored(LeaseRecord.parser(), record).getDeadlineMillis()));
        store.forEach(KeyRange.ofKind(InternalKey.KEYSPACE), (key, record) -> {
            KeyspaceRecord description = Protobuf.stored(KeyspaceRecord.parser(), record);
            KeyspaceRanges ranges = new KeyspaceRanges(InternalKey.keyspaceTokenOf(key));
            schedule(key, description.getCleanupMillis());
            schedule(ranges.keys().sweep(), description.getSweepMillis());
            store.forEach(
                    ranges.of(KeyRange.ALL),
                    (content, value) ->
                            schedule(content, KeyspaceKeys.deadlineOf(content, value, description.getState())));
        });
    }

    private void schedule(byte[] key, long deadline) throws IOException {
        if (deadline != 0) {
            store.set(ExpiryIndex.byDeadline(deadline, key), ExpiryIndex.present());
        }
    }
}
