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
 * Which replicas have failed for long although their servers live, such as those on a disk that stays full. Nobody takes a server
 * that is heard for dead, so the shard would have a replica less for ever.
 *
 * <p>There is a patience for each kind. A replica that is closed is as good as dead, but its server tries to open it again, up to 80 s
 * after the last attempt. One whose state has failed still votes and keeps the log; to replace it costs the shard that vote for the
 * time of the copy. One that gives its leader no answer, as behind a firewall that lets only heartbeats to the manager pass, may be
 * reached again at any time.
 *
 * <p>One that fails again and again counts as failed all the time, unless it was well for as long as the patience.
 *
 * <p>Soft state of one leadership. Belongs to the control thread.
 */
public final class FailedReplicas {

    private record Replica(GroupId group, ServerId server) {}

    private record Spell(long beganMillis, long seenMillis, long patienceMillis) {}

    private static final String RUNNING = "RUNNING";
    private static final long VOTING_MILLIS = 600_000;
    private static final long TRIES_MILLIS = 90_000;

    /** While a replica makes the end of a snapshot durable it answers nothing, for up to 40 s. */
    private static final long SILENT_MILLIS = 60_000;

    private final HeartbeatCache fleet;
    private final Predicate<ServerId> isHeard;
    private final long closedMillis;
    private Map<Replica, Spell> spells = Map.of();
    private long nowMillis;

    /**
     * @param isHeard whether a server is heard
     * @param downMillis how long a server may be silent
     */
    public FailedReplicas(HeartbeatCache fleet, Predicate<ServerId> isHeard, long downMillis) {
        this.fleet = fleet;
        this.isHeard = isHeard;
        this.closedMillis = TRIES_MILLIS + downMillis;
    }

    /** Time went on. */
    public void tick(Collection<ManagedShard> shards, long newNowMillis) {
        nowMillis = newNowMillis;
        Map<Replica, Spell> going = new HashMap<>();
        for (ManagedShard shard : shards) {
            Set<ServerId> cutOff = cutOff(shard);
            for (ServerId voter : shard.record().voters()) {
                Replica replica = new Replica(shard.record().group(), voter);
                Spell before = spells.get(replica);
                ReplicaReport failing = failing(voter, shard);
                if (failing != null || cutOff.contains(voter)) {
                    boolean isClosed =
                            failing != null && !failing.getLifeCycle().equals(RUNNING);
                    going.put(
                            replica,
                            new Spell(
                                    before == null ? nowMillis : before.beganMillis,
                                    nowMillis,
                                    isClosed ? closedMillis : VOTING_MILLIS));
                } else if (before != null && nowMillis - before.seenMillis < before.patienceMillis) {
                    going.put(replica, before);
                }
            }
        }
        spells = going;
    }

    /** What a replica says that has failed now, else null. One that has lost its files has a remedy of its own. */
    private @Nullable ReplicaReport failing(ServerId voter, ManagedShard shard) {
        ReplicaReport report = fleet.replica(voter, shard);
        boolean isFailing = report != null
                && !report.getFailure().isEmpty()
                && report.getLedgerState() != LedgerState.LEDGER_STATE_LOST
                && isHeard.test(voter);
        return isFailing ? report : null;
    }

    /** Servers that are heard here, but not by the leader of the shard. */
    private Set<ServerId> cutOff(ManagedShard shard) {
        HeartbeatCache.Leader leader = fleet.leaderOf(shard);
        if (leader == null || !isHeard.test(leader.server())) {
            return Set.of();
        }
        return leader.report().getFollowersList().stream()
                .filter(follower -> follower.getSilentMillis() >= SILENT_MILLIS)
                .map(follower -> IdMessages.serverId(follower.getServerId()))
                .filter(isHeard)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Voters of the shard whose replicas have failed for long, and have now. */
    public Set<ServerId> of(ManagedShard shard) {
        return shard.record().voters().stream()
                .filter(voter -> isLong(spells.get(new Replica(shard.record().group(), voter))))
                .collect(Collectors.toUnmodifiableSet());
    }

    private boolean isLong(@Nullable Spell spell) {
        return spell != null && spell.seenMillis == nowMillis && nowMillis - spell.beganMillis >= spell.patienceMillis;
    }
}
