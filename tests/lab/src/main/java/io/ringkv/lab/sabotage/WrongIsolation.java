package io.ringkv.lab.sabotage;

import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.server.engine.ScanPage;
import io.ringkv.server.engine.ScanRange;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.engine.StoredRecord;
import io.ringkv.server.log.LogOperationType;
import io.ringkv.server.log.OperationCursor;
import io.ringkv.server.log.Protobuf;
import io.ringkv.server.proto.CommitRecord;
import io.ringkv.server.proto.PartRecord;
import io.ringkv.server.shard.InternalKey;
import io.ringkv.server.shard.ShardSummary;
import io.ringkv.server.shard.txn.TransactionTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sabotages that break the isolation of transactions from each other and from plain operations. */
final class WrongIsolation {
    private WrongIsolation() {}

    /**
     * PREPARE validates its reads and leaves them unlocked. Only the first operation of an entry is changed, because the
     * reader shows the state before the entry, and the validation must stay correct.
     */
    static EntryRule withUnlockedReads(ShardReader reader) {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            if (operation.type() == LogOperationType.PREPARE && operation.index() == 0) {
                PrepareOp prepare = Protobuf.body(PrepareOp.parser(), operation);
                List<TxnCheck> failing = prepare.getChecksList().stream()
                        .filter(check -> !holds(check, reader))
                        .toList();
                EntryRule.rewrite(operation, prepare.toBuilder().clearChecks().addAllChecks(failing), to);
            } else {
                EntryRule.copy(operation, to);
            }
        };
    }

    private static boolean holds(TxnCheck check, ShardReader reader) {
        StoredRecord record = reader.get(check.getKey().toByteArray());
        return check.hasModRevision()
                && check.getModRevision() == (record == null ? 0 : record.modRevision())
                && reader.summary().transactions().lockOf(InternalKey.data(check.getKey())) == null;
    }

    /** A read of one key finds no locks. The leader still sees the parts and commit records that it has to finish. */
    static ShardReader withGetsPastLocks(ShardReader real) {
        return new ForwardingReader(real) {
            @Override
            public ShardSummary summary() {
                ShardSummary summary = super.summary();
                return summary.transactions().hasLocks()
                        ? new ShardSummary(
                                summary.control(),
                                summary.counts(),
                                summary.lastDeleteRevision(),
                                withoutLocks(summary.transactions()))
                        : summary;
            }
        };
    }

    private static TransactionTable withoutLocks(TransactionTable table) {
        TransactionTable copy = new TransactionTable();
        for (TransactionTable.Part part : table.parts()) {
            PartRecord record = PartRecord.newBuilder()
                    .setOperation(PrepareOp.newBuilder().setId(part.id()).setFloor(part.floor()))
                    .setPrepareId(part.prepareId())
                    .setSinceMillis(part.sinceMillis())
                    .build();
            copy.index(InternalKey.of(InternalKey.INTENT, 0, part.id().toByteArray()), record.toByteArray(), true);
        }
        for (CommitRecord commit : table.commits()) {
            copy.index(InternalKey.of(InternalKey.COMMIT, 0, commit.getId().toByteArray()), commit.toByteArray(), true);
        }
        return copy;
    }

    /** A read of several keys does not wait for locks. */
    static ShardReader withMultiGetsPastLocks(ShardReader real) {
        return new ForwardingReader(real) {
            @Override
            public @Nullable List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit) {
                return ignoringLocks().multiGet(keys, byteLimit);
            }

            @Override
            public @Nullable List<@Nullable StoredRecord> multiGetFromHeap(List<byte[]> keys, long byteLimit) {
                return ignoringLocks().multiGetFromHeap(keys, byteLimit);
            }
        };
    }

    /** A scan does not wait for locks. */
    static ShardReader withScansPastLocks(ShardReader real) {
        return new ForwardingReader(real) {
            @Override
            public ScanPage scan(ScanRange range) {
                return ignoringLocks().scan(range);
            }
        };
    }
}
