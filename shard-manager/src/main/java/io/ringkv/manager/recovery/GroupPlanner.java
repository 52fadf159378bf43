package io.ringkv.manager.recovery;

import io.ringkv.auth.rules.Policy;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.OperationStatus;
import io.ringkv.manager.operation.OperationStep;
import io.ringkv.manager.operation.Operations;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.UndoGoal;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ClusterState.History;
import io.ringkv.manager.state.Generations;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.message.SplitMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.LedgerReplica;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ServerLedger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the state of a recovered manager group. The servers are the authority on shards and placement. A survivor may
 * be behind, or ahead with entries that were never committed, so it adds only what the servers do not store. Pure; one
 * instance makes one plan.
 */
final class GroupPlanner {
    private static final String REASON = "recovery: the managers were lost during a change of voters";

    private final Survey survey;
    private final ClusterState survivor;
    private final @Nullable String damage;
    private final ShardMap map;
    private final SortedMap<ServerId, RegisteredServer> servers = new TreeMap<>();
    private final SortedMap<ShardId, ManagedShard> shards = new TreeMap<>();
    private final Map<ServerId, String> absent = new TreeMap<>();
    private final Map<ShardId, String> shardNotes = new TreeMap<>();
    private final List<String> blockers = new ArrayList<>();

    GroupPlanner(Survey survey, SurvivorLog log) {
        this.survey = survey;
        this.survivor = log.state();
        this.damage = log.damage();
        ShardMap newest = survey.map();
        if (survivor.isPlaced() && (newest == null || newest.shards().isEmpty())) {
            newest = survivor.shardMap();
        }
        this.map = newest == null ? ShardMap.empty(survey.cluster()) : newest;
    }

    /** The first value of the new generation's counters. */
    long floor() {
        LongStream seen = survey.ledgers().values().stream()
                .flatMapToLong(ledger -> LongStream.concat(
                        LongStream.of(ledger.getManagerTerm(), ledger.getRingEpoch()),
                        ledger.getReplicasList().stream()
                                .map(LedgerReplica::getReport)
                                .flatMapToLong(report -> LongStream.of(
                                        report.getLedgerReplicaEpoch(),
                                        report.getReplicaEpoch(),
                                        report.getFenceOperation()))));
        return Generations.floorAbove(seen.reduce(Math.max(map.ringEpoch(), survivor.ringEpoch()), Math::max));
    }

    /** A label for a manager that has none: the first that no old member has. */
    String freeLabel() {
        Set<String> taken = map.managers().stream().map(ManagerRecord::label).collect(Collectors.toSet());
        return IntStream.iterate(1, number -> number + 1)
                .mapToObj(number -> "m" + number)
                .filter(label -> !taken.contains(label))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Makes the plan.
     *
     * @param without labels or ids of the servers that need not answer
     */
    GroupPlan plan(ManagerRecord manager, GroupId group, long floor, Collection<String> without) {
        if (survey.leader() != null) {
            blockers.add(
                    "The manager group has a leader, as the process at " + survey.leader() + " reports. Replace"
                            + " lost members with ringkv node --join or ringkv manager --join; to rebuild the group anyway, stop all managers first.");
        }
        recoverServers();
        checkAbsent(without);
        Operations operations = recoverShards(floor);
        int level = shards.values().stream().mapToInt(ManagedShard::level).reduce(survivor.level(), Math::max);
        if (level > FeatureLevel.HIGHEST) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("The cluster is at feature level " + level + ", but this release supports only "
                            + FeatureLevel.HIGHEST)
                    .advice("Run the command with the servers' release")
                    .build();
        }
        // Every server had to support the level before it was raised.
        servers.replaceAll((id, server) -> new RegisteredServer(
                server.record(),
                server.version(),
                Math.max(level, server.levelHighest()),
                server.draining(),
                server.maintenance()));
        int replicationFactor = map.replicationFactor() > 0
                ? map.replicationFactor()
                : shards.values().stream()
                        .mapToInt(shard -> shard.record().voters().size())
                        .reduce(1, Math::max);
        int wanted =
                Math.max(1, Math.max(map.managers().size(), survivor.managers().wanted()));
        Function<History, ClusterState> state = history -> new ClusterState(
                level,
                bootstrapRecord(manager, group, replicationFactor),
                floor,
                shards,
                servers,
                replicationFactor,
                operations,
                // Counting on from the floor tells every member of the old group that it is gone.
                new ManagerRoster(
                        List.of(manager),
                        List.of(),
                        wanted,
                        floor,
                        null,
                        survivor.managers().dismissed()),
                history,
                access(floor));
        ShardMap ofServers = survey.map();
        return new GroupPlan(
                state.apply(new History(floor, List.of(), state.apply(History.EMPTY))),
                survivor.ringEpoch(),
                ofServers == null ? 0 : ofServers.ringEpoch(),
                map.managers().isEmpty() ? survivor.managers().members() : map.managers(),
                absent,
                shardNotes,
                notes(),
                blockers);
    }

    /** The newest rules that anybody has, under a version that also replaces those of absent servers. */
    private Policy access(long floor) {
        AccessRules newest = Stream.concat(
                        Stream.of(survivor.access().rules()),
                        survey.ledgers().values().stream().map(ServerLedger::getAccessRules))
                .max(Comparator.comparingLong(AccessRules::getVersion))
                .orElseThrow();
        return new Policy(
                newest.getVersion() == 0
                        ? newest
                        : newest.toBuilder()
                                .setVersion(Math.max(floor, newest.getVersion() + 1))
                                .build());
    }

    private void recoverServers() {
        map.servers().forEach(record -> servers.put(record.id(), registered(record, null)));
        survey.ledgers().forEach((id, ledger) -> {
            ServerRecord mapped = map.server(id);
            ServerState state = mapped == null ? ServerState.JOINING : mapped.state();
            ServerRecord own = ShardMapMessages.fromMessage(ledger.getServer().toBuilder()
                    .setState(ShardMapMessages.toMessage(state))
                    .build());
            servers.put(id, registered(own, ledger));
        });
    }

    private RegisteredServer registered(ServerRecord record, @Nullable ServerLedger ledger) {
        RegisteredServer logged = survivor.servers().get(record.id());
        RegisteredServer known = logged == null || record.state() == ServerState.REMOVED ? null : logged;
        // The shard map does not show the drain of a server that is down.
        boolean isDraining = record.state() == ServerState.DRAINING
                || (record.state() != ServerState.ACTIVE && known != null && known.draining());
        return new RegisteredServer(
                record,
                ledger != null ? ledger.getVersion() : known != null ? known.version() : "",
                ledger != null ? ledger.getLevelHighest() : known != null ? known.levelHighest() : FeatureLevel.LOWEST,
                isDraining,
                known == null ? null : known.maintenance());
    }

    /** A server that does not answer may know more, and stays unfenced for now, so the operator must accept that. */
    private void checkAbsent(Collection<String> without) {
        Set<String> unknown = new TreeSet<>(without);
        List<String> missing = new ArrayList<>();
        for (RegisteredServer server : servers.values()) {
            ServerRecord record = server.record();
            List<String> names = List.of(record.label(), record.id().toString(), record.clientAddress());
            boolean isNamed = names.stream().anyMatch(without::contains);
            unknown.removeAll(names);
            if (server.isPresent() && !survey.ledgers().containsKey(record.id())) {
                absent.put(
                        record.id(),
                        survey.failures().getOrDefault(record.clientAddress(), "another process has its address"));
                if (!isNamed && record.state() != ServerState.DOWN) {
                    missing.add(record.label());
                }
            }
        }
        if (!unknown.isEmpty()) {
            blockers.add("--without names servers that the cluster does not have: " + String.join(", ", unknown) + ".");
        }
        if (!missing.isEmpty()) {
            String labels = missing.stream().sorted().collect(Collectors.joining(","));
            blockers.add("Servers that may know more recent changes do not answer. Start them,"
                    + " add them to --endpoints if they have new addresses, or pass --without "
                    + labels + " to continue without them.");
        }
    }

    /** Returns the operations that settle interrupted changes. */
    private Operations recoverShards(long floor) {
        SortedMap<ShardId, List<ShardEvidence.Entry>> entries = new TreeMap<>();
        SortedMap<ShardId, ShardRecord> records = recordsAfterSplits();
        records.keySet().forEach(id -> entries.put(id, new ArrayList<>()));
        survey.ledgers()
                .forEach((server, ledger) -> ledger.getReplicasList()
                        .forEach(replica -> entries.computeIfAbsent(
                                        IdMessages.shardId(replica.getReport().getShard()), first -> new ArrayList<>())
                                .add(new ShardEvidence.Entry(server, replica))));
        Operations operations = new Operations(
                floor,
                survivor.operations().paused(),
                new TreeMap<>(),
                List.of(),
                List.of(),
                survivor.operations().settings());
        Set<ServerId> strangers = new TreeSet<>();
        for (Map.Entry<ShardId, List<ShardEvidence.Entry>> each : entries.entrySet()) {
            ShardId id = each.getKey();
            ShardEvidence evidence = new ShardEvidence(id, records.get(id), each.getValue());
            String blocker = evidence.blocker(this::label);
            if (blocker != null) {
                blockers.add(blocker);
                continue;
            }
            ShardEvidence.Result result =
                    evidence.recover(floor, map.activeLevel(), survey.ledgers().keySet());
            ServerId undecided = result.undecided();
            strangers.addAll(result.shard().record().voters());
            shards.put(id, undecided == null ? result.shard() : result.shard().withReserved(floor + 1));
            List<String> notes = new ArrayList<>();
            if (undecided != null) {
                strangers.add(undecided);
                operations = operations.with(settling(operations.started() + 1, id, undecided, floor + 1));
                notes.add("its next leader settles whether " + label(undecided) + " is a voter");
            }
            Stream.of(result.note()).filter(note -> !note.isEmpty()).forEach(notes::add);
            if (!notes.isEmpty()) {
                shardNotes.put(id, String.join("; ", notes));
            }
        }
        strangers.removeAll(servers.keySet());
        strangers.forEach(server -> blockers.add("Server " + server + " has replicas, but is in no shard map."
                + " Start it, and add its client address to --endpoints."));
        if (shards.size() == entries.size()) {
            checkRing();
        }
        return operations;
    }

    /** The records of the shard map, and the halves of a split that a replica has applied since. */
    private SortedMap<ShardId, ShardRecord> recordsAfterSplits() {
        SortedMap<ShardId, ShardRecord> records = new TreeMap<>();
        map.shards().forEach(record -> records.put(record.id(), record));
        List<ReplicaReport> reports = survey.ledgers().values().stream()
                .flatMap(ledger -> ledger.getReplicasList().stream())
                .map(LedgerReplica::getReport)
                .toList();
        for (ReplicaReport report : reports) {
            ShardRecord parent = records.get(IdMessages.shardId(report.getShard()));
            Split split = parent == null || parent.incarnation() != report.getIncarnation()
                    ? null
                    : SplitMessages.unpublished(parent, report);
            // A recovery of the shard that the map does not show has dropped the split.
            if (parent != null
                    && split != null
                    && !records.containsKey(split.child())
                    && reports.stream()
                            .noneMatch(other -> other.getShard() == report.getShard()
                                    && other.getIncarnation() > report.getIncarnation())) {
                records.put(parent.id(), split.upperHalf(parent));
                records.put(split.child(), split.lowerHalf(parent));
            }
        }
        return records;
    }

    /** An addition that is being undone fences the shard and then accepts the voters with or without its target. */
    private static Operation settling(long number, ShardId shard, ServerId undecided, long epoch) {
        OperationOrder order =
                new OperationOrder(OperationKind.ADD_REPLICA, shard, null, undecided, REASON, Requester.OPERATOR);
        return new Operation(
                number, order, OperationStatus.UNDOING, OperationStep.UNDO_FENCE, epoch, 1, 0, UndoGoal.CANCEL, "");
    }

    /** A state without shards would be placed again, over the data of any server that has not answered. */
    private void checkRing() {
        List<ShardRecord> records =
                shards.values().stream().map(ManagedShard::record).toList();
        if (!new ShardMap(survey.cluster(), 0, 0, records, List.of(), List.of(), FeatureLevel.LOWEST).isComplete()) {
            blockers.add("The " + records.size() + " shards that the servers know do not cover the ring. Add the"
                    + " other servers to --endpoints. A cluster whose shards were never placed holds no data:"
                    + " bootstrap a new one with empty data directories.");
        }
    }

    /** Keeps the initial members where they are known, so that repeating the bootstrap command stays harmless. */
    private BootstrapRecord bootstrapRecord(ManagerRecord manager, GroupId group, int replicationFactor) {
        BootstrapRecord initial = survivor.bootstrapRecord();
        if (initial != null) {
            return new BootstrapRecord(survey.cluster(), group, initial.managers(), initial.settings());
        }
        int present = (int)
                servers.values().stream().filter(RegisteredServer::isPresent).count();
        return new BootstrapRecord(
                survey.cluster(),
                group,
                Set.of(1, 3, 5).contains(map.managers().size()) ? map.managers() : List.of(manager),
                new ClusterSettings(
                        Math.max(present, replicationFactor), Math.max(1, shards.size()), replicationFactor));
    }

    private List<String> notes() {
        List<String> notes = new ArrayList<>();
        notes.add("The ring history and the list of operations start empty.");
        if (damage != null) {
            notes.add("The log in the data directory is used only as far as it is readable: " + damage + ".");
        }
        if (!survivor.exists()) {
            notes.add("Without a survivor, a pause of operations, maintenance, and the drain of a DOWN server are"
                    + " forgotten.");
        }
        if (!survivor.exists()) {
            notes.add("Automatic splitting is off, with the default size; see ringkv cluster set.");
        }
        if (survivor.operations().paused()) {
            notes.add("Operations stay paused; ringkv op resume resumes them.");
        }
        servers.values().stream()
                .filter(server -> server.maintenance() != null)
                .forEach(server -> notes.add("Server " + server.record().label() + " stays in maintenance."));
        return notes;
    }

    private String label(ServerId server) {
        RegisteredServer known = servers.get(server);
        return known == null ? server.toString() : known.record().label();
    }
}
