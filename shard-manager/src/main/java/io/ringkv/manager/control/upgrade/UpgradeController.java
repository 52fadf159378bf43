package io.ringkv.manager.control.upgrade;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.text.ListText;
import io.ringkv.manager.control.InFlightProposals;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.migration.MigrationSteps;
import io.ringkv.manager.control.reconcile.Instructions;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.ActivateLevel;
import io.ringkv.manager.state.command.RaiseLevel;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Raises the feature level: first the cluster's, then that of each shard, and last the active level. Each step follows
 * from the replicated state and the reports alone, so a new leader of the managers or of a shard simply continues.
 * Confined to the control thread.
 */
public final class UpgradeController {
    /** How long the initial placement waits for a manager that has not reported its level. */
    private static final long REPORT_WAIT_MILLIS = 10_000;

    private static final int SHARDS_NAMED = 10;

    private final HeartbeatCache heartbeats;
    private final InFlightProposals proposals;
    private final ManagerReports managers = new ManagerReports();
    private long waitingSinceMillis = -1;

    public UpgradeController(HeartbeatCache heartbeats, InFlightProposals proposals) {
        this.heartbeats = heartbeats;
        this.proposals = proposals;
    }

    public ManagerReports managers() {
        return managers;
    }

    /** The command that raises the cluster to the highest level of this release. It may be refused. */
    public RaiseLevel command(ClusterState state) {
        return command(state, FeatureLevel.HIGHEST);
    }

    private RaiseLevel command(ClusterState state, int level) {
        return new RaiseLevel(
                level,
                roster(state)
                        .filter(manager -> managers.levelOf(manager) >= level)
                        .toList());
    }

    /** What {@link #command} would do, or why it would be refused. */
    public ClusterPlan plan(ClusterState state) {
        ClusterPlan.Builder plan = ClusterPlan.newBuilder().setRingEpoch(state.ringEpoch());
        Decision decision = command(state).decide(state);
        if (decision.refusal() != null) {
            return plan.addRefusals(decision.refusal().sentence()).build();
        }
        return plan.addEffects(
                        decision.events().isEmpty()
                                ? "The cluster is already at feature level " + state.level() + "."
                                : "The feature level will rise from " + state.level() + " to " + FeatureLevel.HIGHEST
                                        + ". Older releases will refuse to start on the data afterwards.")
                .build();
    }

    private static Stream<ManagerId> roster(ClusterState state) {
        return Stream.concat(state.managers().members().stream(), state.managers().standbys().stream())
                .map(ManagerRecord::id);
    }

    private boolean canRaise(ClusterState state, int level) {
        return !command(state, level).decide(state).events().isEmpty();
    }

    /**
     * Raises a new cluster, whose shards could be placed now, to the highest level that all of its processes support.
     *
     * @return whether the placement must wait. It waits only briefly for a manager that is silent, unless the cluster
     *     is created for a restore, but it is never made below the lowest level that this release serves
     */
    public boolean raiseBeforePlacement(ClusterState state, long nowMillis) {
        // The previous release may not understand the backup.
        boolean isRestore =
                !state.requireBootstrapRecord().settings().backupId().isEmpty();
        int level = isRestore ? FeatureLevel.HIGHEST : Math.max(Migration.LEVEL, commonLevel(state));
        if (state.level() >= level) {
            return false;
        }
        if (canRaise(state, level)) {
            proposals.propose("raise-level", command(state, level));
            return true;
        }
        if (isRestore) {
            return true;
        }
        if (waitingSinceMillis < 0) {
            waitingSinceMillis = nowMillis;
        }
        if (nowMillis - waitingSinceMillis < REPORT_WAIT_MILLIS) {
            return true;
        }
        migrate(state);
        return Migration.isPending(state.level());
    }

    private void migrate(ClusterState state) {
        ClusterCommand step = MigrationSteps.next(state, managers::levelOf);
        // A change of the manager group makes the raise wait.
        if (step != null && !step.decide(state).events().isEmpty()) {
            proposals.propose("raise-level", step);
        }
    }

    /** The highest level that all servers, and the managers that have reported, support. */
    private int commonLevel(ClusterState state) {
        return Stream.concat(
                        state.servers().values().stream()
                                .filter(RegisteredServer::isPresent)
                                .map(RegisteredServer::levelHighest),
                        roster(state).map(managers::levelOf).filter(level -> level > 0))
                .reduce(FeatureLevel.HIGHEST, Math::min);
    }

    /**
     * Instructions for the shards that the server leads below the cluster's level. These are also needed after the
     * level is active: a shard may be recovered from a replica that had not reached it.
     */
    public List<Instruction> instructionsFor(ServerId server, List<ManagedShard> shards, ClusterState state, int most) {
        List<Instruction> instructions = new ArrayList<>();
        for (ManagedShard shard : shards) {
            ReplicaReport report = heartbeats.replica(server, shard);
            int level = report != null && report.getLeaderReady() ? report.getLevel() : 0;
            if (level > 0
                    && level < state.level()
                    && MigrationSteps.mayRaise(state, shard)
                    && instructions.size() < most) {
                instructions.add(Instructions.setLevel(shard, state.level()));
            }
        }
        return instructions;
    }

    /** Migrates the cluster if it has data of a low level, and activates its level once all shards have reached it. */
    public void decide(ClusterState state) {
        if (state.isPlaced()) {
            migrate(state);
        }
        if (isRaisingShards(state) && shardsBehind(state).findAny().isEmpty()) {
            proposals.propose("activate-level", new ActivateLevel(state.level()));
        }
    }

    private static boolean isRaisingShards(ClusterState state) {
        return state.isPlaced() && state.activeLevel() < state.level();
    }

    /**
     * A replica reports only what it has applied, so one report proves that the shard has committed the level. A report
     * with an unpublished split does not count, because the child starts at the level that its parent had at the split.
     */
    private Stream<ManagedShard> shardsBehind(ClusterState state) {
        return state.shards().values().stream()
                .filter(shard -> shard.record().voters().stream()
                        .map(voter -> heartbeats.replica(voter, shard))
                        .noneMatch(report -> report != null
                                && report.getLevel() >= state.level()
                                && report.getRangeEpoch() <= shard.record().rangeEpoch()));
    }

    /** Human-readable notices about an upgrade that is possible or in progress. */
    public List<String> notices(ClusterState state) {
        List<String> notices = new ArrayList<>();
        List<String> behind = isRaisingShards(state)
                ? shardsBehind(state)
                        .map(shard -> shard.record().id().toString())
                        .toList()
                : List.of();
        String migrationWait = state.isPlaced() ? MigrationSteps.waitsFor(state, managers::levelOf) : null;
        if (migrationWait != null) {
            notices.add(migrationWait);
        } else if (!behind.isEmpty()) {
            notices.add("The " + (Migration.isPending(state.activeLevel()) ? "migration" : "upgrade")
                    + " to feature level " + state.level() + " is waiting for the leaders of shards "
                    + ListText.firstOf(behind, SHARDS_NAMED) + ".");
        } else if (state.isPlaced()
                && !Migration.isPending(state.activeLevel())
                && canRaise(state, FeatureLevel.HIGHEST)) {
            notices.add("All servers and managers support feature level " + FeatureLevel.HIGHEST
                    + ". To finish the upgrade, which cannot be undone, run: ringkv cluster upgrade");
        }
        return notices;
    }
}
