package io.ringkv.manager.control.health;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.operation.FollowerObservation;
import io.ringkv.manager.operation.LeaderObservation;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.ReplicaObservation;
import io.ringkv.manager.operation.ReportedLedgerState;
import io.ringkv.manager.operation.ShardObservation;
import io.ringkv.manager.operation.VoterConfiguration;
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Builds from heartbeats the {@link ShardObservation} that drives an operation. Confined to the control thread. */
public final class ShardObserver {
    private static final Set<String> OPEN = Set.of("STARTING", "RUNNING");

    /** The time that a first voter of a split's child has for its copy, plus 1 s for each 4 MiB. */
    private static final long COPY_MILLIS = 30_000;

    private static final long COPY_BYTES_PER_MILLI = 4 << 10;

    private final HeartbeatCache heartbeats;
    private final Predicate<ServerId> isHeard;
    private final BiPredicate<ServerId, ManagedShard> isFitToLead;

    /**
     * @param isHeard whether a server sends heartbeats
     * @param isFitToLead whether a voter could serve at once if it led
     */
    public ShardObserver(
            HeartbeatCache heartbeats, Predicate<ServerId> isHeard, BiPredicate<ServerId, ManagedShard> isFitToLead) {
        this.heartbeats = heartbeats;
        this.isHeard = isHeard;
        this.isFitToLead = isFitToLead;
    }

    /** What is seen of a shard for an operation on it. */
    public ShardObservation of(ClusterState state, ManagedShard shard, OperationOrder order, ReplicaFaults faults) {
        Set<ServerId> servers = serversConcerned(shard, order);
        SortedMap<ServerId, ReplicaObservation> replicas = new TreeMap<>();
        servers.forEach(server -> replicas.put(server, replica(state, shard, server)));
        return new ShardObservation(leader(shard, servers), replicas, faults.isContested(), faults.handicaps());
    }

    /**
     * Servers whose reports tell how an operation goes, and which it may instruct: the voters, the source, and the
     * target, which may lead as soon as it votes, and that is before the manager has logged that it does.
     */
    public static SortedSet<ServerId> serversConcerned(ManagedShard shard, OperationOrder order) {
        SortedSet<ServerId> servers = new TreeSet<>(shard.record().voters());
        if (order.source() != null) {
            servers.add(order.source());
        }
        if (order.target() != null) {
            servers.add(order.target());
        }
        return servers;
    }

    /** The ready leader of the highest term among the shard's voters; null if there is none. */
    public @Nullable LeaderObservation leader(ManagedShard shard) {
        return leader(shard, new TreeSet<>(shard.record().voters()));
    }

    /** The same among other servers. */
    public @Nullable LeaderObservation leader(ManagedShard shard, Set<ServerId> servers) {
        ServerId leader = null;
        ReplicaReport newest = null;
        for (ServerId server : servers) {
            ReplicaReport report = heartbeats.replica(server, shard);
            if (report != null
                    && leads(report)
                    && isHeard.test(server)
                    && (newest == null || report.getTerm() > newest.getTerm())) {
                leader = server;
                newest = report;
            }
        }
        return leader == null || newest == null ? null : leader(leader, newest, shard);
    }

    /** Whether a voter has applied a split that the shard map lacks. */
    public boolean isSplitUnpublished(ManagedShard shard) {
        return shard.record().voters().stream()
                .map(voter -> heartbeats.replica(voter, shard))
                .anyMatch(report -> report != null
                        && report.getRangeEpoch() > shard.record().rangeEpoch());
    }

    /** Whether its log is open: it takes part, or is being caught up. */
    public static boolean isOpen(ReplicaReport report) {
        return OPEN.contains(report.getLifeCycle());
    }

    /** Whether a server has not created its replica, or has only begun to. */
    public static boolean isUncreated(@Nullable ReplicaReport report) {
        return report == null
                || (report.getLedgerState() == LedgerState.LEDGER_STATE_PREPARED
                        && report.getLifeCycle().equals("ABSENT"));
    }

    /**
     * Whether a live first voter of a split's child has failed to create its replica, although the others have long had
     * a leader. It is then rebuilt like a voter that has lost its files.
     */
    public boolean lacksCopy(ServerId voter, ManagedShard shard) {
        if (shard.record().rangeEpoch() == ManagedShard.FIRST_EPOCH
                || !shard.record().voters().contains(voter)
                || !isHeard.test(voter)
                || heartbeats.latest(voter) == null
                || !isUncreated(heartbeats.replica(voter, shard))) {
            return false;
        }
        LeaderObservation leader = leader(shard);
        FollowerObservation follower =
                leader == null ? null : leader.followers().get(voter);
        return leader != null
                && follower != null
                && follower.silentMillis() >= COPY_MILLIS + leader.dataBytes() / COPY_BYTES_PER_MILLI;
    }

    private static boolean leads(ReplicaReport report) {
        return report.getLeaderReady()
                && report.getVotersCount() > 0
                && report.getFailure().isEmpty();
    }

    private LeaderObservation leader(ServerId server, ReplicaReport report, ManagedShard shard) {
        SortedMap<ServerId, FollowerObservation> followers = new TreeMap<>();
        for (FollowerReport follower : report.getFollowersList()) {
            ServerId id = IdMessages.serverId(follower.getServerId());
            long has = isEmpty(id, shard) ? 0 : follower.getMatchIndex();
            followers.put(
                    id,
                    new FollowerObservation(follower.getSilentMillis(), Math.max(0, report.getCommitIndex() - has)));
        }
        return new LeaderObservation(
                server,
                report.getTerm(),
                configuration(report),
                report.getConfigurationCommitted() && !report.getConfigurationTransitional(),
                report.getReplicaEpoch(),
                report.getFenceOperation(),
                IdMessages.optionalServerId(report.getStagedServer()),
                followers,
                report.getInstructionFailure(),
                report.getDataBytes());
    }

    /** Whether the follower has a log but no state yet: Raft counts a snapshot as received before it is loaded. */
    private boolean isEmpty(ServerId follower, ManagedShard shard) {
        ReplicaReport report = heartbeats.replica(follower, shard);
        return report != null && isOpen(report) && report.getAppliedIndex() == 0;
    }

    private static VoterConfiguration configuration(ReplicaReport report) {
        return new VoterConfiguration(
                report.getVotersList().stream().map(IdMessages::serverId).toList(),
                report.getConfigurationTerm(),
                report.getConfigurationIndex());
    }

    private ReplicaObservation replica(ClusterState state, ManagedShard shard, ServerId server) {
        RegisteredServer known = state.servers().get(server);
        ServerState logged = state.stateOf(server);
        ReplicaReport report = heartbeats.replica(server, shard);
        return new ReplicaObservation(
                known == null ? server.toString() : known.record().label(),
                isHeard.test(server) && heartbeats.latest(server) != null,
                logged == null || logged == ServerState.DOWN || logged == ServerState.REMOVED,
                lacksCopy(server, shard)
                        ? ReportedLedgerState.LOST
                        : report == null ? ReportedLedgerState.NOTHING : ledgerState(report.getLedgerState()),
                report == null ? 0 : report.getLedgerReplicaEpoch(),
                report == null ? 0 : report.getCopiedEpoch(),
                report == null ? "" : report.getCopyFailure(),
                report != null && isOpen(report),
                isFitToLead.test(server, shard),
                report == null ? "" : report.getFailure());
    }

    private static ReportedLedgerState ledgerState(LedgerState state) {
        return switch (state) {
            case LEDGER_STATE_PREPARED -> ReportedLedgerState.PREPARED;
            case LEDGER_STATE_MEMBER -> ReportedLedgerState.MEMBER;
            case LEDGER_STATE_REMOVED -> ReportedLedgerState.REMOVED;
            case LEDGER_STATE_LOST -> ReportedLedgerState.LOST;
            case LEDGER_STATE_UNSPECIFIED, UNRECOGNIZED -> ReportedLedgerState.NOTHING;
        };
    }
}
