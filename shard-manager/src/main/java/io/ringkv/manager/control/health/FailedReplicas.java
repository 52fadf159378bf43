package io.ringkv.manager.control.health;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Detects replicas that have been failing for a long time on live servers, for example because a disk stays full. A
 * server that sends heartbeats is never declared DOWN, so without this check the shard would permanently be one replica
 * short.
 *
 * <p>Each kind of failure has its own timeout. A closed replica is as useless as a dead one, but its server tries to
 * reopen it, up to 80 s after the last attempt. A replica whose state machine has failed still votes and keeps the log,
 * and replacing it costs the shard that vote during the copy. A replica that does not answer its leader, for example
 * behind a firewall that passes only heartbeats to the manager, may become reachable at any time.
 *
 * <p>A replica that fails repeatedly counts as continuously failed unless it was healthy for a whole timeout.
 *
 * <p>Soft state of one leader term. Confined to the control thread.
 */
public final class FailedReplicas {

    private record Replica(GroupId group, ServerId server) {}

    private record FailurePeriod(long beganMillis, long seenMillis, long timeoutMillis) {}

    private static final String RUNNING = "RUNNING";
    private static final long VOTING_MILLIS = 600_000;
    private static final long TRIES_MILLIS = 90_000;

    /** While a replica makes the end of a snapshot durable it answers nothing, for up to 40 s. */
    private static final long SILENT_MILLIS = 60_000;

    private final HeartbeatCache heartbeats;
    private final Predicate<ServerId> isHeard;
    private final long closedMillis;
    private Map<Replica, FailurePeriod> periods = Map.of();
    private long nowMillis;

    /**
     * @param isHeard whether a server sends heartbeats
     * @param downMillis how long a server may be silent
     */
    public FailedReplicas(HeartbeatCache heartbeats, Predicate<ServerId> isHeard, long downMillis) {
        this.heartbeats = heartbeats;
        this.isHeard = isHeard;
        this.closedMillis = TRIES_MILLIS + downMillis;
    }

    /** Advances time. */
    public void tick(Collection<ManagedShard> shards, long newNowMillis) {
        nowMillis = newNowMillis;
        Map<Replica, FailurePeriod> going = new HashMap<>();
        for (ManagedShard shard : shards) {
            Set<ServerId> cutOff = cutOff(shard);
            for (ServerId voter : shard.record().voters()) {
                Replica replica = new Replica(shard.record().group(), voter);
                FailurePeriod before = periods.get(replica);
                ReplicaReport failing = failing(voter, shard);
                if (failing != null || cutOff.contains(voter)) {
                    boolean isClosed =
                            failing != null && !failing.getLifeCycle().equals(RUNNING);
                    going.put(
                            replica,
                            new FailurePeriod(
                                    before == null ? nowMillis : before.beganMillis,
                                    nowMillis,
                                    isClosed ? closedMillis : VOTING_MILLIS));
                } else if (before != null && nowMillis - before.seenMillis < before.timeoutMillis) {
                    going.put(replica, before);
                }
            }
        }
        periods = going;
    }

    /**
     * The report of a replica that is failing now, otherwise null. Replicas that have lost their files are handled by
     * another rule.
     */
    private @Nullable ReplicaReport failing(ServerId voter, ManagedShard shard) {
        ReplicaReport report = heartbeats.replica(voter, shard);
        boolean isFailing = report != null
                && !report.getFailure().isEmpty()
                && report.getLedgerState() != LedgerState.LEDGER_STATE_LOST
                && isHeard.test(voter);
        return isFailing ? report : null;
    }

    /** Servers that send heartbeats to this manager but do not answer the shard's leader. */
    private Set<ServerId> cutOff(ManagedShard shard) {
        HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
        if (leader == null || !isHeard.test(leader.server())) {
            return Set.of();
        }
        return leader.report().getFollowersList().stream()
                .filter(follower -> follower.getSilentMillis() >= SILENT_MILLIS)
                .map(follower -> IdMessages.serverId(follower.getServerId()))
                .filter(isHeard)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Voters of the shard whose replicas have been failing for a long time and still are. */
    public Set<ServerId> of(ManagedShard shard) {
        return shard.record().voters().stream()
                .filter(voter -> isLong(periods.get(new Replica(shard.record().group(), voter))))
                .collect(Collectors.toUnmodifiableSet());
    }

    private boolean isLong(@Nullable FailurePeriod period) {
        return period != null
                && period.seenMillis == nowMillis
                && nowMillis - period.beganMillis >= period.timeoutMillis;
    }
}
