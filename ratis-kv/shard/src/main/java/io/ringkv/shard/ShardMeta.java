package io.ringkv.shard;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import java.util.function.Consumer;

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
        return with(copy -> {
            copy.range = newRange;
            copy.rangeEpoch = newRangeEpoch;
        });
    }

    /** The same with another revision. */
    public ShardMeta withRevision(long newRevision) {
        return with(copy -> copy.revision = newRevision);
    }

    /** The same at the later of its own and this shard time. */
    public ShardMeta withShardTime(long millis) {
        if (millis <= shardTimeMillis) {
            return this;
        }
        return with(copy -> copy.shardTimeMillis = millis);
    }

    /** The same, fenced by a higher replica epoch. */
    public ShardMeta withFence(long epoch, long operation) {
        return with(copy -> {
            copy.replicaEpoch = epoch;
            copy.currentOperation = operation;
        });
    }

    /** The same, open to users. */
    public ShardMeta opened() {
        return with(copy -> copy.frozen = false);
    }

    /** The same at another level. */
    public ShardMeta withLevel(int newLevel) {
        return with(copy -> copy.level = newLevel);
    }

    /** Returns a copy for a later incarnation, whose revisions are above all of this one's. */
    public ShardMeta withIncarnation(int newIncarnation, long newReplicaEpoch, long revisionFloor) {
        return with(copy -> {
            copy.incarnation = newIncarnation;
            copy.replicaEpoch = newReplicaEpoch;
            copy.currentOperation = 0;
            copy.revision = Math.max(revision, revisionFloor);
        });
    }

    private ShardMeta with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new ShardMeta(
                shard,
                lineage,
                copy.incarnation,
                copy.range,
                copy.rangeEpoch,
                copy.replicaEpoch,
                copy.currentOperation,
                copy.revision,
                copy.shardTimeMillis,
                copy.level,
                copy.frozen,
                lowestRetainedRevision);
    }

    /** The components that a copy may change, so that callers set them by name. */
    private final class Copy {
        int incarnation = incarnation();
        TokenRange range = range();
        long rangeEpoch = rangeEpoch();
        long replicaEpoch = replicaEpoch();
        long currentOperation = currentOperation();
        long revision = revision();
        long shardTimeMillis = shardTimeMillis();
        int level = level();
        boolean frozen = frozen();
    }
}
