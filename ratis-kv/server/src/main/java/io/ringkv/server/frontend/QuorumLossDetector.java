package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.replica.DivisionView;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.store.split.ChildCopy;

/**
 * Distinguishes a replica that merely is not the leader from one whose shard cannot elect a leader, so that clients
 * fail fast instead of retrying until their deadline.
 *
 * <p>It reports a lost quorum only if this replica knows no leader, and either the shard map shows too few voters up or
 * there has been no leader for far longer than an election takes. Only rejections of requests that were not appended to
 * a log are replaced, because QUORUM_LOST means "not applied".
 *
 * <p>Thread-safe.
 */
public final class QuorumLossDetector {
    private static final long MILLIS_PER_SECOND = 1_000;

    private final ShardMapSource source;
    private final int leaderlessMillis;

    /** @param leaderlessMillis a shard without a leader for this long counts as having lost its quorum */
    public QuorumLossDetector(ShardMapSource source, int leaderlessMillis) {
        this.source = source;
        this.leaderlessMillis = leaderlessMillis;
    }

    /** The refusal, or a better one if the shard can have no leader or the replica has a fault. */
    public Refusal explain(Refusal refusal, ShardReplica replica) {
        return withQuorumLoss(refusal, replica).withFault(replica.shard(), replica.fault());
    }

    private Refusal withQuorumLoss(Refusal refusal, ShardReplica replica) {
        boolean isAboutLeader =
                refusal.code() == ErrorCode.NOT_LEADER || refusal.code() == ErrorCode.READ_NOT_CONFIRMED;
        if (!isAboutLeader || !refusal.notAppended() || refusal.leader() != null) {
            return refusal;
        }
        DivisionView view = replica.division();
        if (view.leader() || view.leaderHint() != null) {
            return refusal;
        }
        String why = why(replica, view);
        return why.isEmpty() ? refusal : Refusal.of(ErrorCode.QUORUM_LOST, why);
    }

    private String why(ShardReplica replica, DivisionView view) {
        ShardMap map = source.shardMap();
        ShardRecord record = map == null ? null : map.shard(replica.shard());
        if (map != null && record != null && record.incarnation() == replica.incarnation()) {
            String loss = map.lossOfMajority(record);
            if (!loss.isEmpty()) {
                return loss;
            }
            // The first election of a split's child waits for a majority of copies, which take as long as the disks do.
            if (record.rangeEpoch() > 1 && view.commitIndex() <= ChildCopy.POSITION.index()) {
                return "";
            }
        }
        long leaderless = replica.leaderlessMillis();
        return leaderless < leaderlessMillis
                ? ""
                : "Shard " + replica.shard() + " has had no leader for " + leaderless / MILLIS_PER_SECOND
                        + " s, as far as this server knows";
    }
}
