package io.ringkv.manager.state;

import com.google.common.collect.Lists;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.membership.roster.ChangePhase;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.OperationStatus;
import io.ringkv.manager.operation.Operations;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.SplitPolicy;
import io.ringkv.manager.proto.ChangeAccessCommand;
import io.ringkv.manager.proto.CleaningDoneEvent;
import io.ringkv.manager.proto.CleaningOrderedEvent;
import io.ringkv.manager.proto.MaintenanceSetEvent;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.ManagersChangedEvent;
import io.ringkv.manager.proto.OperationChangedEvent;
import io.ringkv.manager.proto.PublishSplitCommand;
import io.ringkv.manager.proto.ReplicasChangedEvent;
import io.ringkv.manager.proto.ReplicationFactorSetEvent;
import io.ringkv.manager.proto.ServerDrainSetEvent;
import io.ringkv.manager.proto.ServerMarkedEvent;
import io.ringkv.manager.proto.ServerRegisteredEvent;
import io.ringkv.manager.proto.ServerRemovedEvent;
import io.ringkv.manager.proto.ShardRecoveredEvent;
import io.ringkv.manager.proto.ShardsPlacedEvent;
import io.ringkv.manager.proto.StandbyForgottenEvent;
import io.ringkv.manager.proto.StandbyRegisteredEvent;
import io.ringkv.manager.proto.StoredOperations;
import io.ringkv.manager.state.message.OperationMessages;
import io.ringkv.manager.state.message.RosterMessages;
import io.ringkv.manager.state.message.SplitMessages;
import io.ringkv.manager.state.message.UnreadableLogException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * What an event of the cluster's history means: how it changes the state, whether clients see that, and how it is
 * worded. The event itself is a {@link ManagerEvent}, which commands create and the history stores.
 */
public final class ClusterEvent {

    /** Words an event, given the names of servers. */
    private interface Text {
        String with(Function<ServerId, String> names);
    }

    /** The summary of bookkeeping, which the console leaves out. */
    private static final Text OMITTED = names -> "";

    private static final int ACCESS_CHARACTERS_MAX = 1_000;

    private final boolean isPublished;
    private final UnaryOperator<ClusterState> fold;
    private final Text text;
    private final Text summary;

    private ClusterEvent(boolean isPublished, UnaryOperator<ClusterState> fold, Text text, Text summary) {
        this.isPublished = isPublished;
        this.fold = fold;
        this.text = text;
        this.summary = summary;
    }

    /**
     * Reads an event, and validates all its parts.
     *
     * @throws RuntimeException if it is not valid, which is possible only if it comes from a file
     */
    public static ClusterEvent of(ManagerEvent event) {
        return switch (event.getEventCase()) {
            case CLUSTER_CREATED ->
                created(StateMessages.fromMessage(event.getClusterCreated().getFounding()));
            case SERVER_REGISTERED -> registered(event.getServerRegistered());
            case SHARDS_PLACED -> placed(event.getShardsPlaced());
            case SERVER_MARKED -> marked(event.getServerMarked());
            case LEADERS_SETTLED -> settled(shardIds(event.getLeadersSettled().getShardsList()));
            case LEVEL_RAISED -> levelRaised(event.getLevelRaised().getLevel());
            case LEVEL_ACTIVATED -> levelActivated(event.getLevelActivated().getLevel());
            case SERVER_DRAIN_SET -> drainSet(event.getServerDrainSet());
            case MAINTENANCE_SET -> maintenanceSet(event.getMaintenanceSet());
            case SERVER_REMOVED -> removed(event.getServerRemoved());
            case REPLICATION_FACTOR_SET -> replicationFactorSet(event.getReplicationFactorSet());
            case OPERATION_CHANGED -> operationChanged(event.getOperationChanged());
            case REPLICAS_CHANGED -> replicasChanged(event.getReplicasChanged());
            case OPERATIONS_PAUSED -> paused(event.getOperationsPaused().getPaused());
            case CLEANING_ORDERED -> deletionOrdered(event.getCleaningOrdered());
            case CLEANING_DONE -> deletionDone(event.getCleaningDone());
            case STANDBY_REGISTERED -> standbyRegistered(event.getStandbyRegistered());
            case MANAGER_MOVED -> managerMoved(ShardMapMessages.fromMessage(event.getManagerMoved()));
            case STANDBY_FORGOTTEN -> standbyForgotten(event.getStandbyForgotten());
            case MANAGERS_CHANGED -> managersChanged(event.getManagersChanged());
            case SHARD_RECOVERED -> recovered(event.getShardRecovered());
            case SHARD_SPLIT -> split(event.getShardSplit());
            case SPLIT_POLICY_SET -> splitPolicySet(SplitPolicy.of(event.getSplitPolicySet()));
            case LEADER_ZONES_SET -> leaderZonesSet(event.getLeaderZonesSet().getZonesList());
            case ACCESS_CHANGED -> accessChanged(event.getAccessChanged());
            case EVENT_NOT_SET ->
                throw UnreadableLogException.unknown(
                        "event " + event.getNumber() + " is of a type that this version does not know");
        };
    }

    /** The state after this event. {@link ClusterMachine} updates the ring epoch and the history. */
    public ClusterState foldInto(ClusterState state) {
        return fold.apply(state);
    }

    /** Whether the event changes the published shard map, and therefore needs a new ring epoch. */
    public boolean isPublished() {
        return isPublished;
    }

    /** A short text with every detail, for logs and {@code ringkv ring history}. */
    public String text(Function<ServerId, String> names) {
        return text.with(names);
    }

    /** A sentence for the console; empty if the event is only bookkeeping. */
    public String summary(Function<ServerId, String> names) {
        return summary.with(names);
    }

    /** Keeps only the latest step of each operation, and of each change of the manager group. */
    public static List<ManagerEvent> withoutEarlierSteps(List<ManagerEvent> oldestFirst) {
        Set<Long> operations = new HashSet<>();
        Set<Long> managerChanges = new HashSet<>();
        Deque<ManagerEvent> kept = new ArrayDeque<>();
        for (ManagerEvent event : Lists.reverse(oldestFirst)) {
            boolean isOutdated = (event.hasOperationChanged()
                            && !operations.add(
                                    event.getOperationChanged().getOperation().getNumber()))
                    || (event.hasManagersChanged()
                            && !managerChanges.add(
                                    event.getManagersChanged().getChange().getNumber()));
            if (!isOutdated) {
                kept.addFirst(event);
            }
        }
        return List.copyOf(kept);
    }

    private static ClusterEvent published(UnaryOperator<ClusterState> fold, Text text, Text summary) {
        return new ClusterEvent(true, fold, text, summary);
    }

    private static ClusterEvent unpublished(UnaryOperator<ClusterState> fold, Text text, Text summary) {
        return new ClusterEvent(false, fold, text, summary);
    }

    private static ClusterEvent created(BootstrapRecord record) {
        ClusterSettings settings = record.settings();
        return published(
                state -> state.withBootstrapRecord(record),
                names -> "cluster " + record.cluster() + " created with "
                        + record.managers().size() + " managers, "
                        + settings.describeShards() + " for " + settings.expectedServers() + " servers, "
                        + settings.replicationFactor() + " replicas each",
                names -> "The cluster was created.");
    }

    private static ClusterEvent registered(ServerRegisteredEvent event) {
        RegisteredServer server = StateMessages.fromMessage(event.getServer());
        ServerRecord record = server.record();
        return new ClusterEvent(
                event.getPublished(),
                state -> state.withServer(server),
                names -> "server " + record.label() + " (" + record.id() + ") at " + record.clientAddress()
                        + " registered, " + record.state(),
                names -> "Server " + record.label() + " registered at " + record.clientAddress() + ".");
    }

    private static ClusterEvent placed(ShardsPlacedEvent event) {
        List<ManagedShard> shards =
                event.getShardsList().stream().map(StateMessages::fromMessage).toList();
        return published(
                state -> state.withShards(shards),
                names -> shards.size() + " shards placed",
                names -> shards.size() == 1 ? "One shard was placed." : shards.size() + " shards were placed.");
    }

    private static ClusterEvent marked(ServerMarkedEvent event) {
        ServerId server = IdMessages.serverId(event.getServerId());
        ServerState from = ShardMapMessages.fromMessage(event.getFrom());
        ServerState to = ShardMapMessages.fromMessage(event.getTo());
        String predicate = switch (to) {
            case JOINING -> " is joining.";
            case ACTIVE -> " is now active.";
            case SUSPECT -> " has missed heartbeats.";
            case DOWN -> " is down.";
            case DRAINING -> " is being drained.";
            case REMOVED -> " was removed.";
        };
        return published(
                state -> state.withServer(state.requireServer(server).withState(to)),
                names -> "server " + names.apply(server) + " from " + from + " to " + to,
                aboutServer(server, predicate));
    }

    private static ClusterEvent settled(List<ShardId> shards) {
        return unpublished(
                state -> state.withShards(shards.stream()
                        .map(shard -> state.requireShard(shard).withSettled())
                        .toList()),
                names -> "initial leaders settled for shards " + shards,
                OMITTED);
    }

    /** Not published, because clients may use a level only when all shards have reached it. */
    private static ClusterEvent levelRaised(int level) {
        return unpublished(
                state -> state.withLevel(level),
                names -> "feature level raised to " + level,
                names -> "The feature level was raised to " + level + ".");
    }

    private static ClusterEvent levelActivated(int level) {
        return published(
                state -> state.withShards(state.shards().values().stream()
                        .map(shard -> shard.withLevel(level))
                        .toList()),
                names -> "feature level " + level + " is active on all shards",
                names -> "Feature level " + level + " is active on all shards.");
    }

    private static ClusterEvent drainSet(ServerDrainSetEvent event) {
        ServerId server = IdMessages.serverId(event.getServerId());
        boolean on = event.getOn();
        return published(
                state -> state.withServer(state.requireServer(server).withDraining(on)),
                names -> "server " + names.apply(server) + (on ? " is being drained" : " is no longer being drained"),
                aboutServer(server, on ? " is to be drained." : " is no longer being drained."));
    }

    private static ClusterEvent maintenanceSet(MaintenanceSetEvent event) {
        ServerId server = IdMessages.serverId(event.getServerId());
        Maintenance maintenance = event.hasMaintenance() ? StateMessages.fromMessage(event.getMaintenance()) : null;
        return unpublished(
                state -> state.withServer(state.requireServer(server).withMaintenance(maintenance)),
                names -> "maintenance of server " + names.apply(server)
                        + (maintenance == null ? " ended" : " for " + maintenance.millis() + " ms from now"),
                aboutServer(server, maintenance == null ? " is no longer in maintenance." : " is in maintenance."));
    }

    /** The server's pending deletions are dropped, because it can never return. */
    private static ClusterEvent removed(ServerRemovedEvent event) {
        ServerId server = IdMessages.serverId(event.getServerId());
        List<ShardId> shards = shardIds(event.getShardsList());
        return published(
                state -> state.withServer(state.requireServer(server).removed())
                        .withOperations(state.operations().without(server)),
                names -> "server " + names.apply(server) + " removed permanently"
                        + (shards.isEmpty() ? "" : ", with its replicas of shards " + shards),
                aboutServer(server, " was removed permanently."));
    }

    private static ClusterEvent replicationFactorSet(ReplicationFactorSetEvent event) {
        return published(
                state -> state.withReplicationFactor(event.getTo()),
                names -> "replication factor from " + event.getFrom() + " to " + event.getTo(),
                names -> "The replication factor changed from " + event.getFrom() + " to " + event.getTo() + ".");
    }

    /** Not published, because a change of voters has an event of its own. */
    private static ClusterEvent operationChanged(OperationChangedEvent event) {
        Operation operation = OperationMessages.fromMessage(event.getOperation());
        return unpublished(
                state -> state.withReservedEpoch(operation.order().shard(), operation.epoch())
                        .withOperations(state.operations().with(operation)),
                names -> textOf(operation, names),
                names -> summaryOf(operation, names));
    }

    private static String textOf(Operation operation, Function<ServerId, String> names) {
        OperationOrder order = operation.order();
        return "operation " + operation.number() + " " + order.kind() + " of shard " + order.shard()
                + (order.source() == null ? "" : " from " + names.apply(order.source()))
                + (order.target() == null ? "" : " to " + names.apply(order.target()))
                + ": " + operation.status()
                + (operation.status().isOver() ? "" : " " + operation.step() + ", epoch " + operation.epoch())
                + (operation.cause().isEmpty() ? "" : "; " + operation.cause());
    }

    private static String summaryOf(Operation operation, Function<ServerId, String> names) {
        OperationOrder order = operation.order();
        String source = order.kind().hasSource() ? names.apply(order.requireSource()) : "";
        String target = order.kind().hasTarget() ? names.apply(order.requireTarget()) : "";
        if (order.kind() == OperationKind.TRANSFER_LEADER && operation.status() == OperationStatus.DONE) {
            return "Shard " + order.shard() + " is now led by " + target + ".";
        }
        String verb = switch (operation.status()) {
            case RUNNING -> " is being ";
            case DONE -> " was ";
            case UNDOING -> " has not been ";
            case FAILED -> " could not be ";
            case CANCELLED -> " was not ";
        };
        String replica = "A replica of shard " + order.shard();
        String sentence = switch (order.kind()) {
            case MOVE_REPLICA -> replica + verb + "moved from " + source + " to " + target;
            case REPLACE_REPLICA -> replica + " on " + source + verb + "replaced by one on " + target;
            case ADD_REPLICA -> replica + verb + "added on " + target;
            case REMOVE_REPLICA -> replica + verb + "removed from " + source;
            case TRANSFER_LEADER -> "The leadership of shard " + order.shard() + verb + "transferred to " + target;
            case SPLIT ->
                "Shard " + order.shard() + verb + "split into shards " + order.shard() + " and "
                        + Objects.requireNonNull(order.split()).child();
        };
        return withCause(sentence, operation.status() == OperationStatus.DONE ? "" : operation.cause());
    }

    private static ClusterEvent replicasChanged(ReplicasChangedEvent event) {
        ShardId shard = IdMessages.shardId(event.getShard());
        List<ServerId> voters =
                event.getVotersList().stream().map(IdMessages::serverId).toList();
        long epoch = event.getReplicaEpoch();
        return published(
                state -> state.withShards(List.of(state.requireShard(shard).withVoters(voters, epoch))),
                names -> "shard " + shard + " has voters "
                        + voters.stream().map(names).toList() + " at replica epoch " + epoch,
                OMITTED);
    }

    private static ClusterEvent paused(boolean paused) {
        return unpublished(
                state -> state.withOperations(state.operations().withPaused(paused)),
                names -> paused ? "operations paused" : "operations resumed",
                names -> paused ? "Operations were paused." : "Operations were resumed.");
    }

    private static ClusterEvent deletionOrdered(CleaningOrderedEvent event) {
        PendingDeletion deletion = OperationMessages.fromMessage(event.getCleaning());
        return unpublished(
                state -> state.withReservedEpoch(deletion.shard(), deletion.epoch())
                        .withOperations(state.operations().with(deletion)),
                names -> "replica of shard " + deletion.shard() + " at " + names.apply(deletion.server())
                        + " to be deleted at replica epoch " + deletion.epoch(),
                OMITTED);
    }

    private static ClusterEvent deletionDone(CleaningDoneEvent event) {
        ShardId shard = IdMessages.shardId(event.getShard());
        ServerId server = IdMessages.serverId(event.getServerId());
        return unpublished(
                state -> state.withOperations(state.operations().without(shard, server)),
                names -> "replica of shard " + shard + " at " + names.apply(server) + " deleted",
                OMITTED);
    }

    /** Replaces any other standby at the same address. */
    private static ClusterEvent standbyRegistered(StandbyRegisteredEvent event) {
        ManagerRecord standby = ShardMapMessages.fromMessage(event.getManager());
        return unpublished(
                state -> state.withManagers(state.managers().withStandby(standby)),
                names -> "manager " + standby.label() + " (" + standby.id() + ") at " + standby.clientAddress()
                        + " registered as a standby",
                names -> "Manager " + standby.label() + " is now a standby.");
    }

    private static ClusterEvent managerMoved(ManagerRecord member) {
        return published(
                state -> state.withManagers(state.managers().withMember(member)),
                names -> "manager " + member.label() + " moved to " + member.clientAddress(),
                names -> "Manager " + member.label() + " moved to " + member.clientAddress() + ".");
    }

    /** The standby cannot return under the same id. */
    private static ClusterEvent standbyForgotten(StandbyForgottenEvent event) {
        ManagerId manager = IdMessages.managerId(event.getManagerId());
        return unpublished(
                state -> state.withManagers(state.managers().withoutStandby(manager)),
                names -> "manager " + manager + " is no longer a standby",
                names -> "Manager " + manager + " is no longer a standby.");
    }

    private static ClusterEvent managersChanged(ManagersChangedEvent event) {
        ManagerChange change = RosterMessages.fromMessage(event.getChange());
        ChangePhase phase = RosterMessages.fromMessage(event.getPhase());
        String why = phase == ChangePhase.BEGUN
                ? "; " + change.reason()
                : change.cause().isEmpty() ? "" : "; " + change.cause();
        String verb = switch (phase) {
            case BEGUN -> " is being";
            case DONE -> " was";
            case UNDOING, FAILED -> " could not be";
        };
        return new ClusterEvent(
                phase == ChangePhase.DONE,
                state -> state.withManagers(state.managers().after(change, phase)),
                names -> "change " + change.number() + " of the manager group, " + change.text() + ": "
                        + phase.name().toLowerCase(Locale.ROOT) + why,
                names -> withCause(
                        "Manager " + change.manager().label() + verb
                                + (change.addition() ? " added to" : " removed from") + " the manager group",
                        change.cause()));
    }

    private static ClusterEvent recovered(ShardRecoveredEvent event) {
        ManagedShard shard = StateMessages.fromMessage(event.getShard());
        ShardId id = shard.record().id();
        List<PendingDeletion> deletions = event.getCleaningsList().stream()
                .map(OperationMessages::fromMessage)
                .toList();
        Text how = names -> "recovered with data loss from " + names.apply(shard.firstLeader());
        return published(
                state -> {
                    Operations operations = state.operations().without(id, shard.firstLeader());
                    for (PendingDeletion deletion : deletions) {
                        operations = operations.with(deletion);
                    }
                    return state.withShards(List.of(shard)).withOperations(operations);
                },
                names -> "shard " + id + " " + how.with(names) + " as incarnation "
                        + shard.record().incarnation() + " at replica epoch "
                        + shard.record().replicaEpoch() + ": " + event.getLoss(),
                names -> withCause("Shard " + id + " was " + how.with(names), event.getLoss()));
    }

    private static ClusterEvent split(PublishSplitCommand event) {
        ShardId shard = IdMessages.shardId(event.getShard());
        Split split = SplitMessages.fromMessage(event.getSplit());
        return published(
                state -> state.withShards(state.requireShard(shard).halves(split)),
                names -> "shard " + shard + " split: new shard " + split.child() + " has its tokens up to "
                        + split.token(),
                OMITTED);
    }

    private static ClusterEvent splitPolicySet(SplitPolicy policy) {
        String onOrOff = policy.isOn() ? "on" : "off";
        return unpublished(
                setting(policy::writeTo),
                names -> "automatic splitting " + onOrOff + ", split size "
                        + (policy.grows() ? "auto" : policy.bytes() + " bytes"),
                names -> "The split settings changed, and automatic splitting is " + onOrOff + ".");
    }

    private static ClusterEvent leaderZonesSet(List<String> zones) {
        return unpublished(
                setting(settings -> settings.clearLeaderZones().addAllLeaderZones(zones)),
                names -> "leader zones " + (zones.isEmpty() ? "any" : String.join(", ", zones)),
                names -> zones.isEmpty()
                        ? "Leaders may now be in any zone."
                        : "Leaders are now preferred in " + String.join(", ", zones) + ".");
    }

    private static ClusterEvent accessChanged(ChangeAccessCommand event) {
        return unpublished(
                state -> {
                    Policy before = state.access();
                    return state.withAccess(AccessChanges.apply(before, event.getChange(), state.level())
                            .withVersion(
                                    Math.max(before.version(), event.getVersionFloor()) + 1,
                                    before.memberSecret().isEmpty() ? event.getMemberSecret() : before.memberSecret()));
                },
                names -> "access rules: " + bounded(AccessText.of(event.getChange())),
                names -> withCause("The access rules changed", bounded(AccessText.of(event.getChange()))));
    }

    /** A tenant chooses the keys of its grants, which can be very long. */
    private static String bounded(String text) {
        return text.codePointCount(0, text.length()) <= ACCESS_CHARACTERS_MAX
                ? text
                : text.substring(0, text.offsetByCodePoints(0, ACCESS_CHARACTERS_MAX)) + "...";
    }

    private static UnaryOperator<ClusterState> setting(UnaryOperator<StoredOperations.Builder> change) {
        return state -> state.withOperations(state.operations().withSettings(change));
    }

    private static Text aboutServer(ServerId server, String predicate) {
        return names -> "Server " + names.apply(server) + predicate;
    }

    private static String withCause(String sentence, String cause) {
        return sentence + (cause.isEmpty() ? "" : ": " + cause) + (cause.endsWith(".") ? "" : ".");
    }

    private static List<ShardId> shardIds(List<Integer> numbers) {
        return numbers.stream().map(ShardId::new).toList();
    }
}
