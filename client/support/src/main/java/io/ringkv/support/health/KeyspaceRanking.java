package io.ringkv.support.health;

import com.google.common.collect.Ordering;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ShardStatus;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Chooses the keyspaces that stand out, so that reports stay small however many there are. */
public final class KeyspaceRanking {
    /** A shard reports all its keyspaces up to this number. */
    public static final int LISTED_MAX = 100;

    public static final Comparator<KeyspaceRecord> BY_SIZE =
            Comparator.comparingLong(each -> each.getDataBytes() + each.getHistoryBytes());
    public static final Comparator<KeyspaceRecord> BY_WRITES =
            Comparator.comparingLong(KeyspaceRecord::getWritesPerMinute);

    /** Greatest is the mirror that was known to equal its source the longest time ago. */
    public static final Comparator<KeyspaceRecord> BY_LAG = Comparator.comparingLong(each -> each.hasMirror()
            ? each.getMirror().getBeat().getLagMillis() - each.getMirror().getBeatWallMillis()
            : Long.MIN_VALUE);

    /**
     * The greatest by each order are reported: the largest, the busiest, the most lagging, the fullest, and those that
     * are not open.
     */
    private static final List<Comparator<KeyspaceRecord>> ORDERS = List.of(
            BY_SIZE,
            BY_WRITES,
            BY_LAG,
            Comparator.comparingDouble(each ->
                    (double) each.getDataBytes() / Math.max(1, each.getLimits().getQuotaBytes())),
            Comparator.comparing(each -> each.getState() != KeyspaceRecord.State.OPEN));

    private KeyspaceRanking() {}

    /** Returns at most so many keyspaces, by name: all, or an equal number of the greatest by each order. */
    public static List<KeyspaceRecord> notable(Collection<KeyspaceRecord> all, int most) {
        Comparator<KeyspaceRecord> byName = Comparator.comparing(KeyspaceRecord::getName);
        Set<KeyspaceRecord> chosen = new TreeSet<>(byName);
        if (all.size() <= most) {
            chosen.addAll(all);
        } else {
            ORDERS.forEach(order -> chosen.addAll(Ordering.from(order.thenComparing(byName.reversed()))
                    .greatestOf(all.iterator(), most / ORDERS.size())));
        }
        return List.copyOf(chosen);
    }

    /** The keyspaces that the leaders have listed, by name. Right after a split, two may have listed the same. */
    public static List<KeyspaceRecord> reported(ClusterStatus status) {
        return notable(
                status.getShardsList().stream()
                        .flatMap(shard -> shard.getKeyspacesList().stream())
                        .toList(),
                Integer.MAX_VALUE);
    }

    /** The number of keyspaces in the shards that have a leader. */
    public static long count(ClusterStatus status) {
        return reported(status).size()
                + status.getShardsList().stream()
                        .mapToLong(ShardStatus::getUnlistedKeyspaces)
                        .sum();
    }
}
