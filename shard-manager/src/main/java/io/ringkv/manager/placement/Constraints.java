package io.ringkv.manager.placement;

import io.ringkv.common.shardmap.ServerState;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks the hard constraints on every replica that the planner places: the server holds no other replica of the shard;
 * it is ACTIVE, responsive and not in maintenance; its zone does not hold its share of the shard yet; and it has enough
 * memory and free disk space.
 *
 * <p>Reads a layout while it changes. Used by one thread.
 */
public final class Constraints {

    private static final int PERCENT = 100;

    /**
     * What a replica takes of a disk: its tables with their garbage. Its snapshot links them if there is no room for a
     * copy. With a higher factor, a node that has lost its data could be refused the large shard that it held before.
     */
    private static final int TIMES_DATA = 2;

    private final Layout layout;
    private final boolean heedsZones;
    private final boolean heedsFailures;

    public Constraints(Layout layout) {
        this(layout, true, true);
    }

    private Constraints(Layout layout, boolean heedsZones, boolean heedsFailures) {
        this.layout = layout;
        this.heedsZones = heedsZones;
        this.heedsFailures = heedsFailures;
    }

    /**
     * The same for a replica that is missing, where no zone that lacks one can take it: two in a zone are better than
     * none.
     */
    public Constraints withoutZones() {
        return new Constraints(layout, false, heedsFailures);
    }

    /** The same for a replica that is missing, where only servers are left to which copies have failed. */
    public Constraints withAvoided() {
        return new Constraints(layout, heedsZones, false);
    }

    /**
     * What stands against a replica there, or null if nothing does.
     *
     * @param source server whose replica it would take the place of, or {@link Layout#NONE}
     */
    public @Nullable Obstacle obstacle(int shard, int source, int target) {
        Obstacle ofServer = obstacleOfServer(target);
        if (ofServer != null) {
            return ofServer;
        }
        if (layout.holds(target, shard)) {
            return Obstacle.HOLDS_REPLICA;
        }
        if (!hasRoomInZone(shard, source, layout.zoneOf(target))) {
            return Obstacle.ZONE_FULL;
        }
        if (!hasFreeMemory(target)) {
            return Obstacle.MEMORY_FULL;
        }
        return hasFreeDisk(shard, target) ? null : Obstacle.DISK_FULL;
    }

    private @Nullable Obstacle obstacleOfServer(int target) {
        ServerView server = layout.server(target);
        return switch (layout.eligibility(target)) {
            case SERVING -> null;
            case DEAD -> Obstacle.GONE;
            case LEAVING -> Obstacle.LEAVING;
            case UNAVAILABLE -> {
                if (server.isInMaintenance()) {
                    yield Obstacle.IN_MAINTENANCE;
                }
                if (!server.isHeard()) {
                    yield Obstacle.SILENT;
                }
                if (!server.isAvoided() || server.state() != ServerState.ACTIVE) {
                    yield Obstacle.NOT_TAKEN_IN;
                }
                yield heedsFailures ? Obstacle.AVOIDED : null;
            }
        };
    }

    /** Whether one more replica of the shard fits in the zone once the source replica is removed. */
    public boolean hasRoomInZone(int shard, int source, int zone) {
        return !heedsZones || layout.stayingInZone(shard, zone, source) < layout.zoneLimit(zone);
    }

    /**
     * Whether the server's memory budget allows another replica once the running operations have finished. Until
     * replicas that are leaving it are deleted, the server may still refuse; the instruction is then repeated.
     */
    public boolean hasFreeMemory(int target) {
        return layout.replicas(target) < layout.server(target).replicasMax();
    }

    /** Whether the shard's data fits on the server's disk, beside all that is on its way and what has to stay free. */
    public boolean hasFreeDisk(int shard, int target) {
        ServerView server = layout.server(target);
        if (server.diskTotalBytes() == 0) {
            return true;
        }
        long comingBytes = layout.incomingBytes(target) + layout.shard(shard).dataBytes();
        return server.diskFreeBytes() - TIMES_DATA * comingBytes >= reserveBytes(server);
    }

    /** How much of a server's disk is to stay free. */
    public long reserveBytes(ServerView server) {
        return server.diskTotalBytes() / PERCENT * layout.view().tolerances().diskReservePercent();
    }

    /**
     * Why no server can be given a replica of the shard: how many servers have which obstacle. Servers that are gone
     * are not spoken of.
     */
    public String whyNoTarget(int shard, int source) {
        Map<Obstacle, Integer> counts = new EnumMap<>(Obstacle.class);
        for (int server = 0; server < layout.servers(); server++) {
            Obstacle obstacle = obstacle(shard, source, server);
            if (obstacle != null && obstacle != Obstacle.GONE) {
                counts.merge(obstacle, 1, Integer::sum);
            }
        }
        List<String> parts = new ArrayList<>();
        counts.forEach((obstacle, count) -> parts.add(count + " " + obstacle.text()));
        return parts.isEmpty() ? "there is no other server" : String.join(", ", parts);
    }
}
