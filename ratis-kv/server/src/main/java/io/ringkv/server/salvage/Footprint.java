package io.ringkv.server.salvage;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BatchOp;
import io.ringkv.rpc.CompareAndSetOp;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.IncrementOp;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.SetExpiryOp;
import io.ringkv.rpc.ShardSpan;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.server.log.MalformedBytesException;
import io.ringkv.server.log.OperationCursor;
import io.ringkv.server.log.Protobuf;
import io.ringkv.server.proto.ExpireKeysOp;
import io.ringkv.server.proto.RejectOp;
import io.ringkv.server.shard.IdempotencyRecords;
import io.ringkv.server.shard.InternalKey;
import io.ringkv.server.shard.keyspace.KeyspaceKeys;
import io.ringkv.server.storage.table.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What decides the effect of one logged operation on users' keys, and which records it may change, whatever the state is. Pure. */
final class Footprint {
    final List<KeyRange> reads = new ArrayList<>();
    final List<KeyRange> writes = new ArrayList<>();

    /** Null for an operation outside of keyspaces. */
    @Nullable
    KeyspaceRanges keyspace;

    String keyspaceName = "";

    /** The highest revision of its shard or keyspace that it compares with; the largest value if it depends on the present one. */
    long revision;

    /** Whether it decides a transaction that has parts on other shards. */
    boolean hasParts;

    /** Whether it may delete the keys of a keyspace's lease, which it does not name. */
    boolean endsLease;

    private Footprint() {}

    /** The footprints of the independent parts of an operation. */
    static List<Footprint> of(OperationCursor operation) {
        try {
            if (operation.type() == Opcode.EXPIRE_KEYS) {
                return Protobuf.body(ExpireKeysOp.parser(), operation).getKeysList().stream()
                        .map(key -> ofExpiry(key.toByteArray()))
                        .toList();
            }
            Footprint footprint = new Footprint();
            footprint.add(operation);
            return List.of(footprint);
        } catch (MalformedBytesException refusedInAnyState) {
            return List.of();
        }
    }

    private static Footprint ofExpiry(byte[] key) {
        Footprint footprint = new Footprint();
        if (KeyRange.USER_KEYS.contains(key)) {
            footprint.update(KeyRange.of(key));
        } else if (KeyRange.ofKind(InternalKey.KEYSPACE_CONTENT).contains(key)
                && KeyspaceKeys.inner(key)[0] == InternalKey.LEASE) {
            footprint.keyspace = new KeyspaceRanges(KeyspaceKeys.tokenOf(key));
            footprint.endsLease = true;
            footprint.update(KeyRange.of(key));
        }
        return footprint;
    }

    private void add(OperationCursor operation) {
        switch (operation.type()) {
            case PUT ->
                writes.add(rangeOf(Protobuf.body(PutOp.parser(), operation).getKey()));
            case DELETE ->
                update(rangeOf(Protobuf.body(DeleteOp.parser(), operation).getKey()));
            case DELETE_RANGE ->
                update(rangeOf(Protobuf.body(DeleteRangeOp.parser(), operation).getSpan()));
            case INCREMENT ->
                update(rangeOf(Protobuf.body(IncrementOp.parser(), operation).getKey()));
            case SET_EXPIRY ->
                update(rangeOf(Protobuf.body(SetExpiryOp.parser(), operation).getKey()));
            case COMPARE_AND_SET ->
                add(BatchItem.newBuilder()
                        .setCompareAndSet(Protobuf.body(CompareAndSetOp.parser(), operation))
                        .build());
            case BATCH ->
                Protobuf.body(BatchOp.parser(), operation).getItemsList().forEach(this::add);
            case IDEMPOTENT -> {
                update(KeyRange.of(IdempotencyRecords.bucketOf(operation)));
                add(IdempotencyRecords.writeOf(operation));
            }
            case REJECT ->
                update(KeyRange.of(IdempotencyRecords.bucketOf(OperationCursor.of(
                        Opcode.IDEMPOTENT,
                        Protobuf.body(RejectOp.parser(), operation)
                                .getIdempotent()
                                .toByteArray()))));
            case TXN -> {
                TxnOp txn = Protobuf.body(TxnOp.parser(), operation);
                hasParts = txn.getPartsCount() > 0;
                // Its id has that of its session, which derives from a revision.
                revision = hasParts ? Long.MAX_VALUE : 0;
                add(txn.getChecksList(), txn.getSpansList(), txn.getWritesList());
            }
            case PREPARE -> {
                PrepareOp part = Protobuf.body(PrepareOp.parser(), operation);
                revision = Long.MAX_VALUE;
                add(part.getChecksList(), part.getSpansList(), part.getWritesList());
                // Its locks decide the later writes of the keys that it reads.
                writes.addAll(reads);
            }
            case KEYSPACE_WRITE, KEYSPACE_RENEW -> add(Protobuf.body(KeyspaceWriteOp.parser(), operation));
            case KEYSPACE_ADMIN -> add(Protobuf.body(KeyspaceAdminOp.parser(), operation));
            default -> {
                // COMMIT writes the keys of its PREPARE, LOAD depends on no record, and the others change no user's
                // key.
            }
        }
    }

    private static KeyRange rangeOf(ByteString userKey) {
        return KeyRange.of(InternalKey.data(userKey));
    }

    private static KeyRange rangeOf(ShardSpan span) {
        return new KeyRange(InternalKey.data(span.getStart()), InternalKey.dataEnd(Span.of(span)));
    }

    private void update(KeyRange range) {
        reads.add(range);
        writes.add(range);
    }

    private void add(BatchItem item) {
        if (item.hasPut()) {
            writes.add(rangeOf(item.getPut().getKey()));
        } else {
            update(rangeOf(TxnMessages.keyOf(item)));
        }
        revision = Math.max(revision, item.getCompareAndSet().getExpectedRevision());
    }

    private void add(List<TxnCheck> checks, List<SpanCheck> spans, List<TxnWrite> changes) {
        spans.forEach(check -> reads.add(rangeOf(check.getSpan())));
        for (TxnCheck check : checks) {
            reads.add(rangeOf(check.getKey()));
            revision = Math.max(revision, Math.max(check.getModRevision(), check.getCreateRevision()));
        }
        changes.forEach(write -> add(write.getItem()));
    }

    private KeyspaceRanges enter(String name) {
        keyspaceName = name;
        keyspace = new KeyspaceRanges(KeyspaceMessages.tokenOf(name));
        reads.add(KeyRange.of(keyspace.keys().description()));
        return keyspace;
    }

    private void add(KeyspaceAdminOp operation) {
        if (!operation.hasPin()) {
            KeyspaceRanges ranges = enter(operation.getName());
            writes.add(ranges.of(KeyRange.ALL));
            writes.add(KeyRange.of(ranges.keys().description()));
            if (operation.hasCreate()
                    || operation.hasDeleteUnused()
                    || operation.getLoad().hasUpload()) {
                reads.add(ranges.of(KeyRange.ALL));
            }
        }
    }

    private void add(KeyspaceWriteOp operation) {
        KeyspaceRanges ranges = enter(operation.getName());
        endsLease = operation.hasRevoke();
        switch (operation.getWriteCase()) {
            case TXN -> add(operation.getTxn(), ranges);
            case UPLOAD -> {
                update(ranges.of(KeyRange.ALL));
                revision = Long.MAX_VALUE;
            }
            case GRANT -> update(ranges.lease(operation.getGrant().getLease()));
            case RENEW -> update(ranges.lease(operation.getRenew()));
            case REVOKE -> update(ranges.lease(operation.getRevoke()));
            case COMPACT, WRITE_NOT_SET -> {}
        }
    }

    private void add(KeyspaceTxn txn, KeyspaceRanges ranges) {
        for (KeyspaceTxn.Condition condition : txn.getConditionsList()) {
            reads.add(ranges.of(condition.getSpan()));
            if (condition.getSubject() == KeyspaceTxn.Condition.Field.MOD_REVISION
                    || condition.getSubject() == KeyspaceTxn.Condition.Field.CREATE_REVISION) {
                revision = Math.max(revision, condition.getNumber());
            }
        }
        Stream.concat(txn.getThenList().stream(), txn.getOtherwiseList().stream())
                .forEach(step -> {
                    switch (step.getStepCase()) {
                        case PUT -> add(step.getPut(), ranges);
                        case DELETE -> update(ranges.of(step.getDelete()));
                        case NESTED -> add(step.getNested(), ranges);
                        case READ_REVISION -> {
                            // Any loss in a keyspace costs its history.
                            reads.add(ranges.of(KeyRange.ALL));
                            revision = Long.MAX_VALUE;
                        }
                        case STEP_NOT_SET -> {}
                    }
                });
    }

    private void add(KeyspaceTxn.Put put, KeyspaceRanges ranges) {
        KeyRange key = ranges.of(rangeOf(put.getKey()));
        writes.add(key);
        if (put.getKeepValue() || put.getKeepLease()) {
            reads.add(key);
        }
        if (put.getLease() != 0) {
            reads.add(ranges.lease(put.getLease()));
        }
    }
}
