package io.ringkv.manager.control.reconcile;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.health.Divergence;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.Disagreement;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continuously compares the state digests that each shard's replicas report in heartbeats. A replica that differs from
 * a majority is told to discard its data, and is then rebuilt like any lost replica. If no majority agrees, the correct
 * state is unknown, so the checker changes nothing and notifies the operator.
 *
 * <p>Confined to the control thread.
 */
public final class ConsistencyChecker {
    private static final Logger LOG = LoggerFactory.getLogger(ConsistencyChecker.class);
    private static final int NOTICES_MOST = 20;

    private final HeartbeatCache heartbeats;
    private final BiPredicate<ServerId, ManagedShard> isHealthy;
    private final SortedMap<ShardId, Divergence> found = new TreeMap<>();
    private ClusterState state;

    /** @param isHealthy whether a voter's replica is running and caught up, and its server is responsive */
    public ConsistencyChecker(
            HeartbeatCache heartbeats, ClusterState state, BiPredicate<ServerId, ManagedShard> isHealthy) {
        this.heartbeats = heartbeats;
        this.state = state;
        this.isHealthy = isHealthy;
    }

    public void update(ClusterState newer) {
        state = newer;
        found.keySet().retainAll(newer.shards().keySet());
    }

    /** Rechecks a shard after a server has reported on it. */
    public void reported(ManagedShard shard) {
        ShardId id = shard.record().id();
        List<Divergence.Statement> said = statements(shard);
        Divergence divergence = Divergence.find(shard.record().voters().size(), said);
        Divergence known = found.get(id);
        if (divergence == null && known != null) {
            divergence = known.remaining(present(shard), said);
        }
        if (divergence == null) {
            found.remove(id);
        } else if (!divergence.equals(found.put(id, divergence))) {
            LOG.error(
                    "event=replicas-differ shard={} index={} decided={} odd={}",
                    id,
                    divergence.index(),
                    divergence.isDecided(),
                    divergence.odd().keySet());
        }
    }

    private List<Divergence.Statement> statements(ManagedShard shard) {
        List<Divergence.Statement> said = new ArrayList<>();
        for (ServerId voter : shard.record().voters()) {
            ReplicaReport report = heartbeats.replica(voter, shard);
            if (report != null) {
                addIfThere(said, voter, report.getMarkDigest());
                addIfThere(said, voter, report.getStateDigest());
            }
        }
        return said;
    }

    private static void addIfThere(List<Divergence.Statement> said, ServerId voter, DigestAt digest) {
        if (!digest.getDigest().isEmpty()) {
            said.add(new Divergence.Statement(voter, digest));
        }
    }

    private Set<ServerId> present(ManagedShard shard) {
        return shard.record().voters().stream()
                .filter(voter -> {
                    ReplicaReport report = heartbeats.replica(voter, shard);
                    return report != null && report.getLedgerState() != LedgerState.LEDGER_STATE_LOST;
                })
                .collect(Collectors.toSet());
    }

    /** Whether the voter's replica differs from the majority, or is part of a divergence without a majority. */
    public boolean isOdd(ServerId voter, ManagedShard shard) {
        Divergence divergence = found.get(shard.record().id());
        return divergence != null && divergence.odd().containsKey(voter);
    }

    /**
     * Whether the shard must not be copied now, because the copy could give a wrong replica the majority: the correct
     * replica is unknown, or a wrong one leads. An operator settles an undecided case by draining the server of one of
     * the differing replicas.
     */
    public boolean isContested(ManagedShard shard) {
        Divergence divergence = found.get(shard.record().id());
        if (divergence == null) {
            return false;
        }
        if (divergence.isDecided()) {
            HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
            return leader != null && divergence.odd().containsKey(leader.server());
        }
        return divergence.odd().keySet().stream().noneMatch(server -> state.stateOf(server) == ServerState.DRAINING);
    }

    /** The instructions for a server's diverged replicas; none for a shard with a running operation. */
    public List<Instruction> instructionsFor(ServerId server) {
        List<Instruction> instructions = new ArrayList<>();
        for (Map.Entry<ShardId, Divergence> each : found.entrySet()) {
            Divergence divergence = each.getValue();
            ManagedShard shard = state.shards().get(each.getKey());
            DigestAt wrong = divergence.odd().get(server);
            if (wrong != null
                    && shard != null
                    && divergence.isDecided()
                    && state.operations().of(each.getKey()) == null) {
                instructions.addAll(remedies(server, shard, divergence, wrong));
            }
        }
        return instructions;
    }

    /**
     * Discards one replica of a shard at a time, and only if the healthy replicas form a majority without it: it cannot
     * vote until it is rebuilt, and the replicas that agreed may have become unresponsive. A diverged replica that has
     * to stay must not lead, because clients and new replicas get their data from the leader.
     */
    private List<Instruction> remedies(ServerId server, ManagedShard shard, Divergence divergence, DigestAt wrong) {
        List<ServerId> voters = shard.record().voters();
        List<ServerId> others = voters.stream()
                .filter(voter -> !voter.equals(server) && isHealthy.test(voter, shard))
                .toList();
        if (server.equals(divergence.odd().firstKey()) && 2 * others.size() > voters.size()) {
            return List.of(Instructions.giveUp(shard, wrong));
        }
        HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
        boolean isLeading = leader != null && leader.server().equals(server);
        return others.stream()
                .filter(other -> isLeading && !divergence.odd().containsKey(other))
                .limit(1)
                .map(other -> Instructions.handOver(shard, other))
                .toList();
    }

    /** Shards on which the manager takes no action because it cannot tell which replica is right. */
    public List<Disagreement> disagreements() {
        return found.entrySet().stream()
                .filter(each -> !each.getValue().isDecided())
                .map(each -> disagreement(each.getKey(), each.getValue()))
                .toList();
    }

    private static Disagreement disagreement(ShardId shard, Divergence divergence) {
        Map<DigestAt, Disagreement.Party.Builder> parties = new LinkedHashMap<>();
        for (Map.Entry<ServerId, DigestAt> each : divergence.odd().entrySet()) {
            parties.computeIfAbsent(each.getValue(), first -> Disagreement.Party.newBuilder())
                    .addServers(each.getKey().value());
        }
        Disagreement.Builder disagreement =
                Disagreement.newBuilder().setShard(shard.value()).setIndex(divergence.index());
        parties.values().forEach(disagreement::addParties);
        return disagreement.build();
    }

    /** A bounded number of human-readable notices about divergences. */
    public List<String> notices() {
        return found.entrySet().stream()
                .limit(NOTICES_MOST)
                .map(each -> sentence(each.getKey(), each.getValue()))
                .toList();
    }

    private String sentence(ShardId shard, Divergence divergence) {
        String who = String.join(
                ", ", divergence.odd().keySet().stream().map(this::label).toList());
        return divergence.isDecided()
                ? "The replica of shard " + shard + " on " + who + " differs from the others at index "
                        + divergence.index()
                        + "; it will be rebuilt as soon as the other replicas form a majority without it."
                : "The replicas of shard " + shard + " on " + who + " differ from each other at index "
                        + divergence.index()
                        + " and no majority agrees, so the manager takes no action. Keep the data directories"
                        + " and run ringkv doctor.";
    }

    private String label(ServerId server) {
        var known = state.servers().get(server);
        return known == null ? server.toString() : known.record().label();
    }
}
