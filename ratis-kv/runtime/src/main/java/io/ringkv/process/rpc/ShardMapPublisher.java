package io.ringkv.process.rpc;

import com.google.common.collect.Iterables;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardMapDiff;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.LeaderHint;
import io.ringkv.rpc.ShardMapUpdate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Holds the latest shard map and leader hints of a process, and notifies listeners of changes.
 *
 * <p>Listeners are only told <em>that</em> something changed, and then call {@link #changesSince}, so a slow listener
 * skips intermediate states instead of queueing them. A bounded history of maps allows a small diff as the answer where
 * possible.
 *
 * <p>Thread-safe. Listeners run on the publishing thread, without a lock held.
 */
public final class ShardMapPublisher {

    /** Enough for a watcher that missed some changes in a row; one that missed more gets the whole map. */
    private static final int HISTORY_MAPS = 32;

    private final Object lock = new Object();
    private final Deque<ShardMap> history = new ArrayDeque<>();
    /** The maps that receivers got last. A burst of changes drops them from the history before those ask again. */
    private final Deque<ShardMap> delivered = new ArrayDeque<>();

    /** From a ring epoch to the current map. Every server watches, and each diff takes a pass over all shards. */
    private final Map<Long, ShardMapDiff> diffs = new TreeMap<>();

    private final Map<ShardId, LeaderNews> leaders = new TreeMap<>();

    /** The same hints by version, so that finding the new ones does not take a pass over all shards. */
    private final NavigableMap<Long, LeaderNews> leadersByVersion = new TreeMap<>();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile @Nullable ShardMap current;
    private volatile long leaderVersion;

    /** Creates a publisher without a map. */
    public ShardMapPublisher() {}

    /** The newest map; empty before the first. */
    public Optional<ShardMap> current() {
        return Optional.ofNullable(current);
    }

    /**
     * Publishes a map if its ring epoch is above the current one.
     *
     * @return whether the map was newer
     * @throws IllegalArgumentException if it belongs to another cluster
     */
    public boolean publish(ShardMap map) {
        synchronized (lock) {
            ShardMap known = current;
            if (known != null) {
                if (!known.cluster().equals(map.cluster())) {
                    throw new IllegalArgumentException(
                            "cluster of a shard map: " + map.cluster() + " (expected: " + known.cluster() + ")");
                }
                if (map.ringEpoch() <= known.ringEpoch()) {
                    return false;
                }
            }
            current = map;
            diffs.clear();
            remember(map, history);
            leaders.keySet().removeIf(shard -> map.shard(shard) == null);
            leadersByVersion.values().removeIf(news -> map.shard(news.shard) == null);
        }
        listeners.forEach(Runnable::run);
        return true;
    }

    /**
     * Records the leader of a shard, unless a leader of a higher term is known.
     *
     * @return whether the hint was new
     */
    public boolean leaderHeard(ShardId shard, ServerId leader, long term) {
        synchronized (lock) {
            LeaderNews known = leaders.get(shard);
            if (known != null && (known.term > term || (known.term == term && known.server.equals(leader)))) {
                return false;
            }
            leaderVersion++;
            LeaderNews news = new LeaderNews(shard, leader, term, leaderVersion);
            leaders.put(shard, news);
            leadersByVersion.put(news.version, news);
            if (known != null) {
                leadersByVersion.remove(known.version);
            }
        }
        listeners.forEach(Runnable::run);
        return true;
    }

    /** The last known leader of a shard. */
    public Optional<LeaderNews> leader(ShardId shard) {
        synchronized (lock) {
            return Optional.ofNullable(leaders.get(shard));
        }
    }

    /** From now on runs the listener after each change. */
    public void addListener(Runnable listener) {
        listeners.add(Objects.requireNonNull(listener, "listener"));
    }

    /** Ends {@link #addListener}; it may still be running on another thread. */
    public void removeListener(Runnable listener) {
        listeners.remove(listener);
    }

    /**
     * Returns the changes that bring a receiver up to date.
     *
     * @param knownRingEpoch the receiver's ring epoch, 0 = none
     * @param knownLeaderVersion {@link Changes#leaderVersion} of the last changes that it got, 0 = none
     */
    public Changes changesSince(long knownRingEpoch, long knownLeaderVersion) {
        ShardMapDiff diff;
        ShardMap to;
        long version;
        List<LeaderNews> news = new ArrayList<>();
        synchronized (lock) {
            to = current;
            version = leaderVersion;
            diff = to == null || to.ringEpoch() <= knownRingEpoch ? null : diff(knownRingEpoch, to);
            if (to != null) {
                remember(to, delivered);
            }
            news.addAll(leadersByVersion.tailMap(knownLeaderVersion, false).values());
        }
        news.sort(Comparator.comparing(LeaderNews::shard));
        if (to == null || to.ringEpoch() <= knownRingEpoch) {
            return new Changes(knownRingEpoch, null, null, news, version);
        }
        return new Changes(to.ringEpoch(), diff == null ? to : null, diff, news, version);
    }

    private static void remember(ShardMap map, Deque<ShardMap> recent) {
        if (recent.isEmpty() || recent.getLast().ringEpoch() < map.ringEpoch()) {
            recent.addLast(map);
        }
        if (recent.size() > HISTORY_MAPS) {
            recent.removeFirst();
        }
    }

    /** Under the lock. Null if the history no longer has that ring epoch. */
    private @Nullable ShardMapDiff diff(long fromRingEpoch, ShardMap to) {
        for (ShardMap from : Iterables.concat(delivered, history)) {
            if (from.ringEpoch() == fromRingEpoch) {
                return diffs.computeIfAbsent(fromRingEpoch, first -> ShardMapDiff.diff(from, to));
            }
        }
        return null;
    }

    /**
     * A leader hint.
     *
     * @param shard the shard
     * @param server its leader
     * @param term the Raft term in which it led
     * @param version the sequence number of this hint in this process
     */
    public record LeaderNews(ShardId shard, ServerId server, long term, long version) {}

    /**
     * Changes since an earlier state.
     *
     * @param ringEpoch epoch after the change
     * @param full the whole map; null if it did not change or {@code diff} says how
     * @param diff the difference; null if the map did not change, or too much
     * @param leaders leaders that are news, in the order of shards
     * @param leaderVersion what to ask with next time
     */
    public record Changes(
            long ringEpoch,
            @Nullable ShardMap full,
            @Nullable ShardMapDiff diff,
            List<LeaderNews> leaders,
            long leaderVersion) {

        /** Copies the list. */
        public Changes {
            leaders = List.copyOf(leaders);
        }

        /** Whether there is nothing to tell. */
        public boolean isEmpty() {
            return full == null && diff == null && leaders.isEmpty();
        }

        /** Converts the changes to a message. Without changes, the message serves as a heartbeat. */
        public ShardMapUpdate toMessage() {
            ShardMapUpdate.Builder update = ShardMapUpdate.newBuilder().setRingEpoch(ringEpoch);
            if (full != null) {
                update.setFull(ShardMapMessages.toMessage(full)).setMigrates(true);
            } else if (diff != null) {
                update.setDiff(ShardMapMessages.toMessage(diff));
            }
            for (LeaderNews news : leaders) {
                update.addLeaders(LeaderHint.newBuilder()
                        .setShard(news.shard().value())
                        .setServerId(news.server().value())
                        .setTerm(news.term()));
            }
            return update.build();
        }
    }
}
