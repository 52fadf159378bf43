package io.ringkv.manager.control.health;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.PeerReport;
import io.ringkv.rpc.ReplicaReport;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Collects what servers report about each other's reachability, so that the manager need not rely on its own links
 * alone. A shard's leader reports which followers answer, a follower reports its leader, and each server also probes a
 * few others regardless of shards. Built from the heartbeats of one instant; pure.
 *
 * <p>Only reports from responsive servers count, because the others are out of date.
 *
 * @param unreachable for each server, the peers that report it as unreachable
 * @param reachable for each server, the peers that report it as reachable
 * @param probing the servers whose probes reach a peer
 */
record PeerReports(
        Map<ServerId, Map<ServerId, UnreachableReport>> unreachable,
        Map<ServerId, Map<ServerId, ReachableReport>> reachable,
        Set<ServerId> probing) {
    /**
     * A follower that answered its leader within this time is reachable. They exchange messages every few hundred
     * milliseconds.
     */
    private static final long THERE_MILLIS = 2_000;

    /**
     * A server that sent or answered a probe within this time is reachable. Servers probe each other about once a
     * second.
     */
    private static final long ASKED_MILLIS = 2_500;

    private static final ReachableReport IN_ONE_SHARD = new ReachableReport(1, false);
    private static final String RUNNING = "RUNNING";
    private static final String FOLLOWER = "FOLLOWER";

    /**
     * One server's report that another is unreachable.
     *
     * @param shards in how many shards it does not answer
     * @param silentMillis for how long, at most
     * @param probed it does not answer probes
     * @param reached its own probes reach the reporter, so the fault is in one direction only
     */
    record UnreachableReport(int shards, long silentMillis, boolean probed, boolean reached) {

        UnreachableReport and(UnreachableReport other) {
            return new UnreachableReport(
                    shards + other.shards,
                    Math.max(silentMillis, other.silentMillis),
                    probed || other.probed,
                    reached || other.reached);
        }
    }

    /**
     * One server's report that another is reachable.
     *
     * @param shards in how many shards it answers
     * @param probed it answers probes
     */
    record ReachableReport(int shards, boolean probed) {

        ReachableReport and(ReachableReport other) {
            return new ReachableReport(shards + other.shards, probed || other.probed);
        }
    }

    /**
     * Collects the reports of all responsive servers.
     *
     * @param silentMillis a follower that has not answered for this long counts as unreachable
     */
    static PeerReports ask(
            Collection<ManagedShard> shards,
            HeartbeatCache heartbeats,
            Predicate<ServerId> isHeard,
            long silentMillis) {
        Map<ServerId, Map<ServerId, UnreachableReport>> unreachable = new TreeMap<>();
        Map<ServerId, Map<ServerId, ReachableReport>> reachable = new TreeMap<>();
        for (ManagedShard shard : shards) {
            List<ServerId> voters = shard.record().voters();
            for (ServerId witness : voters) {
                ReplicaReport report = isHeard.test(witness) ? heartbeats.replica(witness, shard) : null;
                HeartbeatRequest latest = heartbeats.latest(witness);
                if (report == null || latest == null || !report.getLifeCycle().equals(RUNNING)) {
                    continue;
                }
                if (report.getLeaderReady()) {
                    for (FollowerReport follower : report.getFollowersList()) {
                        say(witness, follower, voters, silentMillis, unreachable, reachable);
                    }
                } else if (report.getRole().equals(FOLLOWER) && report.getLeaderHint() != 0) {
                    addReachable(witness, new ServerId(report.getLeaderHint()), IN_ONE_SHARD, reachable);
                }
            }
        }
        Set<ServerId> probing = new TreeSet<>();
        for (ServerId witness : heartbeats.servers()) {
            HeartbeatRequest latest = isHeard.test(witness) ? heartbeats.latest(witness) : null;
            if (latest != null) {
                latest.getPeersList().forEach(peer -> saw(witness, peer, silentMillis, unreachable, reachable));
                latest.getPeersList().stream()
                        .filter(PeerReports::isProbing)
                        .forEach(peer -> probing.add(new ServerId(peer.getServerId())));
            }
        }
        return new PeerReports(unreachable, reachable, probing);
    }

    private static boolean isProbing(PeerReport peer) {
        return peer.getServerId() != 0 && peer.hasAskedMillis() && peer.getAskedMillis() < ASKED_MILLIS;
    }

    /** Records what a server learned from sending and receiving probes. */
    private static void saw(
            ServerId witness,
            PeerReport peer,
            long silentMillis,
            Map<ServerId, Map<ServerId, UnreachableReport>> unreachable,
            Map<ServerId, Map<ServerId, ReachableReport>> reachable) {
        if (peer.getServerId() == 0 || peer.getServerId() == witness.value()) {
            return;
        }
        ServerId server = new ServerId(peer.getServerId());
        boolean reaches = isProbing(peer);
        if (peer.hasSilentMillis() && peer.getSilentMillis() >= silentMillis) {
            addUnreachable(
                    witness, server, new UnreachableReport(0, peer.getSilentMillis(), true, reaches), unreachable);
        } else if (reaches && unreachable.getOrDefault(server, Map.of()).containsKey(witness)) {
            addUnreachable(witness, server, new UnreachableReport(0, 0, false, true), unreachable);
        }
        boolean answers = peer.hasSilentMillis() && peer.getSilentMillis() < ASKED_MILLIS;
        if (answers) {
            addReachable(witness, server, new ReachableReport(0, true), reachable);
        }
    }

    private static void addUnreachable(
            ServerId witness,
            ServerId server,
            UnreachableReport unreachableReport,
            Map<ServerId, Map<ServerId, UnreachableReport>> unreachable) {
        unreachable
                .computeIfAbsent(server, first -> new TreeMap<>())
                .merge(witness, unreachableReport, UnreachableReport::and);
    }

    private static void say(
            ServerId witness,
            FollowerReport follower,
            List<ServerId> voters,
            long silentMillis,
            Map<ServerId, Map<ServerId, UnreachableReport>> unreachable,
            Map<ServerId, Map<ServerId, ReachableReport>> reachable) {
        if (follower.getServerId() == 0) {
            return;
        }
        ServerId server = new ServerId(follower.getServerId());
        if (server.equals(witness) || !voters.contains(server)) {
            return;
        }
        if (follower.getSilentMillis() >= silentMillis) {
            addUnreachable(
                    witness, server, new UnreachableReport(1, follower.getSilentMillis(), false, false), unreachable);
        } else if (follower.getSilentMillis() < THERE_MILLIS) {
            addReachable(witness, server, IN_ONE_SHARD, reachable);
        }
    }

    private static void addReachable(
            ServerId witness,
            ServerId server,
            ReachableReport reachableReport,
            Map<ServerId, Map<ServerId, ReachableReport>> reachable) {
        if (!server.equals(witness)) {
            reachable
                    .computeIfAbsent(server, first -> new TreeMap<>())
                    .merge(witness, reachableReport, ReachableReport::and);
        }
    }

    /** The peers that report the server as unreachable. */
    Map<ServerId, UnreachableReport> unreachableReportsOf(ServerId server) {
        return unreachable.getOrDefault(server, Map.of());
    }

    /** The peers that report the server as reachable. */
    Map<ServerId, ReachableReport> reachableReportsOf(ServerId server) {
        return reachable.getOrDefault(server, Map.of());
    }
}
