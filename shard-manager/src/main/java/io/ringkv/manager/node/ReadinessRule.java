package io.ringkv.manager.node;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.membership.roster.RosterPolicy;
import io.ringkv.manager.membership.roster.Tolerance;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.server.RemoveServer;
import io.ringkv.rpc.Readiness;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/**
 * Decides whether a server that has started is ready, which tells an orchestrator that it may stop the next one.
 *
 * <p>Invariant: if all servers are ready, {@code node maintenance} would let any one of them stop, and so would the
 * manager group.
 *
 * <p>A server with replicas does not wait for another that is merely away, because that one is not ready itself. If it
 * did, one failure could make all servers unready.
 */
public final class ReadinessRule {
    private final ClusterState state;
    private final BiPredicate<ServerId, ManagedShard> isHealthy;
    private final Predicate<ServerId> isAway;
    private final Predicate<ManagerId> isComplete;

    /**
     * @param isHealthy whether a voter's replica runs and has caught up, as maintenance asks it
     * @param isAway whether a server has stopped sending heartbeats
     * @param isComplete whether a member of the manager group answers, and has all committed entries
     */
    public ReadinessRule(
            ClusterState state,
            BiPredicate<ServerId, ManagedShard> isHealthy,
            Predicate<ServerId> isAway,
            Predicate<ManagerId> isComplete) {
        this.state = state;
        this.isHealthy = isHealthy;
        this.isAway = isAway;
        this.isComplete = isComplete;
    }

    /** The verdict on a registered server. */
    public Readiness of(ServerId server) {
        if (!state.isPlaced()) {
            return waitsFor("the first placement of the shards");
        }
        List<ManagedShard> own = shards(shard -> shard.record().voters().contains(server));
        List<ManagedShard> behind =
                own.stream().filter(shard -> !isHealthy.test(server, shard)).toList();
        List<ManagedShard> catchingUp = behind.stream().filter(this::canCatchUp).toList();
        if (!catchingUp.isEmpty()) {
            return waitsFor("its replicas of " + RemoveServer.name(catchingUp) + " to catch up");
        }
        List<ManagedShard> rebuilding = own.isEmpty() ? shards(this::needsEveryHealthyVoter) : rebuildsToAwait(own);
        if (!rebuilding.isEmpty()) {
            return waitsFor("the missing replicas of " + RemoveServer.name(rebuilding) + " to return or to be rebuilt");
        }
        if (!hasManagerBack(state.requireServer(server).record().clientAddress())) {
            return waitsFor("its manager to take its place in the manager group");
        }
        return Readiness.newBuilder().setProvisional(!behind.isEmpty()).build();
    }

    private List<ManagedShard> shards(Predicate<ManagedShard> test) {
        return state.shards().values().stream().filter(test).toList();
    }

    private boolean canCatchUp(ManagedShard shard) {
        List<ServerId> voters = shard.record().voters();
        return voters.stream().filter(isAway.negate()).count() >= Tolerance.majority(voters.size());
    }

    /**
     * Applies to a server without replicas. It may have replaced a lost server under another address or label, and the
     * orchestrator no longer probes the readiness of that one.
     */
    private boolean needsEveryHealthyVoter(ManagedShard shard) {
        return needsEveryVoter(
                shard, voter -> !shard.record().voters().contains(voter) || isHealthy.test(voter, shard));
    }

    /**
     * The survivors of a lost replica do not wait for rebuilds. Otherwise a restart of all servers would leave none
     * ready.
     */
    private List<ManagedShard> rebuildsToAwait(List<ManagedShard> own) {
        boolean isSurvivor = own.stream().anyMatch(shard -> lacksVoters(shard) && needsEveryVoter(shard, this::isKept));
        return isSurvivor
                ? List.of()
                : shards(shard ->
                        (lacksVoters(shard) || !shard.record().voters().stream().allMatch(this::isKept))
                                && needsEveryVoter(shard, this::isKept));
    }

    /**
     * Whether the voters that count have no majority if one of them stops. Below three replicas that cannot be avoided.
     */
    private boolean needsEveryVoter(ManagedShard shard, Predicate<ServerId> counts) {
        return state.replicationFactor() >= ClusterSettings.USUAL_REPLICATION_FACTOR
                && shard.record().voters().stream().anyMatch(next -> !state.keepsMajority(shard, next, counts));
    }

    private boolean lacksVoters(ManagedShard shard) {
        return shard.record().voters().stream().filter(this::isKept).count() < state.replicationFactor();
    }

    /** False if the cluster has given the server's replicas up. */
    private boolean isKept(ServerId server) {
        return state.stateOf(server) != ServerState.DOWN && state.stateOf(server) != ServerState.REMOVED;
    }

    /** The member at the address of an emptied node is the lost one, until the node's new manager has replaced it. */
    private boolean hasManagerBack(String address) {
        ManagerRoster roster = state.managers();
        Predicate<ManagerRecord> isHere = manager -> manager.clientAddress().equals(address);
        if (roster.members().stream().filter(isHere).anyMatch(member -> !isComplete.test(member.id()))) {
            return false;
        }
        RosterPolicy.Staffing staffing = new NodeRules(state, isComplete).staffing();
        return roster.standbys().stream()
                .filter(isHere)
                .noneMatch(standby -> !staffing.leaving().contains(standby.id())
                        && (roster.isChanging(standby.id()) || roster.members().size() < staffing.wanted()));
    }

    private static Readiness waitsFor(String what) {
        return Readiness.newBuilder().setWaitsFor("It waits for " + what).build();
    }
}
