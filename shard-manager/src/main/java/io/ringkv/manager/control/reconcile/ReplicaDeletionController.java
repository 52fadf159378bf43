package io.ringkv.manager.control.reconcile;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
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
 * Has replicas deleted that do not vote: tells their servers whenever they report, until they report that it is done; and
 * finds those that nobody knows of, such as one whose preparation arrived after all was over. Belongs to the control thread.
 */
public final class ReplicaDeletionController {

    private static final String ABSENT = "ABSENT";

    private final HeartbeatCache fleet;
    private final ShardObserver sightings;
    private final OperationController.Proposals proposals;
    private ClusterState state;
    private Map<ServerId, List<PendingDeletion>> byServer = Map.of();

    public ReplicaDeletionController(
            HeartbeatCache fleet,
            ShardObserver sightings,
            ClusterState state,
            OperationController.Proposals proposals) {
        this.fleet = fleet;
        this.sightings = sightings;
        this.proposals = proposals;
        this.state = state;
        update(state);
    }

    /** The log went on. */
    public void update(ClusterState newer) {
        state = newer;
        Map<ServerId, List<PendingDeletion>> sorted = new TreeMap<>();
        for (PendingDeletion cleaning : newer.operations().cleanings()) {
            sorted.computeIfAbsent(cleaning.server(), first -> new ArrayList<>())
                    .add(cleaning);
        }
        byServer = sorted;
    }

    /** Time went on: nothing is to be expected of servers that were removed. */
    public void tick() {
        for (Map.Entry<ServerId, List<PendingDeletion>> entry : byServer.entrySet()) {
            if (state.stateOf(entry.getKey()) == ServerState.REMOVED) {
                entry.getValue().forEach(this::confirm);
            }
        }
    }

    /** A server has reported. */
    public void reported(ServerId server, HeartbeatRequest heartbeat) {
        for (PendingDeletion cleaning : byServer.getOrDefault(server, List.of())) {
            ReplicaReport report = fleet.replica(server, cleaning.group());
            if (report == null) {
                continue;
            }
            if (isDone(report, cleaning)) {
                confirm(cleaning);
            } else if (report.getLedgerReplicaEpoch() >= cleaning.epoch()
                    && report.getLedgerState() != LedgerState.LEDGER_STATE_REMOVED) {
                orderAbove(cleaning, report);
            }
        }
        heartbeat.getReplicasList().forEach(report -> lookForStray(server, report));
    }

    private static boolean isDone(ReplicaReport report, PendingDeletion cleaning) {
        return report.getLedgerState() == LedgerState.LEDGER_STATE_REMOVED
                && report.getLedgerReplicaEpoch() >= cleaning.epoch()
                && report.getLifeCycle().equals(ABSENT);
    }

    private void confirm(PendingDeletion cleaning) {
        proposals.propose(
                subject(cleaning.shard(), cleaning.server()),
                new ConfirmDeletion(cleaning.shard(), cleaning.server(), cleaning.epoch()));
    }

    private static String subject(ShardId shard, ServerId server) {
        return "clean " + shard + " at " + server;
    }

    /** The server has obeyed a higher epoch than the one it is to be told: it would refuse for ever. */
    private void orderAbove(PendingDeletion cleaning, ReplicaReport report) {
        ManagedShard shard = state.shards().get(cleaning.shard());
        if (shard != null && shard.record().group().equals(cleaning.group())) {
            order(shard, cleaning.server(), report, false);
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
        if (state.operations().of(id) == null && state.operations().cleaning(id, server) == null) {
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
        LeaderObservation leader = sightings.leader(shard);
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
        for (PendingDeletion cleaning : byServer.getOrDefault(server, List.of())) {
            ManagedShard shard = state.shards().get(cleaning.shard());
            if (shard != null && instructions.size() < most && isDispensable(shard, server)) {
                instructions.add(Instructions.clean(shard, cleaning, newest(cleaning, shard)));
            }
        }
        return instructions;
    }

    /**
     * Whether the shard can do without all that is to be deleted of it. Without a leader it may be the best that is left; and while
     * another replica is being made in its place there is one less than there should be.
     */
    private boolean isDispensable(ManagedShard shard, ServerId server) {
        Operation running = state.operations().of(shard.record().id());
        return (running == null || !isMakingOne(running, shard, server)) && sightings.leader(shard) != null;
    }

    /** Whether another server is to get one. What an attempt has left at its target goes first, as the next one makes it anew. */
    private static boolean isMakingOne(Operation running, ManagedShard shard, ServerId server) {
        ServerId target = running.order().target();
        return target != null
                && !(target.equals(server) && running.status() == OperationStatus.UNDOING)
                && !shard.record().voters().contains(target);
    }

    /** Every election writes the configuration anew; what the replica knows may lie above the one that was ordered by. */
    private VoterConfiguration newest(PendingDeletion cleaning, ManagedShard shard) {
        VoterConfiguration ordered = cleaning.configuration();
        if (!shard.record().group().equals(cleaning.group())) {
            return ordered;
        }
        VoterConfiguration present = settledWithout(cleaning.server(), shard);
        return present != null
                        && present.isAfter(ordered)
                        && Set.copyOf(present.voters())
                                .equals(Set.copyOf(shard.record().voters()))
                ? present
                : ordered;
    }
}
