package io.ringkv.common.shardmap;

import static com.google.common.base.Preconditions.checkState;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Ring;
import io.ringkv.common.ring.Token;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The ring, replica placement and addresses at one ring epoch: everything needed to route requests. Immutable and
 * thread-safe.
 *
 * <p>A published map covers the ring exactly once ({@link #isComplete}), or has no shards before the initial placement.
 * A copy that was {@linkplain #merge(ShardRecord) merged} with single records may have gaps until the next map arrives.
 */
public final class ShardMap {

    private final ClusterId cluster;
    private final long ringEpoch;
    private final int replicationFactor;
    private final int activeLevel;
    private final List<ShardRecord> shards;
    private final List<ServerRecord> servers;
    private final List<ManagerRecord> managers;

    private final Map<ShardId, ShardRecord> shardsById;
    private final Map<ServerId, ServerRecord> serversById;
    private final Map<ManagerId, ManagerRecord> managersById;
    private final ShardLookup lookup;

    /**
     * A map of the given records, whose order does not matter.
     *
     * @param ringEpoch number of the published map, 0 or more
     * @param replicationFactor how many replicas a shard should have, 0 if not yet decided
     * @param activeLevel the feature level that all shards have reached
     * @throws IllegalArgumentException if a number is negative or an identity occurs twice
     */
    public ShardMap(
            ClusterId cluster,
            long ringEpoch,
            int replicationFactor,
            Collection<ShardRecord> shards,
            Collection<ServerRecord> servers,
            Collection<ManagerRecord> managers,
            int activeLevel) {
        RecordChecks.checkAtLeast("activeLevel", activeLevel, FeatureLevel.LOWEST);
        this.activeLevel = activeLevel;
        this.cluster = Objects.requireNonNull(cluster, "cluster");
        RecordChecks.checkAtLeast("ringEpoch", ringEpoch, 0);
        RecordChecks.checkAtLeast("replicationFactor", replicationFactor, 0);
        this.ringEpoch = ringEpoch;
        this.replicationFactor = replicationFactor;
        this.shards = sorted(
                shards,
                Comparator.comparing((ShardRecord shard) -> shard.range().endInclusive())
                        .thenComparing(ShardRecord::id));
        this.servers = sorted(servers, Comparator.comparing(ServerRecord::id));
        this.managers = sorted(managers, Comparator.comparing(ManagerRecord::id));
        RecordChecks.checkDistinct("shard", this.shards, ShardRecord::id);
        RecordChecks.checkDistinct("server", this.servers, ServerRecord::id);
        RecordChecks.checkDistinct("manager", this.managers, ManagerRecord::id);
        this.shardsById = byId(this.shards, ShardRecord::id);
        this.serversById = byId(this.servers, ServerRecord::id);
        this.managersById = byId(this.managers, ManagerRecord::id);
        this.lookup = new ShardLookup(this.shards);
    }

    private static <T> List<T> sorted(Collection<T> elements, Comparator<T> order) {
        return elements.stream().sorted(order).toList();
    }

    private static <I, T> Map<I, T> byId(List<T> elements, Function<T, I> id) {
        return elements.stream().collect(Collectors.toUnmodifiableMap(id, Function.identity()));
    }

    /** Returns a map without shards, servers or managers. */
    public static ShardMap empty(ClusterId cluster) {
        return new ShardMap(cluster, 0, 0, List.of(), List.of(), List.of(), FeatureLevel.LOWEST);
    }

    /** The cluster it describes. */
    public ClusterId cluster() {
        return cluster;
    }

    /** The epoch of the published map that this map is, or was derived from. */
    public long ringEpoch() {
        return ringEpoch;
    }

    /** How many replicas a shard should have; 0 if not yet decided. */
    public int replicationFactor() {
        return replicationFactor;
    }

    /** The feature level that all shards have reached, and whose features clients may therefore use. */
    public int activeLevel() {
        return activeLevel;
    }

    /** All shards, by the unsigned end of their ranges. */
    public List<ShardRecord> shards() {
        return shards;
    }

    /** All servers, by id; REMOVED ones may be among them. */
    public List<ServerRecord> servers() {
        return servers;
    }

    /** All members of the shard manager, by id. */
    public List<ManagerRecord> managers() {
        return managers;
    }

    /**
     * The shard whose range holds the token, in O(log n).
     *
     * @return null if none does; then a newer map is needed
     */
    public @Nullable ShardRecord shardFor(Token token) {
        return lookup.find(token);
    }

    /** The record of a shard, or null if it is not known. */
    public @Nullable ShardRecord shard(ShardId id) {
        return shardsById.get(id);
    }

    /** The record of a server, or null if it is not known. */
    public @Nullable ServerRecord server(ServerId id) {
        return serversById.get(id);
    }

    /** The record of a manager, or null if it is not known. */
    public @Nullable ManagerRecord manager(ManagerId id) {
        return managersById.get(id);
    }

    /** Whether the server is DOWN or REMOVED in this map. */
    public boolean isLost(ServerId id) {
        ServerRecord server = server(id);
        return server != null && (server.state() == ServerState.DOWN || server.state() == ServerState.REMOVED);
    }

    /**
     * Returns the shard's voters that are DOWN or REMOVED if no majority is left, and otherwise an empty list. Without
     * a majority the shard cannot commit writes or confirm reads. The states come from the manager and may be out of
     * date, so a reply from a leader takes precedence.
     */
    public List<ServerId> lostMajority(ShardRecord shard) {
        int margin = 0;
        // Called for each client operation, so no list is built unless it is needed.
        for (ReplicaRecord replica : shard.replicas()) {
            if (replica.role() == ReplicaRole.VOTER) {
                margin += isLost(replica.server()) ? -1 : 1;
            }
        }
        return margin > 0
                ? List.of()
                : shard.voters().stream().filter(this::isLost).toList();
    }

    /**
     * Returns a sentence that names the servers whose failure cost the shard its majority; empty if it has a majority.
     */
    public String lossOfMajority(ShardRecord shard) {
        List<ServerId> lost = lostMajority(shard);
        return lost.isEmpty()
                ? ""
                : "Shard " + shard.id() + " cannot elect a leader: of its "
                        + shard.voters().size() + " replicas, " + lost.size() + " are on servers that are down ("
                        + lost.stream().map(this::label).collect(Collectors.joining(", ")) + ")";
    }

    private String label(ServerId id) {
        ServerRecord server = server(id);
        return server == null ? id.toString() : server.label();
    }

    /** Whether the ranges of the shards cover the circle exactly once. */
    public boolean isComplete() {
        if (shards.isEmpty()) {
            return false;
        }
        Token previousEnd = shards.get(shards.size() - 1).range().endInclusive();
        for (ShardRecord shard : shards) {
            boolean endsWhereItStarts = shard.range().isFullCircle() && shards.size() > 1;
            if (endsWhereItStarts || !shard.range().startExclusive().equals(previousEnd)) {
                return false;
            }
            previousEnd = shard.range().endInclusive();
        }
        return true;
    }

    /**
     * The ring of this map.
     *
     * @throws IllegalStateException if the map is not {@linkplain #isComplete complete}
     */
    public Ring ring() {
        checkState(isComplete(), "the shards of ring epoch %s do not cover the ring once", ringEpoch);
        TreeMap<Token, ShardId> ends = new TreeMap<>();
        shards.forEach(shard -> ends.put(shard.range().endInclusive(), shard.id()));
        return Ring.of(ends);
    }

    /**
     * Merges one shard record, such as one that a server attached to a rejection. The record is used if it is newer
     * than the known one or its shard is unknown.
     *
     * @return this map if nothing changed
     */
    public ShardMap merge(ShardRecord received) {
        ShardRecord known = shard(received.id());
        ShardRecord merged = known == null ? received : known.merge(received);
        if (merged.equals(known)) {
            return this;
        }
        List<ShardRecord> records = new ArrayList<>(shards);
        records.removeIf(record -> record.id().equals(received.id()));
        records.add(merged);
        return withShards(records);
    }

    /**
     * Merges another map. The sets of shards, servers and managers come from the map with the higher ring epoch (this
     * one if they are equal), and each shard's record from the map in which it is newer. A shard that the newer map
     * lacks is kept if it was split off later.
     *
     * @throws IllegalArgumentException if the other map belongs to another cluster
     */
    public ShardMap merge(ShardMap received) {
        if (!cluster.equals(received.cluster)) {
            throw new IllegalArgumentException("cluster: " + received.cluster + " (expected: " + cluster + ")");
        }
        boolean receivedIsNewer = received.ringEpoch > ringEpoch;
        ShardMap newer = receivedIsNewer ? received : this;
        ShardMap older = receivedIsNewer ? this : received;
        List<ShardRecord> records = new ArrayList<>();
        for (ShardRecord record : newer.shards) {
            ShardRecord other = older.shard(record.id());
            boolean otherIsNewer = other != null && other.compareEpoch(record) > 0;
            records.add(otherIsNewer ? other : record);
        }
        for (ShardRecord other : older.shards) {
            // The child of a split that was learned from a single record.
            ShardRecord former = newer.shard(other.id()) == null
                    ? newer.shardFor(other.range().endInclusive())
                    : null;
            if (former != null && former.rangeEpoch() < other.rangeEpoch()) {
                records.add(other);
            }
        }
        return records.equals(newer.shards) ? newer : newer.withShards(records);
    }

    private ShardMap withShards(List<ShardRecord> records) {
        return new ShardMap(cluster, ringEpoch, replicationFactor, records, servers, managers, activeLevel);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ShardMap map
                && cluster.equals(map.cluster)
                && ringEpoch == map.ringEpoch
                && replicationFactor == map.replicationFactor
                && activeLevel == map.activeLevel
                && shards.equals(map.shards)
                && servers.equals(map.servers)
                && managers.equals(map.managers);
    }

    @Override
    public int hashCode() {
        return Objects.hash(cluster, ringEpoch, replicationFactor, shards, servers, managers, activeLevel);
    }

    @Override
    public String toString() {
        return "ShardMap[cluster=" + cluster + ", ringEpoch=" + ringEpoch + ", replicationFactor=" + replicationFactor
                + ", shards=" + shards + ", servers=" + servers + ", managers=" + managers + ", activeLevel="
                + activeLevel + "]";
    }
}
