package io.ringkv.client.route;

import io.ringkv.client.SessionToken;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardMapDiff;
import io.ringkv.common.shardmap.ShardRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds the client's shard map and a {@link ShardRoute} per shard. It is updated from published maps, from shard
 * records attached to rejections, and from replies. Of two records of a shard it keeps the newer.
 *
 * <p>Not thread-safe.
 */
public final class ShardRouter {

    private final Map<ShardId, ShardRoute> routes = new HashMap<>();
    /** Revisions of shards that the map does not know yet. */
    private final Map<SessionToken.ShardLife, Long> early = new TreeMap<>();

    private volatile @Nullable ShardMap map;

    /** Creates a router without a map. */
    public ShardRouter() {}

    /** The map; null before the first. */
    public @Nullable ShardMap map() {
        return map;
    }

    /** Ring epoch of the map, 0 before the first. */
    public long ringEpoch() {
        return map == null ? 0 : map.ringEpoch();
    }

    /**
     * Merges a published map.
     *
     * @return whether anything was learned
     * @throws IllegalArgumentException if it belongs to another cluster than the map known
     */
    public boolean learn(ShardMap received) {
        return replace(map == null ? received : map.merge(received));
    }

    /**
     * Applies a diff between published maps.
     *
     * @return whether it could be applied; if not, the whole map is needed
     */
    public boolean learn(ShardMapDiff diff) {
        if (map == null || !diff.appliesTo(map)) {
            return false;
        }
        replace(diff.apply(map));
        return true;
    }

    /**
     * Merges the record of one shard.
     *
     * @return whether anything was learned
     */
    public boolean learn(ShardRecord received) {
        return map != null && replace(map.merge(received));
    }

    @SuppressWarnings("ReferenceEquality") // A merge that changes nothing returns the same instance.
    private boolean replace(ShardMap newer) {
        if (newer == map) {
            return false;
        }
        map = newer;
        routes.keySet().removeIf(shard -> newer.shard(shard) == null);
        for (ShardRecord record : newer.shards()) {
            ShardRoute route = routes.get(record.id());
            if (route == null) {
                routes.put(record.id(), new ShardRoute(record));
            } else {
                route.update(record);
            }
        }
        if (!early.isEmpty()) {
            Map<SessionToken.ShardLife, Long> waiting = Map.copyOf(early);
            early.clear();
            joinRevisions(waiting);
        }
        return true;
    }

    /** The publisher of the shard map says who leads a shard. */
    public void leaderPublished(ShardId shard, ServerId server, long term) {
        ShardRoute route = routes.get(shard);
        if (route != null) {
            route.leaderPublished(server, term);
        }
    }

    /** Revisions written or seen, of the latest incarnations. */
    public Map<SessionToken.ShardLife, Long> revisionsSeen() {
        Map<SessionToken.ShardLife, Long> revisions = new TreeMap<>(early);
        for (ShardRoute route : routes.values()) {
            if (route.revisionSeen() > 0) {
                revisions.put(new SessionToken.ShardLife(route.id(), route.incarnationSeen()), route.revisionSeen());
            }
        }
        return revisions;
    }

    /** Merges the revisions of a session token. Those of earlier incarnations are ignored. */
    public void joinRevisions(Map<SessionToken.ShardLife, Long> revisions) {
        revisions.forEach((life, revision) -> {
            ShardRoute route = routes.get(life.shard());
            if (route == null) {
                early.merge(life, revision, Math::max);
            } else {
                route.seen(life.incarnation(), revision);
            }
        });
    }

    /** Returns the route to the shard that owns the token; null if it is unknown. */
    public @Nullable ShardRoute route(Token token) {
        ShardRecord record = map == null ? null : map.shardFor(token);
        return record == null ? null : routes.get(record.id());
    }

    /**
     * Returns the route of the first token that belongs to a different shard than the given route; null if there is
     * none.
     */
    public @Nullable ShardRoute otherRoute(ShardRoute route, List<Token> tokens) {
        for (Token token : tokens) {
            ShardRoute other = route(token);
            if (other != null && !other.id().equals(route.id())) {
                return other;
            }
        }
        return null;
    }

    /**
     * Returns the shard's voters that are DOWN or REMOVED in the map, if no majority is left; otherwise an empty list.
     */
    public List<ServerId> lostMajority(ShardRoute route) {
        return map == null ? List.of() : map.lostMajority(route.record());
    }

    /** Returns the route to a shard; null if it is unknown. */
    public @Nullable ShardRoute route(ShardId shard) {
        return routes.get(shard);
    }
}
