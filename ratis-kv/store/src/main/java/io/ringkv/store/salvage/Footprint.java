package io.ringkv.store.salvage;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.keys.KeyAccess;
import io.ringkv.shard.keys.OperationKeys;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shardlog.MalformedBytesException;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.storage.table.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records that the result of a logged operation depends on, and those that it may change: its {@link OperationKeys}
 * as ranges of the store. Pure.
 */
final class Footprint {
    final List<KeyRange> reads = new ArrayList<>();
    final List<KeyRange> writes = new ArrayList<>();

    /** Null for an operation outside of keyspaces. */
    @Nullable
    KeyspaceRanges keyspace;

    String keyspaceName = "";

    /**
     * The highest revision of its shard or keyspace that it compares with; the largest value if it depends on the
     * present one.
     */
    long revision;

    /** Whether it decides a transaction that has parts on other shards. */
    boolean hasParts;

    /** Whether it may delete the keys of a keyspace's lease, which it does not name. */
    boolean endsLease;

    private Footprint() {}

    /** The footprints of the independent parts of an operation. */
    static List<Footprint> of(OperationCursor operation) {
        try {
            OperationKeys used = OperationKeys.of(operation);
            if (!used.expiring().isEmpty()) {
                return used.expiring().stream()
                        .map(key -> ofExpiry(key.toByteArray()))
                        .toList();
            }
            Footprint footprint = new Footprint();
            footprint.add(used);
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
            footprint.keyspace = new KeyspaceRanges(InternalKey.keyspaceTokenOf(key));
            footprint.endsLease = true;
            footprint.update(KeyRange.of(key));
        }
        return footprint;
    }

    /** Leaves out the leases of the shard, because a recovery ends them all. */
    private void add(OperationKeys used) {
        revision = used.revision();
        hasParts = used.hasParts();
        used.keys().forEach(key -> add(rangeOf(key.key()), key.access()));
        used.ranges().forEach(range -> add(rangeOf(range.span()), range.access()));
        if (used.resultBucket() != null) {
            update(KeyRange.of(used.resultBucket()));
        }
        if (used.readsHistory()) {
            // The salvage drops the whole history, even if the lost records are those of other keys.
            reads.add(KeyRange.ALL);
        }
        if (used.keepsLocks()) {
            // Its locks decide the later writes of the keys that it reads.
            writes.addAll(reads);
        }
        Message inKeyspace = used.keyspace() == null ? null : used.keyspace().operation();
        if (inKeyspace instanceof KeyspaceWriteOp write) {
            add(write);
        } else if (inKeyspace instanceof KeyspaceAdminOp admin) {
            add(admin);
        }
    }

    private static KeyRange rangeOf(ByteString userKey) {
        return KeyRange.of(InternalKey.data(userKey));
    }

    private static KeyRange rangeOf(Span span) {
        return new KeyRange(InternalKey.data(span.start()), InternalKey.dataEnd(span));
    }

    private void update(KeyRange range) {
        reads.add(range);
        writes.add(range);
    }

    private void add(KeyRange range, KeyAccess access) {
        if (access.dependsOnRecord()) {
            reads.add(range);
        }
        if (access.writes()) {
            writes.add(range);
        }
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
            if (operation.getMirror().hasBeat()) {
                writes.add(KeyRange.of(ranges.keys().description()));
                return;
            } else if (operation.hasMirror()) {
                reads.add(ranges.of(KeyRange.ALL));
                revision = Long.MAX_VALUE;
            }
            writes.add(ranges.of(KeyRange.ALL));
            writes.add(KeyRange.of(ranges.keys().description()));
            if (operation.hasCreate()
                    || operation.hasDeleteUnused()
                    || operation.hasDisarm()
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
