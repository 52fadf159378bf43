package io.ringkv.manager.control.split;

import io.ringkv.common.id.ShardId;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ShardLoad;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the shards that stay much busier than the others, from the request counters of their leaders. Soft state of one
 * leader term. Confined to the control thread.
 */
final class BusyShards {
    static final long WINDOW_MILLIS = 10_000;
    static final int WINDOWS = 6;

    /** Fewer than a split waits for, so that leaders move first. */
    private static final int LASTING_WINDOWS = 3;

    private static final long REQUESTS_PER_SECOND_MIN = 1_000;
    private static final int TIMES_THE_AVERAGE = 3;
    private static final int HOT_PERCENT = 50;

    /** A shard's load in the last window, and for how many windows in a row it has been busy. */
    record Load(long term, long rangeEpoch, ShardLoad sample, long perSecond, int busyWindows) {
        /** Whether most requests have one token, which no split can divide. */
        boolean isHot() {
            return sample.getHotPercent() >= HOT_PERCENT;
        }
    }

    private Map<ShardId, Load> loads = Map.of();

    /** The rates of the last windows, the latest first. */
    private final Deque<Map<ShardId, Load>> recent = new ArrayDeque<>();

    private long windowBeganMillis;

    void tick(ClusterState state, HeartbeatCache heartbeats, long nowMillis) {
        long millis = nowMillis - windowBeganMillis;
        if (millis < WINDOW_MILLIS) {
            return;
        }
        windowBeganMillis = nowMillis;
        Map<ShardId, Load> measured = new TreeMap<>();
        state.shards().forEach((id, shard) -> {
            HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
            if (leader != null) {
                measured.put(id, measure(leader.report(), loads.get(id), millis));
            }
        });
        long total = measured.values().stream().mapToLong(Load::perSecond).sum();
        int others = measured.size() - 1;
        measured.replaceAll((id, load) -> {
            boolean isBusy = load.perSecond() >= REQUESTS_PER_SECOND_MIN
                    && load.perSecond() * others >= TIMES_THE_AVERAGE * (total - load.perSecond());
            return new Load(
                    load.term(),
                    load.rangeEpoch(),
                    load.sample(),
                    load.perSecond(),
                    isBusy ? load.busyWindows() + 1 : 0);
        });
        loads = measured;
        recent.addFirst(measured);
        if (recent.size() > LASTING_WINDOWS) {
            recent.removeLast();
        }
    }

    /** The rate that a shard has had in each of the last windows. */
    long lastingRateOf(ShardId shard) {
        return recent.stream()
                .map(window -> window.get(shard))
                .mapToLong(load -> load == null ? 0 : load.perSecond())
                .min()
                .orElse(0);
    }

    /**
     * Another leader has another counter, so the last rate stands in for one window. A split starts the count again.
     */
    private static Load measure(ReplicaReport leader, @Nullable Load before, long millis) {
        if (before == null || before.rangeEpoch() != leader.getRangeEpoch()) {
            return new Load(leader.getTerm(), leader.getRangeEpoch(), leader.getLoad(), 0, 0);
        }
        long perSecond = before.term() != leader.getTerm()
                ? before.perSecond()
                : Math.max(0, leader.getLoad().getRequests() - before.sample().getRequests()) * 1_000 / millis;
        return new Load(leader.getTerm(), leader.getRangeEpoch(), leader.getLoad(), perSecond, before.busyWindows());
    }

    /** The load of a shard that has been busy for long; null for any other. */
    @Nullable
    Load of(ManagedShard shard) {
        Load load = loads.get(shard.record().id());
        return load != null
                        && load.busyWindows() >= WINDOWS
                        && load.rangeEpoch() == shard.record().rangeEpoch()
                        && load.sample().getHotPercent() > 0
                ? load
                : null;
    }
}
