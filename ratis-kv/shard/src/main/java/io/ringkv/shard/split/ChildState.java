package io.ringkv.shard.split;

import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shard.keyspace.KeyspaceOperations;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ControlRecord;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Derives the first state of a split's child from the records of its parent.
 *
 * @param parent the parent's meta at any time since the split
 * @param split the handover
 * @param incarnation 1, or more if the child is recovered with data loss, which may have lost any of its writes
 */
public record ChildState(ShardMeta parent, ControlRecord.Split split, int incarnation) {
    public ShardMeta meta(long replicaEpoch) {
        return new ShardMeta(
                new ShardId(split.getRequest().getChildShard()),
                parent.lineage(),
                incarnation,
                range(),
                parent.rangeEpoch(),
                replicaEpoch,
                0,
                revision(),
                split.getTimeMillis(),
                split.getLevel(),
                false,
                0);
    }

    public TokenRange range() {
        return ShardMapMessages.fromMessage(split.getChildRange());
    }

    /** Whether the child continues the parent's sessions and history. */
    public boolean isContinuous() {
        return incarnation == 1;
    }

    private long revision() {
        return split.getRevision() + (incarnation - 1) * ShardMeta.SKIPPED_REVISIONS;
    }

    /**
     * The child's record under a key of the parent; null if it has none.
     *
     * @param records the parent's records, from the same state as this one if it is an idempotency bucket
     */
    public byte @Nullable [] inherit(byte[] key, byte[] record, Function<byte[], byte @Nullable []> records) {
        if (key[0] == InternalKey.HISTORY && !hasHistory()) {
            return null;
        }
        Token token = SplitOperations.tokenOf(key);
        if (key[0] == InternalKey.KEYSPACE && !isContinuous() && range().contains(InternalKey.keyspaceTokenOf(key))) {
            return KeyspaceOperations.recovered(
                            Protobuf.stored(KeyspaceRecord.parser(), record), revision() - split.getRevision())
                    .toByteArray();
        }
        byte[] inherited = token != null
                ? (range().contains(token) ? record : null)
                : switch (key[0]) {
                    case InternalKey.HISTORY -> HistoryKeys.revisionOf(key) <= split.getRevision() ? record : null;
                    case InternalKey.DELETION ->
                        isContinuous() && HistoryKeys.revisionOf(key) <= split.getRevision() ? record : null;
                    case InternalKey.META -> control().toByteArray();
                    case InternalKey.IDEMPOTENCY ->
                        key[1] == InternalKey.SAVED_BUCKETS
                                ? null
                                : bucketAtSplit(records.apply(InternalKey.savedBucket(key)), record);
                    default -> null;
                };
        return inherited == null || ChangeSet.isTombstone(inherited) ? null : inherited;
    }

    /** Whether a record can be copied before the split, because the child inherits it unchanged or not at all. */
    public static boolean isCopiedEarly(byte[] key, TokenRange half) {
        Token token = SplitOperations.tokenOf(key);
        return token == null ? key[0] == InternalKey.HISTORY : key[0] != InternalKey.KEYSPACE && half.contains(token);
    }

    /** Whether the child inherits the history of its keys. */
    public boolean hasHistory() {
        return isContinuous() && split.getChildControl().getHistoryOn();
    }

    private ControlRecord control() {
        ControlRecord inherited = split.getChildControl();
        if (isContinuous()) {
            return inherited;
        }
        return ControlRecord.newBuilder()
                .setHistorySettings(inherited.getHistorySettings())
                .setWallClockTtls(inherited.getWallClockTtls())
                .setLeaseFloor(revision())
                .build();
    }

    /** A saved bucket has one more byte, so that an absent one can be saved too. */
    private static byte[] bucketAtSplit(byte @Nullable [] saved, byte[] current) {
        return saved == null ? current : Arrays.copyOf(saved, saved.length - 1);
    }
}
