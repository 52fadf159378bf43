package io.ringkv.manager.state.event;

import com.google.common.collect.Lists;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.common.id.ServerId;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.OperationStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/** Renders events as sentences for the console, with one for each operation. {@link EventText} has every step. */
public final class EventSummary implements ClusterEvent.Cases<String> {
    /** For bookkeeping, and for the steps of an operation. */
    private static final String OMITTED = "";

    private final Function<ServerId, String> names;

    public EventSummary(Function<ServerId, String> names) {
        this.names = names;
    }

    /** Keeps the events that have a sentence, and of each operation only the latest. */
    public <T> List<T> select(List<T> oldestFirst, Function<T, ClusterEvent> events) {
        Set<Long> operations = new HashSet<>();
        Set<Long> managerChanges = new HashSet<>();
        Deque<T> kept = new ArrayDeque<>();
        for (T each : Lists.reverse(oldestFirst)) {
            ClusterEvent event = events.apply(each);
            boolean isOutdated = (event instanceof OperationChanged step
                            && !operations.add(step.operation().number()))
                    || (event instanceof ManagersChanged phase
                            && !managerChanges.add(phase.change().number()));
            if (!isOutdated && !event.match(this).equals(OMITTED)) {
                kept.addFirst(each);
            }
        }
        return List.copyOf(kept);
    }

    private String describe(Operation operation) {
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

    private static String withCause(String sentence, String cause) {
        return sentence + (cause.isEmpty() ? "" : ": " + cause) + (cause.endsWith(".") ? "" : ".");
    }

    private String server(ServerId id) {
        return "Server " + names.apply(id);
    }

    @Override
    public String created(ClusterCreated event) {
        return "The cluster was created.";
    }

    @Override
    public String registered(ServerRegistered event) {
        return "Server " + event.server().record().label() + " registered at "
                + event.server().record().clientAddress() + ".";
    }

    @Override
    public String placed(ShardsPlaced event) {
        return event.shards().size() == 1
                ? "One shard was placed."
                : event.shards().size() + " shards were placed.";
    }

    @Override
    public String marked(ServerMarked event) {
        return server(event.server())
                + switch (event.to()) {
                    case JOINING -> " is joining.";
                    case ACTIVE -> " is now active.";
                    case SUSPECT -> " has missed heartbeats.";
                    case DOWN -> " is down.";
                    case DRAINING -> " is being drained.";
                    case REMOVED -> " was removed.";
                };
    }

    @Override
    public String settled(LeadersSettled event) {
        return OMITTED;
    }

    @Override
    public String levelRaised(LevelRaised event) {
        return "The feature level was raised to " + event.level() + ".";
    }

    @Override
    public String levelActivated(LevelActivated event) {
        return "Feature level " + event.level() + " is active on all shards.";
    }

    @Override
    public String drainSet(ServerDrainSet event) {
        return server(event.server()) + (event.on() ? " is to be drained." : " is no longer being drained.");
    }

    @Override
    public String maintenanceSet(MaintenanceSet event) {
        return server(event.server())
                + (event.maintenance() == null ? " is no longer in maintenance." : " is in maintenance.");
    }

    @Override
    public String removed(ServerRemoved event) {
        return server(event.server()) + " was removed permanently.";
    }

    @Override
    public String replicationFactorSet(ReplicationFactorSet event) {
        return "The replication factor changed from " + event.from() + " to " + event.to() + ".";
    }

    @Override
    public String operationChanged(OperationChanged event) {
        return describe(event.operation());
    }

    @Override
    public String replicasChanged(ReplicasChanged event) {
        return OMITTED;
    }

    @Override
    public String paused(OperationsPaused event) {
        return event.paused() ? "Operations were paused." : "Operations were resumed.";
    }

    @Override
    public String deletionOrdered(DeletionOrdered event) {
        return OMITTED;
    }

    @Override
    public String deletionDone(DeletionDone event) {
        return OMITTED;
    }

    @Override
    public String standbyRegistered(StandbyRegistered event) {
        return "Manager " + event.standby().label() + " is now a standby.";
    }

    @Override
    public String managerMoved(ManagerMoved event) {
        return "Manager " + event.member().label() + " moved to "
                + event.member().clientAddress() + ".";
    }

    @Override
    public String standbyForgotten(StandbyForgotten event) {
        return "Manager " + event.manager() + " is no longer a standby.";
    }

    @Override
    public String managersChanged(ManagersChanged event) {
        return withCause(
                "Manager " + event.change().manager().label()
                        + switch (event.phase()) {
                            case BEGUN -> " is being";
                            case DONE -> " was";
                            case UNDOING, FAILED -> " could not be";
                        }
                        + (event.change().addition() ? " added to" : " removed from") + " the manager group",
                event.change().cause());
    }

    @Override
    public String accessChanged(AccessChanged event) {
        return withCause("The access rules changed", AccessText.of(event.change()));
    }

    @Override
    public String recovered(ShardRecovered event) {
        return withCause(
                "Shard " + event.shard().record().id() + " was recovered with data loss from "
                        + names.apply(event.shard().firstLeader()),
                event.loss());
    }

    @Override
    public String split(ShardSplit event) {
        return OMITTED;
    }

    @Override
    public String leaderZonesSet(LeaderZonesSet event) {
        return event.zones().isEmpty()
                ? "Leaders may now be in any zone."
                : "Leaders are now preferred in " + String.join(", ", event.zones()) + ".";
    }

    @Override
    public String splitPolicySet(SplitPolicySet event) {
        return "The split settings changed, and automatic splitting is "
                + (event.policy().isOn() ? "on." : "off.");
    }
}
