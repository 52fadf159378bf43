package io.ringkv.server.shard;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;

/**
 * A shard's metadata, replicated in its own log and kept in its snapshots.
 *
 * @param shard number of the shard
 * @param lineage identity that survives splits and restores; session tokens refer to it (a UUID like a group id)
 * @param incarnation the shard's incarnation
 * @param range tokens the shard is responsible for; checked again for every operation when it is applied
 * @param rangeEpoch grows when the range changes
 * @param replicaEpoch grows when the replicas change: the fence of instructions
 * @param currentOperation number of the manager's operation that the fence belongs to; 0 = none
 * @param revision the shard's own counter, +1 per mutation; independent of the Raft index
 * @param shardTimeMillis milliseconds for which the shard has had a leader, the only clock of the state
 * @param level log level in force
 * @param frozen the shard is closed to users, because a backup is being restored into it
 * @param lowestRetainedRevision revisions below have no history
 */
public record ShardMeta(
        ShardId shard,
        GroupId lineage,
        int incarnation,
        TokenRange range,
        long rangeEpoch,
        long replicaEpoch,
        long currentOperation,
        long revision,
        long shardTimeMillis,
        int level,
        boolean frozen,
        long lowestRetainedRevision) {

    /** A recovery with data loss skips this many revisions, because clients may have seen those of the lost writes. */
    public static final long SKIPPED_REVISIONS = 1_000_000_000;

    /** The same with another range. */
    public ShardMeta withRange(TokenRange newRange, long newRangeEpoch) {
        return new ShardMeta(
                shard,
                lineage,
                incarnation,
                newRange,
                newRangeEpoch,
                replicaEpoch,
                currentOperation,
                revision,
                shardTimeMillis,
                level,
                frozen,
                lowestRetainedRevision);
    }

    /** The same with another revision. */
    ShardMeta withRevision(long newRevision) {
        return new ShardMeta(
                shard,
                lineage,
                incarnation,
                range,
                rangeEpoch,
                replicaEpoch,
                currentOperation,
                newRevision,
                shardTimeMillis,
                level,
                frozen,
                lowestRetainedRevision);
    }

    /** The same at the later of its own and this shard time. */
    ShardMeta withShardTime(long millis) {
        if (millis <= shardTimeMillis) {
            return this;
        }
        return new ShardMeta(
                shard,
                lineage,
                incarnation,
                range,
                rangeEpoch,
                replicaEpoch,
                currentOperation,
                revision,
                millis,
                level,
                frozen,
                lowestRetainedRevision);
    }

    /** The same, fenced by a higher replica epoch. */
    ShardMeta withFence(long epoch, long operation) {
        return new ShardMeta(
                shard,
                lineage,
                incarnation,
                range,
                rangeEpoch,
                epoch,
                operation,
                revision,
                shardTimeMillis,
                level,
                frozen,
                lowestRetainedRevision);
    }

    /** The same, open to users. */
    ShardMeta opened() {
        return new ShardMeta(
                shard,
                lineage,
                incarnation,
                range,
                rangeEpoch,
                replicaEpoch,
                currentOperation,
                revision,
                shardTimeMillis,
                level,
                false,
                lowestRetainedRevision);
    }

    /** The same at another level. */
    ShardMeta withLevel(int newLevel) {
        return new ShardMeta(
                shard,
                lineage,
                incarnation,
                range,
                rangeEpoch,
                replicaEpoch,
                currentOperation,
                revision,
                shardTimeMillis,
                newLevel,
                frozen,
                lowestRetainedRevision);
    }

    /** Returns a copy for a later incarnation, whose revisions are above all of this one's. */
    ShardMeta withIncarnation(int newIncarnation, long newReplicaEpoch, long revisionFloor) {
        return new ShardMeta(
                shard,
                lineage,
                newIncarnation,
                range,
                rangeEpoch,
                newReplicaEpoch,
                0,
                Math.max(revision, revisionFloor),
                shardTimeMillis,
                level,
                frozen,
                lowestRetainedRevision);
    }
}
