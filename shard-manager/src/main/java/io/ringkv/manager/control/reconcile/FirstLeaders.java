package io.ringkv.manager.control.reconcile;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.control.ControlSettings;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.state.ManagedShard;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Moves the leadership of newly placed shards to the servers that the initial placement chose, once.
 *
 * <p>All voters of a group have equal priority, so any of them may win the first election. The leader is asked to
 * transfer leadership a bounded number of times. A shard counts as settled when the chosen server leads, the attempts
 * are used up, or the timeout expires. Soft state of one leader term; confined to the control thread.
 */
public final class FirstLeaders {

    private final ControlSettings settings;
    private final Map<ShardId, Progress> progress = new TreeMap<>();

    public FirstLeaders(ControlSettings settings) {
        this.settings = settings;
    }

    /** Those of the unsettled shards that need no more moving. */
    public List<ShardId> settled(List<ManagedShard> unsettled, HeartbeatCache heartbeats, long nowMillis) {
        List<ShardId> settled = new ArrayList<>();
        for (ManagedShard shard : unsettled) {
            ShardId id = shard.record().id();
            HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
            if (leader != null) {
                Progress of = progress.computeIfAbsent(id, absent -> new Progress(nowMillis));
                if (leader.server().equals(shard.firstLeader()) || isGivenUp(of, nowMillis)) {
                    settled.add(id);
                }
            }
        }
        return settled;
    }

    private boolean isGivenUp(Progress of, long nowMillis) {
        boolean triesUsedUp =
                of.tries >= settings.leaderTries() && nowMillis - of.lastTry >= settings.leaderTryMillis();
        return triesUsedUp || nowMillis - of.ledSince >= settings.leaderTimeoutMillis();
    }

    /**
     * Shards led by this server that it should hand over now; each counts as a try.
     *
     * @param shards shards of which the server has a replica
     * @param isHeard whether a server sends heartbeats
     */
    public List<ManagedShard> toTransfer(
            ServerId server,
            List<ManagedShard> shards,
            HeartbeatCache heartbeats,
            Predicate<ServerId> isHeard,
            long nowMillis) {
        List<ManagedShard> due = new ArrayList<>();
        for (ManagedShard shard : shards) {
            if (shard.settled() || shard.firstLeader().equals(server)) {
                continue;
            }
            HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
            if (leader != null
                    && leader.server().equals(server)
                    && isHeard.test(shard.firstLeader())
                    && HeartbeatCache.isHealthy(heartbeats.replica(shard.firstLeader(), shard))
                    && isTimeForATry(shard.record().id(), nowMillis)) {
                due.add(shard);
            }
        }
        return due;
    }

    private boolean isTimeForATry(ShardId shard, long nowMillis) {
        Progress of = progress.computeIfAbsent(shard, absent -> new Progress(nowMillis));
        if (of.tries >= settings.leaderTries()
                || (of.tries > 0 && nowMillis - of.lastTry < settings.leaderTryMillis())) {
            return false;
        }
        of.tries++;
        of.lastTry = nowMillis;
        return true;
    }

    /** How far one shard has come. */
    private static final class Progress {

        private final long ledSince;
        private int tries;
        private long lastTry;

        Progress(long ledSince) {
            this.ledSince = ledSince;
        }
    }
}
