package io.ringkv.manager.control.health;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which replicas have caught up with their shard's committed entries, apart from entries in transit. A running
 * replica is not enough: after a restart it lacks the entries written meanwhile, and until it has them the shard is one
 * copy short.
 *
 * <p>A replica counts as caught up once it has applied what the leader reported as committed <em>after</em> the replica
 * came up. Because the two report at different times while writes continue, the leader's previous report also suffices
 * if it too was made after the replica came up. A replica counts as behind again only when it has lacked committed
 * entries for longer than the grace period, or when its server restarts.
 *
 * <p>Soft state of one leader term, built from heartbeats only: a new leading manager counts no replica until the
 * shard's leader has reported. Confined to the control thread.
 */
public final class CatchUpTracker {

    private final long gracePeriodMillis;
    private final Map<ShardId, Progress> progress = new TreeMap<>();
    private long gracePeriodBegan;
    private long nowMillis;

    /**
     * @param gracePeriodMillis how long a replica may lack committed entries; the effective limit is one to two times
     *     this
     */
    public CatchUpTracker(long gracePeriodMillis) {
        this.gracePeriodMillis = gracePeriodMillis;
    }

    /**
     * Takes in what a voter of a shard says of its replica.
     *
     * @param bootId which run of the server's process says so
     * @param report null if it says nothing of it
     */
    public void reported(ServerId server, long bootId, ManagedShard shard, @Nullable ReplicaReport report) {
        GroupId group = shard.record().group();
        Progress of = progress.get(shard.record().id());
        if (of == null || !of.group.equals(group)) {
            of = new Progress(group);
            progress.put(shard.record().id(), of);
        }
        long leaderReports = of.leaderReports;
        of.reported(server, bootId, report);
        if (of.leaderReports > leaderReports) {
            of.noteLag(shard.record().voters(), nowMillis);
        }
    }

    /** Whether the replica has caught up. */
    public boolean isDone(ServerId server, ManagedShard shard) {
        Progress of = progress.get(shard.record().id());
        Replica replica = of == null || !of.group.equals(shard.record().group()) ? null : of.replicas.get(server);
        return replica != null && replica.isDone;
    }

    /** For how long the replica has lacked committed entries; empty if it had all at the leader's last report. */
    public OptionalLong laggingMillis(ServerId server, ManagedShard shard) {
        Progress of = progress.get(shard.record().id());
        Long since = of == null || !of.group.equals(shard.record().group()) ? null : of.laggingSince.get(server);
        return since == null ? OptionalLong.empty() : OptionalLong.of(nowMillis - since);
    }

    /** Advances time. */
    public void tick(long nowMillis) {
        this.nowMillis = nowMillis;
        if (nowMillis - gracePeriodBegan >= gracePeriodMillis) {
            gracePeriodBegan = nowMillis;
            progress.values().forEach(Progress::endGracePeriod);
        }
    }

    /** Forgets all other shards. */
    public void retain(Set<ShardId> shards) {
        progress.keySet().retainAll(shards);
    }

    /** The replicas of one incarnation of a shard. */
    private static final class Progress {

        private final GroupId group;
        private final Map<ServerId, Replica> replicas = new TreeMap<>();
        private final Map<ServerId, Long> terms = new TreeMap<>();
        private final Map<ServerId, Long> laggingSince = new TreeMap<>();
        private long leaderTerm;
        private long leaderReports;
        private long committed;
        private long committedBefore;
        private long committedOneGracePeriodAgo;
        private long committedLongAgo;

        Progress(GroupId group) {
            this.group = group;
        }

        void reported(ServerId server, long bootId, @Nullable ReplicaReport report) {
            if (report == null || !HeartbeatCache.isHealthy(report)) {
                replicas.remove(server);
                return;
            }
            Long termBefore = terms.put(server, report.getTerm());
            if (termBefore != null && report.getTerm() < termBefore) {
                // The replica was restored from an older copy, so the next leader may have a term that is over.
                leaderTerm = 0;
            }
            Replica replica = replicas.get(server);
            if (replica == null || replica.bootId != bootId || report.getAppliedIndex() < replica.applied) {
                replica = new Replica(bootId, leaderReports);
                replicas.put(server, replica);
            }
            replica.applied = report.getAppliedIndex();
            // A deposed leader that has not noticed it does not know the commit index.
            if (report.getLeaderReady() && report.getTerm() >= leaderTerm) {
                leaderTerm = report.getTerm();
                leaderReports++;
                committedBefore = committed;
                // Lower than before if the shard has lost entries to a restore. No replica could catch up with those.
                committed = report.getCommitIndex();
                committedOneGracePeriodAgo = Math.min(committedOneGracePeriodAgo, committed);
                committedLongAgo = Math.min(committedLongAgo, committed);
                replica.isDone = true;
                replicas.values().forEach(this::judge);
            } else {
                judge(replica);
            }
        }

        /** Called after each report of the leader. */
        void noteLag(List<ServerId> voters, long nowMillis) {
            laggingSince.keySet().retainAll(voters);
            for (ServerId voter : voters) {
                Replica replica = replicas.get(voter);
                if (replica != null && replica.applied >= committed) {
                    laggingSince.remove(voter);
                } else if (replica != null && replica.applied >= committedBefore) {
                    laggingSince.put(voter, nowMillis); // it lacks only what this report has added
                } else {
                    laggingSince.putIfAbsent(voter, nowMillis);
                }
            }
        }

        private void judge(Replica replica) {
            if (replica.isDone) {
                replica.isDone = replica.applied >= committedLongAgo;
                return;
            }
            long reportsSince = leaderReports - replica.leaderReportsBefore;
            replica.isDone = (reportsSince >= 1 && replica.applied >= committed)
                    || (reportsSince >= 2 && replica.applied >= committedBefore);
        }

        void endGracePeriod() {
            committedLongAgo = committedOneGracePeriodAgo;
            committedOneGracePeriodAgo = committed;
        }
    }

    /** One replica in one run of its server. */
    private static final class Replica {

        private final long bootId;
        private final long leaderReportsBefore;
        private long applied;
        private boolean isDone;

        Replica(long bootId, long leaderReportsBefore) {
            this.bootId = bootId;
            this.leaderReportsBefore = leaderReportsBefore;
        }
    }
}
