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
 * Compares the states of each shard's replicas by what heartbeats say of them, all the time. A replica that differs from a
 * majority is told to give up what it has, and is then made anew as any other that was lost. Where no majority agrees nothing
 * is touched, and people are told: there is no telling which is right.
 *
 * <p>Belongs to the control thread.
 */
public final class ConsistencyChecker {
    private static final Logger LOG = LoggerFactory.getLogger(ConsistencyChecker.class);
    private static final int NOTICES_MOST = 20;

    private final HeartbeatCache fleet;
    private final BiPredicate<ServerId, ManagedShard> isWell;
    private final SortedMap<ShardId, Divergence> found = new TreeMap<>();
    private ClusterState state;

    /** @param isWell whether a voter's replica takes part, is complete, and its server is heard */
    public ConsistencyChecker(HeartbeatCache fleet, ClusterState state, BiPredicate<ServerId, ManagedShard> isWell) {
        this.fleet = fleet;
        this.state = state;
        this.isWell = isWell;
    }

    public void update(ClusterState newer) {
        state = newer;
        found.keySet().retainAll(newer.shards().keySet());
    }

    /** A server said something about this shard. */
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
            ReplicaReport report = fleet.replica(voter, shard);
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
                    ReplicaReport report = fleet.replica(voter, shard);
                    return report != null && report.getLedgerState() != LedgerState.LEDGER_STATE_LOST;
                })
                .collect(Collectors.toSet());
    }

    /** Whether the voter's replica differs from the others, or is one of those of which nobody knows who is right. */
    public boolean isOdd(ServerId voter, ManagedShard shard) {
        Divergence divergence = found.get(shard.record().id());
        return divergence != null && divergence.odd().containsKey(voter);
    }

    /**
     * Whether the shard must not be copied now, as the copy would help a wrong replica to a majority: nobody knows which one is
     * right, or a wrong one leads. Whoever empties the server of one that differs has decided.
     */
    public boolean isContested(ManagedShard shard) {
        Divergence divergence = found.get(shard.record().id());
        if (divergence == null) {
            return false;
        }
        if (divergence.isDecided()) {
            HeartbeatCache.Leader leader = fleet.leaderOf(shard);
            return leader != null && divergence.odd().containsKey(leader.server());
        }
        return divergence.odd().keySet().stream().noneMatch(server -> state.stateOf(server) == ServerState.DRAINING);
    }

    /** What a server is to do about replicas of its own that differ; nothing where the shard is being changed. */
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
     * One replica of a shard at a time is given up, and only if those that are well are a majority without it: it has no vote
     * until it was made anew, and those that agreed may be silent by now. One that has to stay must not lead meanwhile, as
     * clients are told, and new replicas are given, what the leader has.
     */
    private List<Instruction> remedies(ServerId server, ManagedShard shard, Divergence divergence, DigestAt wrong) {
        List<ServerId> voters = shard.record().voters();
        List<ServerId> others = voters.stream()
                .filter(voter -> !voter.equals(server) && isWell.test(voter, shard))
                .toList();
        if (server.equals(divergence.odd().firstKey()) && 2 * others.size() > voters.size()) {
            return List.of(Instructions.giveUp(shard, wrong));
        }
        HeartbeatCache.Leader leader = fleet.leaderOf(shard);
        boolean isLeading = leader != null && leader.server().equals(server);
        return others.stream()
                .filter(other -> isLeading && !divergence.odd().containsKey(other))
                .limit(1)
                .map(other -> Instructions.handOver(shard, other))
                .toList();
    }

    /** Shards about which nothing is done, as there is no telling which of their replicas is right. */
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

    /** What people have to know: sentences, not all of very many. */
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
                        + divergence.index() + "; it is made anew as soon as the others are a majority without it."
                : "The replicas of shard " + shard + " on " + who + " differ from each other at index "
                        + divergence.index()
                        + " and no majority agrees: nothing is done about it. Keep the data directories, and see"
                        + " ringkv doctor.";
    }

    private String label(ServerId server) {
        var known = state.servers().get(server);
        return known == null ? server.toString() : known.record().label();
    }
}
