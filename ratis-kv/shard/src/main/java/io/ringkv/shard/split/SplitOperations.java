package io.ringkv.shard.split;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.EndSplit;
import io.ringkv.rpc.SplitShard;
import io.ringkv.shard.ClientSession;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.SessionCodec;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shard.txn.HoldOperations;
import io.ringkv.shard.write.EntryChanges;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.PurgeOp;
import io.ringkv.shardlog.proto.RestoreMarkOp;
import io.ringkv.shardlog.proto.SplitBeginOp;
import org.jspecify.annotations.Nullable;

/**
 * Applies SPLIT_BEGIN, SPLIT_END and PURGE; see shardlog.proto.
 *
 * <p>Invariant: from SPLIT_BEGIN until SPLIT_END, nothing that the child inherits changes in the parent. So every
 * replica of the parent makes the same child, whenever it does so and however it got its state. Applying creates no
 * group.
 */
public final class SplitOperations {
    private final EntryChanges changes;

    public SplitOperations(EntryChanges changes) {
        this.changes = changes;
    }

    private ControlRecord control() {
        return changes.state().control();
    }

    /** The internal key of a session in the handover. */
    public static byte[] sessionKey(long id) {
        return InternalKey.of(InternalKey.SESSION, 0, InternalKey.number(id));
    }

    public OperationOutcome begin(SplitBeginOp operation) {
        ShardMeta meta = changes.meta();
        if (operation.getReplicaEpoch() != meta.replicaEpoch()
                || operation.getOperation() != meta.currentOperation()
                || control().hasSplit()) {
            return OperationOutcome.of(ErrorCode.STALE_INSTRUCTION);
        }
        if (operation.getHold() == 0
                || operation.getHold() != control().getHold()
                || control().getPaused()) {
            return OperationOutcome.of(ErrorCode.HOLD_ENDED);
        }
        if (!changes.state().transactions().parts().isEmpty()) {
            return OperationOutcome.of(ErrorCode.LOCKED);
        }
        Token token = new Token(operation.getSplit().getToken());
        if (!meta.range().contains(token) || token.equals(meta.range().endInclusive())) {
            return OperationOutcome.of(ErrorCode.INVALID_ARGUMENT);
        }
        changes.consumeRevision();
        changes.history().seal();
        new HoldOperations(changes).end();
        for (ClientSession session : changes.state().sessions().freeze()) {
            changes.set(sessionKey(session.id()), SessionCodec.encode(session));
        }
        handOver(operation.getSplit(), operation.getOperation(), meta.rangeEpoch() + 1);
        return OperationOutcome.ok(changes.revision(), 0);
    }

    private void handOver(SplitShard split, long operation, long rangeEpoch) {
        ShardMeta meta = changes.meta();
        Token token = new Token(split.getToken());
        ControlRecord.Split.Builder handover = ControlRecord.Split.newBuilder()
                .setRequest(split)
                .setOperation(operation)
                .setLevel(meta.level())
                .setChildRange(
                        ShardMapMessages.toMessage(new TokenRange(meta.range().startExclusive(), token)))
                .setChildControl(control())
                .setRevision(changes.revision())
                .setTimeMillis(changes.now())
                .setHistoryBytes(changes.state().internalCounts().historyBytes());
        changes.setControl(control().toBuilder().setSplit(handover));
        changes.state()
                .setMeta(meta.withRange(new TokenRange(token, meta.range().endInclusive()), rangeEpoch));
    }

    /** Lets a recovered shard follow the published ranges, whichever splits the surviving replica had applied. */
    public void recover(RestoreMarkOp mark) {
        if (!mark.hasRange() || mark.getRangeEpoch() == changes.meta().rangeEpoch()) {
            return;
        }
        boolean lacksSplit = mark.getRangeEpoch() > changes.meta().rangeEpoch();
        changes.setControl(control().toBuilder().clearSplit());
        if (lacksSplit && mark.hasSplit()) {
            handOver(mark.getSplit(), 0, mark.getRangeEpoch());
        } else {
            // What is left of the handover, or of the child's half, is purged.
            changes.setControl(control().toBuilder()
                    .setSplit(ControlRecord.Split.newBuilder()
                            .setRevision(changes.revision())
                            .setPurging(true)));
        }
        changes.state()
                .setMeta(changes.meta().withRange(ShardMapMessages.fromMessage(mark.getRange()), mark.getRangeEpoch()));
    }

    public OperationOutcome end(EndSplit operation) {
        ControlRecord.Split split = control().getSplit();
        if (!control().hasSplit() || split.getRequest().getChildShard() != operation.getChildShard()) {
            return OperationOutcome.of(ErrorCode.STALE_INSTRUCTION);
        }
        changes.setControl(control().toBuilder().setSplit(split.toBuilder().setPurging(true)));
        return OperationOutcome.ok(0, 0);
    }

    public OperationOutcome purge(PurgeOp operation) {
        ControlRecord.Split split = control().getSplit();
        if (!split.getPurging()
                || split.getRevision() != operation.getRevision()
                || !split.getPurgeFrom().equals(operation.getFrom())) {
            return OperationOutcome.of(ErrorCode.STALE_INSTRUCTION);
        }
        for (ByteString named : operation.getKeysList()) {
            byte[] key = named.toByteArray();
            if (isLeftOver(key, changes.meta().range(), control())) {
                changes.remove(key);
            }
        }
        changes.setControl(
                operation.getNext().isEmpty()
                        ? control().toBuilder().clearSplit()
                        : control().toBuilder().setSplit(split.toBuilder().setPurgeFrom(operation.getNext())));
        return OperationOutcome.ok(0, operation.getNext().isEmpty() ? 0 : 1);
    }

    /** Whether a record of the parent was kept only for the child. */
    public static boolean isLeftOver(byte[] key, TokenRange range, ControlRecord control) {
        Token token = tokenOf(key);
        if (token != null) {
            return !range.contains(token);
        }
        return switch (key[0]) {
            case InternalKey.HISTORY ->
                !control.getHistoryOn() || HistoryKeys.revisionOf(key) <= control.getHistoryTrimmed();
            case InternalKey.SESSION -> true;
            case InternalKey.IDEMPOTENCY -> key[1] == InternalKey.SAVED_BUCKETS;
            default -> false;
        };
    }

    /** The token that decides which half a record belongs to; null if it belongs to no key or lease. */
    public static @Nullable Token tokenOf(byte[] key) {
        return switch (key[0]) {
            case InternalKey.DATA -> InternalKey.tokenOf(key);
            case InternalKey.LEASE -> TxnMessages.tokenOf(ByteString.copyFrom(InternalKey.userKey(key)));
            case InternalKey.KEYSPACE, InternalKey.KEYSPACE_CONTENT -> InternalKey.keyspaceTokenOf(key);
            case InternalKey.INDEX -> tokenOf(ExpiryIndex.targetOf(key).toByteArray());
            case InternalKey.HISTORY -> tokenOfVersion(HistoryKeys.userKeyOf(key));
            default -> null;
        };
    }

    private static @Nullable Token tokenOfVersion(byte @Nullable [] userKey) {
        return userKey == null ? null : KeyHash.token(userKey);
    }
}
