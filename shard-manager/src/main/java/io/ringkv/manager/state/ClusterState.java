package io.ringkv.manager.state;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.ImmutableSortedMap;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.Feature;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.operation.CommittedShardState;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.Operations;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.proto.ManagerEvent;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of the shard manager. Immutable; changed only by {@link ClusterMachine}.
 *
 * @param level the cluster's feature level, which all servers and managers support; only {@code RaiseLevel} changes it
 * @param bootstrapRecord how the cluster was created, null before it exists
 * @param ringEpoch number of the published shard map; grows by one with each entry that changes what is published
 * @param shards all shards, empty before the initial placement
 * @param servers all servers ever registered
 * @param replicationFactor voters each shard is to have; 0 before the cluster exists
 * @param operations the running and recent operations
 * @param managers the present members of the manager group, and the standbys
 * @param history the latest events
 * @param access users and roles
 */
public record ClusterState(
        int level,
        @Nullable BootstrapRecord bootstrapRecord,
        long ringEpoch,
        SortedMap<ShardId, ManagedShard> shards,
        SortedMap<ServerId, RegisteredServer> servers,
        int replicationFactor,
        Operations operations,
        ManagerRoster managers,
        History history,
        Policy access) {

    /** The highest feature level that this release can apply. */
    public static final int HIGHEST_LEVEL = FeatureLevel.HIGHEST;

    private static final int FEW_SERVERS = 64;

    /** State of a log without entries. Its level is the lowest, so that replaying an old log does not raise it. */
    public static final ClusterState EMPTY = new ClusterState(
            FeatureLevel.LOWEST,
            null,
            0,
            new TreeMap<>(),
            new TreeMap<>(),
            0,
            Operations.NONE,
            ManagerRoster.NONE,
            History.EMPTY,
            Policy.NONE);

    /** @throws IllegalArgumentException if the level is not known to this version or a number is negative */
    public ClusterState {
        if (level < 1 || level > HIGHEST_LEVEL || ringEpoch < 0 || replicationFactor < 0) {
            throw new IllegalArgumentException("cluster state: level " + level + ", ring epoch " + ringEpoch
                    + ", replication factor " + replicationFactor + " (expected: level 1 to " + HIGHEST_LEVEL
                    + ", the others 0 or more)");
        }
        // These copy nothing if an event has left the map as it was.
        shards = ImmutableSortedMap.copyOfSorted(shards);
        servers = ImmutableSortedMap.copyOfSorted(servers);
        Objects.requireNonNull(operations, "operations");
        Objects.requireNonNull(managers, "managers");
        Objects.requireNonNull(history, "history");
    }

    /** Whether the cluster has been created. */
    public boolean exists() {
        return bootstrapRecord != null;
    }

    /**
     * Whether a manager passes over all servers and shards only once per tick. The number of events and heartbeats
     * grows with the cluster, so a pass for each would be quadratic. A small cluster takes that pass, because it then
     * starts and repairs sooner.
     */
    public boolean isLarge() {
        return servers.values().stream()
                .filter(server -> server.record().state() != ServerState.REMOVED)
                .skip(FEW_SERVERS)
                .findAny()
                .isPresent();
    }

    /** Whether the initial placement has been made. */
    public boolean isPlaced() {
        return !shards.isEmpty();
    }

    /**
     * The record with which the cluster was created.
     *
     * @throws IllegalStateException before the cluster exists
     */
    public BootstrapRecord requireBootstrapRecord() {
        checkState(bootstrapRecord != null, "the cluster does not exist yet");
        return bootstrapRecord;
    }

    /**
     * What is published of this state.
     *
     * @throws IllegalStateException before the cluster exists
     */
    public ShardMap shardMap() {
        BootstrapRecord initial = requireBootstrapRecord();
        return new ShardMap(
                initial.cluster(),
                ringEpoch,
                replicationFactor,
                shards.values().stream().map(ManagedShard::record).toList(),
                servers.values().stream().map(RegisteredServer::record).toList(),
                managers.members(),
                activeLevel());
    }

    /** The feature level that all shards have reached; the lowest before the initial placement. */
    public int activeLevel() {
        return shards.values().stream().mapToInt(ManagedShard::level).min().orElse(FeatureLevel.LOWEST);
    }

    /** State of a server as logged, or null if it is not registered. */
    public @Nullable ServerState stateOf(ServerId server) {
        RegisteredServer known = servers.get(server);
        return known == null ? null : known.record().state();
    }

    /**
     * A registered server, whatever its state.
     *
     * @throws IllegalStateException if it is not
     */
    public RegisteredServer requireServer(ServerId server) {
        RegisteredServer known = servers.get(server);
        checkState(known != null, "server %s is not registered", server);
        return known;
    }

    /** How many servers, this one not counted, can be given replicas, as far as is logged. */
    public long usableServersWithout(ServerId server) {
        return servers.values().stream()
                .filter(other -> other.isUsable() && !other.record().id().equals(server))
                .count();
    }

    /** Shards whose record names the server, in the order of their numbers. */
    public List<ManagedShard> shardsOn(ServerId server) {
        return shards.values().stream()
                .filter(shard -> shard.record().replicas().stream()
                        .anyMatch(replica -> replica.server().equals(server)))
                .toList();
    }

    /**
     * Shards in which the server is a voter, or may have become one through a running operation, in shard order. The
     * published voters lag behind the real ones, so this is what must be checked before a server is removed
     * permanently.
     */
    public List<ManagedShard> shardsThatMayNeed(ServerId server) {
        Map<ShardId, Operation> running = operations.byShard();
        return shards.values().stream()
                .filter(shard -> possibleVoters(
                                shard, running.get(shard.record().id()))
                        .stream()
                        .anyMatch(voters -> voters.contains(server)))
                .toList();
    }

    /**
     * Whether a shard has a majority without this server for certain, whatever the change in progress has made of its
     * voters.
     *
     * @param counts which of the other voters are there and of use
     */
    public boolean keepsMajority(ManagedShard shard, ServerId without, Predicate<ServerId> counts) {
        return possibleVoterSets(shard).stream()
                .filter(voters -> voters.contains(without))
                .allMatch(voters -> {
                    long left = voters.stream()
                            .filter(voter -> !voter.equals(without) && counts.test(voter))
                            .count();
                    return left > voters.size() / 2;
                });
    }

    /**
     * Servers that may be voters of the shard, by what is published and what the change in progress may have made of
     * it.
     */
    public Set<ServerId> possibleVoters(ManagedShard shard) {
        Set<ServerId> all = new TreeSet<>();
        possibleVoterSets(shard).forEach(all::addAll);
        return all;
    }

    private List<Set<ServerId>> possibleVoterSets(ManagedShard shard) {
        return possibleVoters(shard, operations.of(shard.record().id()));
    }

    /**
     * Servers that may hold a replica of the shard's present incarnation: its possible voters, and those that are to
     * delete one.
     */
    public Set<ServerId> possibleHolders(ManagedShard shard) {
        Set<ServerId> all = possibleVoters(shard);
        operations.deletionsOf(shard.record().id()).stream()
                .filter(deletion -> deletion.group().equals(shard.record().group()))
                .forEach(deletion -> all.add(deletion.server()));
        return all;
    }

    private static List<Set<ServerId>> possibleVoters(ManagedShard shard, @Nullable Operation operation) {
        List<ServerId> published = shard.record().voters();
        return operation == null ? List.of(new TreeSet<>(published)) : operation.possibleVoters(published);
    }

    /** The state that an operation on this shard needs; null if there is no such shard. */
    public @Nullable CommittedShardState committedStateOf(ShardId shard) {
        ManagedShard known = shards.get(shard);
        if (known == null) {
            return null;
        }
        Set<ServerId> pendingDeletions = operations.deletionsOf(shard).stream()
                .map(PendingDeletion::server)
                .collect(Collectors.toUnmodifiableSet());
        return new CommittedShardState(known.record().voters(), known.reservedEpoch(), pendingDeletions);
    }

    /** Whether a server that is not removed, other than this one, has the label. */
    public boolean isLabelTaken(String label, ServerId except) {
        return servers.values().stream()
                .map(RegisteredServer::record)
                .filter(record -> record.state() != ServerState.REMOVED)
                .anyMatch(record -> record.label().equals(label) && !record.id().equals(except));
    }

    public ClusterState withLevel(int newLevel) {
        return with(copy -> copy.level = newLevel);
    }

    public ClusterState withBootstrapRecord(BootstrapRecord newBootstrapRecord) {
        return with(copy -> {
            copy.bootstrapRecord = newBootstrapRecord;
            copy.replicationFactor = newBootstrapRecord.settings().replicationFactor();
            copy.managers = ManagerRoster.initial(newBootstrapRecord.managers());
        });
    }

    public ClusterState withServer(RegisteredServer server) {
        SortedMap<ServerId, RegisteredServer> changed = new TreeMap<>(servers);
        changed.put(server.record().id(), server);
        return with(copy -> copy.servers = changed);
    }

    public ClusterState withShards(Iterable<ManagedShard> newer) {
        SortedMap<ShardId, ManagedShard> changed = new TreeMap<>(shards);
        newer.forEach(shard -> changed.put(shard.record().id(), shard));
        return with(copy -> copy.shards = changed);
    }

    /**
     * A growing cluster that reaches the usual factor wants as many managers. That, or a lower factor, ends its growth.
     */
    public ClusterState withReplicationFactor(int newReplicationFactor) {
        boolean isGrown = newReplicationFactor >= ClusterSettings.USUAL_REPLICATION_FACTOR;
        return with(copy -> {
            copy.replicationFactor = newReplicationFactor;
            if (grows() && (isGrown || newReplicationFactor < replicationFactor)) {
                BootstrapRecord first = requireBootstrapRecord();
                copy.bootstrapRecord = new BootstrapRecord(
                        first.cluster(),
                        first.managerGroup(),
                        first.managers(),
                        first.settings().withGrowth(false));
                copy.managers = isGrown ? managers.wantingAtLeast(ClusterSettings.USUAL_REPLICATION_FACTOR) : managers;
            }
        });
    }

    /** See {@link ClusterSettings#grows}. */
    public boolean grows() {
        return bootstrapRecord != null && bootstrapRecord.settings().grows();
    }

    /**
     * A shard that an event names.
     *
     * @throws IllegalStateException if it does not exist
     */
    public ManagedShard requireShard(ShardId shard) {
        ManagedShard known = shards.get(shard);
        checkState(known != null, "shard %s was changed but does not exist", shard);
        return known;
    }

    public ClusterState withReservedEpoch(ShardId shard, long epoch) {
        ManagedShard known = requireShard(shard);
        return epoch <= known.reservedEpoch() ? this : withShards(List.of(known.withReserved(epoch)));
    }

    public ClusterState withOperations(Operations newer) {
        return with(copy -> copy.operations = newer);
    }

    public ClusterState withManagers(ManagerRoster newer) {
        return with(copy -> copy.managers = newer);
    }

    public ClusterState withAccess(Policy newer) {
        return with(copy -> copy.access = newer);
    }

    ClusterState withHistory(long newRingEpoch, History newHistory) {
        return with(copy -> {
            copy.ringEpoch = newRingEpoch;
            copy.history = newHistory;
        });
    }

    /** The number of the next shard that is split off. */
    public ShardId nextShard() {
        return new ShardId(shards.lastKey().value() + 1);
    }

    /** The shard that was split off this one; null if there is none, or if either has been split since. */
    public @Nullable ManagedShard childOf(ManagedShard parent) {
        return parent.record().rangeEpoch() == ManagedShard.FIRST_EPOCH
                ? null
                : shards.values().stream()
                        .filter(shard -> Split.isChild(shard.record(), parent.record()))
                        .findFirst()
                        .orElse(null);
    }

    /** The reverse of {@link #childOf}. */
    public @Nullable ManagedShard parentOf(ManagedShard child) {
        return child.record().rangeEpoch() == ManagedShard.FIRST_EPOCH
                ? null
                : shards.values().stream()
                        .filter(shard -> Split.isChild(child.record(), shard.record()))
                        .findFirst()
                        .orElse(null);
    }

    /** The server's label, or its id if it is unknown. */
    public String labelOf(ServerId server) {
        RegisteredServer known = servers.get(server);
        return known == null ? server.toString() : known.record().label();
    }

    private ClusterState with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new ClusterState(
                copy.level,
                copy.bootstrapRecord,
                copy.ringEpoch,
                copy.shards,
                copy.servers,
                copy.replicationFactor,
                copy.operations,
                copy.managers,
                copy.history,
                copy.access);
    }

    /** The components that a copy may change, so that callers set them by name. */
    private final class Copy {
        int level = level();

        @Nullable
        BootstrapRecord bootstrapRecord = bootstrapRecord();

        long ringEpoch = ringEpoch();
        SortedMap<ShardId, ManagedShard> shards = shards();
        SortedMap<ServerId, RegisteredServer> servers = servers();
        int replicationFactor = replicationFactor();
        Operations operations = operations();
        ManagerRoster managers = managers();
        History history = history();
        Policy access = access();
    }

    /**
     * The most recent events, oldest first, and the state before them, from which each ring epoch since then can be
     * reconstructed.
     *
     * @param total number of events ever, which is the number of the latest
     * @param events at most {@link #KEPT}; from {@link Feature#TENANT_EVENTS}, that many beside those of tenants
     * @param base the state before the oldest of these events, without a history of its own; null while none is
     *     forgotten
     */
    public record History(
            long total, List<ManagerEvent> events, @Nullable ClusterState base) {

        /** How many events are kept. Part of the replicated state: a change needs a new level. */
        public static final int KEPT = 1_000;

        /** How many changes of keyspaces' users are kept beside those. The keyspace with the most loses its oldest. */
        public static final int KEPT_OF_TENANTS = 500;

        /** Nothing has happened yet. */
        public static final History EMPTY = new History(0, List.of(), null);

        /**
         * @throws IllegalArgumentException if the numbers of the events do not rise, or do not end with {@code total}
         */
        public History {
            events = List.copyOf(events);
            long last = 0;
            for (ManagerEvent event : events) {
                checkArgument(event.getNumber() > last, "event number: %s (expected: > %s)", event.getNumber(), last);
                last = event.getNumber();
            }
            checkArgument(events.isEmpty() || last == total, "event number: %s (expected: %s)", last, total);
        }

        /** Time of day of the latest event, 0 if there is none. */
        public long lastWallMillis() {
            return events.isEmpty() ? 0 : events.get(events.size() - 1).getWallMillis();
        }

        /** The oldest ring epoch that can be looked at. */
        public long oldestRingEpoch() {
            return base == null ? 0 : base.ringEpoch();
        }
    }
}
