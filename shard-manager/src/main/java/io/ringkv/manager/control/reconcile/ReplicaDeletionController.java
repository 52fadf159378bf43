package io.ringkv.manager.control.reconcile;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.Proposals;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.health.ShardObserver;
import io.ringkv.manager.operation.LeaderObservation;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationStatus;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.operation.VoterConfiguration;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.ConfirmDeletion;
import io.ringkv.manager.state.command.OrderDeletion;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Deletes replicas that are no longer voters, by repeating the instruction with every heartbeat until the server
 * confirms it. Also finds stray replicas, such as one whose prepare instruction arrived after its operation had ended.
 * Confined to the control thread.
 */
public final class ReplicaDeletionController {

    private static final String ABSENT = "ABSENT";

    private final HeartbeatCache heartbeats;
    private final ShardObserver observer;
    private final Proposals proposals;
    private ClusterState state;
    private Map<ServerId, List<PendingDeletion>> byServer = Map.of();

    public ReplicaDeletionController(
            HeartbeatCache heartbeats, ShardObserver observer, ClusterState state, Proposals proposals) {
        this.heartbeats = heartbeats;
        this.observer = observer;
        this.proposals = proposals;
        this.state = state;
        update(state);
    }

    /** Follows a change of the replicated state. */
    public void update(ClusterState newer) {
        state = newer;
        Map<ServerId, List<PendingDeletion>> sorted = new TreeMap<>();
        for (PendingDeletion deletion : newer.operations().deletions()) {
            sorted.computeIfAbsent(deletion.server(), first -> new ArrayList<>())
                    .add(deletion);
        }
        byServer = sorted;
    }

    /** Drops the pending deletions of removed servers, which will never confirm them. */
    public void tick() {
        for (Map.Entry<ServerId, List<PendingDeletion>> entry : byServer.entrySet()) {
            if (state.stateOf(entry.getKey()) == ServerState.REMOVED) {
                entry.getValue().forEach(this::confirm);
            }
        }
    }

    /** A server has reported. */
    public void reported(ServerId server, HeartbeatRequest heartbeat) {
        for (PendingDeletion deletion : byServer.getOrDefault(server, List.of())) {
            ReplicaReport report = heartbeats.replica(server, deletion.group());
            if (report == null) {
                continue;
            }
            if (isDone(report, deletion)) {
                confirm(deletion);
            } else if (report.getLedgerReplicaEpoch() >= deletion.epoch()
                    && report.getLedgerState() != LedgerState.LEDGER_STATE_REMOVED) {
                orderAbove(deletion, report);
            }
        }
        heartbeat.getReplicasList().forEach(report -> lookForStray(server, report));
    }

    private static boolean isDone(ReplicaReport report, PendingDeletion deletion) {
        return report.getLedgerState() == LedgerState.LEDGER_STATE_REMOVED
                && report.getLedgerReplicaEpoch() >= deletion.epoch()
                && report.getLifeCycle().equals(ABSENT);
    }

    private void confirm(PendingDeletion deletion) {
        proposals.propose(
                subject(deletion.shard(), deletion.server()),
                new ConfirmDeletion(deletion.shard(), deletion.server(), deletion.epoch()));
    }

    private static String subject(ShardId shard, ServerId server) {
        return "clean " + shard + " at " + server;
    }

    /** The server has accepted a higher epoch than that of the pending deletion, and would refuse it indefinitely. */
    private void orderAbove(PendingDeletion deletion, ReplicaReport report) {
        ManagedShard shard = state.shards().get(deletion.shard());
        if (shard != null && shard.record().group().equals(deletion.group())) {
            order(shard, deletion.server(), report, false);
        }
    }

    private void lookForStray(ServerId server, ReplicaReport report) {
        LedgerState ledger = report.getLedgerState();
        ManagedShard shard = report.getShard() < 1 ? null : state.shards().get(new ShardId(report.getShard()));
        if (shard == null || shard.record().voters().contains(server)) {
            return;
        }
        boolean isOfFormer = isOf(shard.formerGroup(), report);
        if (!isOfFormer && !isOf(shard.record().group(), report)) {
            return;
        }
        boolean isLeft = ledger == LedgerState.LEDGER_STATE_PREPARED
                || ledger == LedgerState.LEDGER_STATE_MEMBER
                // While it is there the server is given no other replica of the shard.
                || (isOfFormer && ledger == LedgerState.LEDGER_STATE_LOST);
        if (!isLeft) {
            return;
        }
        ShardId id = shard.record().id();
        if (state.operations().of(id) == null && state.operations().deletion(id, server) == null) {
            order(shard, server, report, isOfFormer);
        }
    }

    private static boolean isOf(@Nullable GroupId group, ReplicaReport report) {
        return group != null && IdMessages.toBytes(group).equals(report.getGroupId());
    }

    private void order(ManagedShard shard, ServerId server, ReplicaReport report, boolean isOfFormer) {
        VoterConfiguration present = settledWithout(server, shard);
        if (present != null) {
            ShardId id = shard.record().id();
            proposals.propose(
                    subject(id, server),
                    new OrderDeletion(id, server, present, report.getLedgerReplicaEpoch(), isOfFormer));
        }
    }

    /** The committed configuration that the shard's leader reports, if the server is not in it. */
    private @Nullable VoterConfiguration settledWithout(ServerId server, ManagedShard shard) {
        LeaderObservation leader = observer.leader(shard);
        return leader == null
                        || !leader.isSettled()
                        || leader.staged() != null
                        || leader.configuration().voters().contains(server)
                ? null
                : leader.configuration();
    }

    /**
     * What the server is to delete.
     *
     * @param most how many at most
     */
    public List<Instruction> instructionsFor(ServerId server, int most) {
        List<Instruction> instructions = new ArrayList<>();
        for (PendingDeletion deletion : byServer.getOrDefault(server, List.of())) {
            ManagedShard shard = state.shards().get(deletion.shard());
            if (shard != null && instructions.size() < most && isDispensable(shard, server)) {
                instructions.add(Instructions.clean(shard, deletion, newest(deletion, shard)));
            }
        }
        return instructions;
    }

    /**
     * Whether the shard can do without its replicas that are pending deletion. If it has no leader, one of them may be
     * the best copy left; and while a replacement is being built, the shard is one replica short.
     */
    private boolean isDispensable(ManagedShard shard, ServerId server) {
        Operation running = state.operations().of(shard.record().id());
        return (running == null || !isMakingOne(running, shard, server)) && observer.leader(shard) != null;
    }

    /**
     * Whether a replica is being built on another server. What a failed attempt left on its target is deleted first,
     * because the next attempt recreates it.
     */
    private static boolean isMakingOne(Operation running, ManagedShard shard, ServerId server) {
        ServerId target = running.order().target();
        return target != null
                && !(target.equals(server) && running.status() == OperationStatus.UNDOING)
                && !shard.record().voters().contains(target);
    }

    /**
     * Every election rewrites the configuration, so the replica may know a later one than the deletion was ordered
     * with.
     */
    private VoterConfiguration newest(PendingDeletion deletion, ManagedShard shard) {
        VoterConfiguration ordered = deletion.configuration();
        if (!shard.record().group().equals(deletion.group())) {
            return ordered;
        }
        VoterConfiguration present = settledWithout(deletion.server(), shard);
        return present != null
                        && present.isAfter(ordered)
                        && Set.copyOf(present.voters())
                                .equals(Set.copyOf(shard.record().voters()))
                ? present
                : ordered;
    }
}
