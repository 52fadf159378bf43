package io.ringkv.lab.sabotage;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.lab.sabotage.hook.ForwardingReader;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.TransactionTable;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.CommitRecord;
import io.ringkv.shardlog.proto.PartRecord;
import io.ringkv.store.read.KeyLockedException;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.StoredRecord;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Sabotages that break the isolation of transactions from each other and from plain operations. */
final class WrongIsolation {
    /** The lab's keys for transactions have hash tags, so a key with this prefix lies on the same shard. */
    private static final ByteString SHADOW = ByteString.copyFromUtf8("shadow/");

    private WrongIsolation() {}

    /**
     * PREPARE validates its reads and leaves them unlocked. Only the first operation of an entry is changed, because
     * the reader shows the state before the entry, and the validation must stay correct.
     */
    static EntryRule withUnlockedReads(ShardReader reader) {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            if (operation.type() == Opcode.PREPARE && operation.index() == 0) {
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

    /**
     * The shared locks of read-only transactions stop other transactions, but no plain write. They are taken on a
     * shadow of each key, which every transaction that writes the key deletes.
     */
    static EntryRule withWritesPastSharedLocks() {
        return (place, to) -> {
            OperationCursor operation = place.operation();
            if (operation.type() == Opcode.PREPARE) {
                PrepareOp.Builder prepare = Protobuf.body(PrepareOp.parser(), operation).toBuilder();
                prepare.getChecksBuilderList().stream()
                        .filter(check -> check.getConditionCase() == TxnCheck.ConditionCase.CONDITION_NOT_SET)
                        .forEach(check -> check.setKey(SHADOW.concat(check.getKey())));
                EntryRule.rewrite(operation, prepare.addAllWrites(shadows(prepare.getWritesList())), to);
            } else if (operation.type() == Opcode.TXN) {
                TxnOp txn = Protobuf.body(TxnOp.parser(), operation);
                EntryRule.rewrite(operation, txn.toBuilder().addAllWrites(shadows(txn.getWritesList())), to);
            } else {
                EntryRule.copy(operation, to);
            }
        };
    }

    private static List<TxnWrite> shadows(List<TxnWrite> writes) {
        return writes.stream()
                .map(write -> DeleteOp.newBuilder().setKey(SHADOW.concat(TxnMessages.keyOf(write.getItem()))))
                .map(delete -> TxnWrite.newBuilder()
                        .setItem(BatchItem.newBuilder().setDelete(delete))
                        .build())
                .toList();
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
                                withoutLocks(summary.transactions()),
                                summary.attachedLeases(),
                                summary.endedLeases(),
                                summary.lastChanges(),
                                summary.keyspaces())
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
            public @Nullable List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit) {
                return ignoringLocks().multiGetFromMemory(keys, byteLimit);
            }
        };
    }

    /** A read of several keys waits for the first lock that it meets, and then ignores all others. */
    static ShardReader withMultiGetsWaitingOnce(ShardReader real) {
        return new WaitingOnce(real);
    }

    /** Recognizes a read that is executed again by its keys. */
    private static final class WaitingOnce extends ForwardingReader {
        private final ShardReader real;
        private final Map<List<ByteString>, TransactionTable.Lock> awaited = new ConcurrentHashMap<>();

        WaitingOnce(ShardReader real) {
            super(real);
            this.real = real;
        }

        @Override
        public @Nullable List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit) {
            return read(keys, byteLimit, false);
        }

        @Override
        public @Nullable List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit) {
            return read(keys, byteLimit, true);
        }

        private @Nullable List<@Nullable StoredRecord> read(List<byte[]> keys, long byteLimit, boolean fromHeap) {
            List<ByteString> read = keys.stream().map(ByteString::copyFrom).toList();
            TransactionTable.Lock first = awaited.get(read);
            ShardReader reader = first != null && isReleased(first) ? real.ignoringLocks() : real;
            try {
                List<@Nullable StoredRecord> records =
                        fromHeap ? reader.multiGetFromMemory(keys, byteLimit) : reader.multiGet(keys, byteLimit);
                if (records != null) {
                    awaited.remove(read);
                }
                return records;
            } catch (KeyLockedException e) {
                awaited.putIfAbsent(read, e.lock());
                throw e;
            }
        }

        private boolean isReleased(TransactionTable.Lock lock) {
            TransactionTable.Lock now = real.summary().transactions().lockOf(lock.dataKey());
            return now == null || now.prepareId() != lock.prepareId();
        }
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

    /** Replies say that nothing was ever deleted, so a key that was absent twice counts as absent in between. */
    static ShardReader withUnseenDeletions(ShardReader real) {
        return new ForwardingReader(real) {
            @Override
            public ShardSummary summary() {
                ShardSummary summary = super.summary();
                return new ShardSummary(
                        summary.control(),
                        summary.counts(),
                        0,
                        summary.transactions(),
                        summary.attachedLeases(),
                        summary.endedLeases(),
                        summary.lastChanges(),
                        summary.keyspaces());
            }
        };
    }
}
