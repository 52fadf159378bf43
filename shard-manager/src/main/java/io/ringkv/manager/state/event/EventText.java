package io.ringkv.manager.state.event;

import io.ringkv.auth.rules.AccessText;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.state.Maintenance;
import io.ringkv.manager.state.ManagedShard;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;

/** Renders events as short human-readable text, for logs and {@code ringkv ring history}. */
public final class EventText implements ClusterEvent.Cases<String> {

    private final Function<ServerId, String> names;

    /** A renderer that names servers with this function. */
    public EventText(Function<ServerId, String> names) {
        this.names = Objects.requireNonNull(names, "names");
    }

    /** The event, with servers by their ids. */
    public static String of(ClusterEvent event) {
        return event.match(new EventText(ServerId::toString));
    }

    @Override
    public String created(ClusterCreated event) {
        return "cluster " + event.bootstrapRecord().cluster() + " created with "
                + event.bootstrapRecord().managers().size() + " managers, "
                + event.bootstrapRecord().settings().describeShards() + " for "
                + event.bootstrapRecord().settings().expectedServers() + " servers, "
                + event.bootstrapRecord().settings().replicationFactor() + " replicas each";
    }

    @Override
    public String registered(ServerRegistered event) {
        ServerRecord record = event.server().record();
        return "server " + record.label() + " (" + record.id() + ") at " + record.clientAddress() + " registered, "
                + record.state();
    }

    @Override
    public String placed(ShardsPlaced event) {
        return event.shards().size() + " shards placed";
    }

    @Override
    public String marked(ServerMarked event) {
        return "server " + names.apply(event.server()) + " from " + event.from() + " to " + event.to();
    }

    @Override
    public String settled(LeadersSettled event) {
        return "initial leaders settled for shards " + event.shards();
    }

    @Override
    public String levelRaised(LevelRaised event) {
        return "feature level raised to " + event.level();
    }

    @Override
    public String levelActivated(LevelActivated event) {
        return "feature level " + event.level() + " is active on all shards";
    }

    @Override
    public String drainSet(ServerDrainSet event) {
        return "server " + names.apply(event.server())
                + (event.on() ? " is being drained" : " is no longer being drained");
    }

    @Override
    public String maintenanceSet(MaintenanceSet event) {
        Maintenance maintenance = event.maintenance();
        return maintenance == null
                ? "maintenance of server " + names.apply(event.server()) + " ended"
                : "maintenance of server " + names.apply(event.server()) + " for " + maintenance.millis()
                        + " ms from now";
    }

    @Override
    public String removed(ServerRemoved event) {
        return "server " + names.apply(event.server()) + " removed permanently"
                + (event.shards().isEmpty() ? "" : ", with its replicas of shards " + event.shards());
    }

    @Override
    public String replicationFactorSet(ReplicationFactorSet event) {
        return "replication factor from " + event.from() + " to " + event.to();
    }

    @Override
    public String operationChanged(OperationChanged event) {
        return describe(event.operation());
    }

    private String describe(Operation operation) {
        OperationOrder order = operation.order();
        StringBuilder text = new StringBuilder("operation ")
                .append(operation.number())
                .append(' ')
                .append(order.kind())
                .append(" of shard ")
                .append(order.shard());
        if (order.source() != null) {
            text.append(" from ").append(names.apply(order.source()));
        }
        if (order.target() != null) {
            text.append(" to ").append(names.apply(order.target()));
        }
        text.append(": ").append(operation.status());
        if (!operation.status().isOver()) {
            text.append(' ').append(operation.step()).append(", epoch ").append(operation.epoch());
        }
        return operation.cause().isEmpty()
                ? text.toString()
                : text.append("; ").append(operation.cause()).toString();
    }

    @Override
    public String replicasChanged(ReplicasChanged event) {
        return "shard " + event.shard() + " has voters "
                + event.voters().stream().map(names).toList() + " at replica epoch " + event.replicaEpoch();
    }

    @Override
    public String paused(OperationsPaused event) {
        return event.paused() ? "operations paused" : "operations resumed";
    }

    @Override
    public String deletionOrdered(DeletionOrdered event) {
        return "replica of shard " + event.deletion().shard() + " at "
                + names.apply(event.deletion().server()) + " to be deleted at replica epoch "
                + event.deletion().epoch();
    }

    @Override
    public String deletionDone(DeletionDone event) {
        return "replica of shard " + event.shard() + " at " + names.apply(event.server()) + " deleted";
    }

    @Override
    public String standbyRegistered(StandbyRegistered event) {
        ManagerRecord record = event.standby();
        return "manager " + record.label() + " (" + record.id() + ") at " + record.clientAddress()
                + " registered as a standby";
    }

    @Override
    public String managerMoved(ManagerMoved event) {
        return "manager " + event.member().label() + " moved to "
                + event.member().clientAddress();
    }

    @Override
    public String standbyForgotten(StandbyForgotten event) {
        return "manager " + event.manager() + " is no longer a standby";
    }

    @Override
    public String managersChanged(ManagersChanged event) {
        ManagerChange change = event.change();
        String text = "change " + change.number() + " of the manager group, " + change.text() + ": "
                + event.phase().name().toLowerCase(Locale.ROOT);
        return switch (event.phase()) {
            case BEGUN -> text + "; " + change.reason();
            case UNDOING, FAILED, DONE -> change.cause().isEmpty() ? text : text + "; " + change.cause();
        };
    }

    @Override
    public String accessChanged(AccessChanged event) {
        return "access rules: " + AccessText.of(event.change());
    }

    @Override
    public String recovered(ShardRecovered event) {
        ManagedShard shard = event.shard();
        return "shard " + shard.record().id() + " recovered with data loss from " + names.apply(shard.firstLeader())
                + " as incarnation " + shard.record().incarnation() + " at replica epoch "
                + shard.record().replicaEpoch() + ": " + event.loss();
    }

    @Override
    public String split(ShardSplit event) {
        return "shard " + event.shard() + " split: new shard " + event.split().child() + " has its tokens up to "
                + event.split().token();
    }

    @Override
    public String leaderZonesSet(LeaderZonesSet event) {
        return "leader zones " + (event.zones().isEmpty() ? "any" : String.join(", ", event.zones()));
    }

    @Override
    public String splitPolicySet(SplitPolicySet event) {
        return "automatic splitting " + (event.policy().isOn() ? "on" : "off") + ", split size "
                + (event.policy().grows() ? "auto" : event.policy().bytes() + " bytes");
    }
}
