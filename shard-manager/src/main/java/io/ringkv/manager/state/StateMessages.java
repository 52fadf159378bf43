package io.ringkv.manager.state;

import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.proto.StoredFounding;
import io.ringkv.manager.proto.StoredMaintenance;
import io.ringkv.manager.proto.StoredServer;
import io.ringkv.manager.proto.StoredShard;
import io.ringkv.rpc.support.HostPort;
import java.util.List;

/** Converts parts of the state to and from the protobuf messages that commands, events and snapshots share. */
public final class StateMessages {

    private StateMessages() {}

    /** The message of settings, complete. */
    public static io.ringkv.rpc.ClusterSettings toMessage(ClusterSettings settings) {
        io.ringkv.rpc.ClusterSettings.Builder message = io.ringkv.rpc.ClusterSettings.newBuilder();
        if (settings.autoSplit()) {
            message.setAutoSplit(true);
        }
        return message.setExpectedServers(settings.expectedServers())
                .setShards(settings.shards())
                .setShardsIsMinimum(settings.shardsIsMinimum())
                .setGrows(settings.grows())
                .setReplicationFactor(settings.replicationFactor())
                .setBackupId(settings.backupId())
                .setRestoreRevision(settings.restoreRevision())
                .build();
    }

    /**
     * The settings in a message, which must be complete.
     *
     * @throws IllegalArgumentException if they are not
     */
    public static ClusterSettings fromMessage(io.ringkv.rpc.ClusterSettings message) {
        return new ClusterSettings(
                message.getExpectedServers(),
                message.getShards(),
                message.getReplicationFactor(),
                message.getBackupId(),
                message.getRestoreRevision(),
                message.getAutoSplit(),
                message.getShardsIsMinimum(),
                message.getGrows());
    }

    /** The message of a bootstrap record. */
    public static StoredFounding toMessage(BootstrapRecord bootstrapRecord) {
        StoredFounding.Builder message = StoredFounding.newBuilder()
                .setClusterId(IdMessages.toBytes(bootstrapRecord.cluster()))
                .setGroupId(IdMessages.toBytes(bootstrapRecord.managerGroup()))
                .setSettings(toMessage(bootstrapRecord.settings()));
        bootstrapRecord.managers().forEach(manager -> message.addManagers(ShardMapMessages.toMessage(manager)));
        return message.build();
    }

    /**
     * The bootstrap record in a message.
     *
     * @throws IllegalArgumentException if it is not a valid one
     * @throws io.ringkv.common.error.RingKvException {@code MALFORMED_FRAME} if an id or record in it is not valid
     */
    public static BootstrapRecord fromMessage(StoredFounding message) {
        return new BootstrapRecord(
                IdMessages.clusterId(message.getClusterId()),
                IdMessages.groupId(message.getGroupId()),
                message.getManagersList().stream()
                        .map(ShardMapMessages::fromMessage)
                        .toList(),
                fromMessage(message.getSettings()));
    }

    public static StoredServer toMessage(RegisteredServer server) {
        StoredServer.Builder message = StoredServer.newBuilder()
                .setServer(ShardMapMessages.toMessage(server.record()))
                .setVersion(server.version())
                .setLevelHighest(server.levelHighest())
                .setDraining(server.draining());
        if (server.maintenance() != null) {
            message.setMaintenance(toMessage(server.maintenance()));
        }
        return message.build();
    }

    public static StoredMaintenance toMessage(Maintenance maintenance) {
        return StoredMaintenance.newBuilder()
                .setNumber(maintenance.number())
                .setMillis(maintenance.millis())
                .build();
    }

    public static Maintenance fromMessage(StoredMaintenance message) {
        return new Maintenance(message.getNumber(), message.getMillis());
    }

    public static RegisteredServer fromMessage(StoredServer message) {
        ServerRecord record = ShardMapMessages.fromMessage(message.getServer());
        return new RegisteredServer(
                record,
                message.getVersion(),
                message.getLevelHighest(),
                message.getDraining(),
                message.hasMaintenance() ? fromMessage(message.getMaintenance()) : null);
    }

    public static StoredShard toMessage(ManagedShard shard) {
        StoredShard.Builder message = StoredShard.newBuilder()
                .setRecord(ShardMapMessages.toMessage(shard.record()))
                .setLineage(IdMessages.toBytes(shard.lineage()))
                .setLevel(shard.level())
                .setSettled(shard.settled())
                .setReservedEpoch(shard.reservedEpoch() == shard.record().replicaEpoch() ? 0 : shard.reservedEpoch());
        if (shard.formerGroup() != null) {
            message.setFormerGroupId(IdMessages.toBytes(shard.formerGroup()));
        }
        return message.build();
    }

    public static ManagedShard fromMessage(StoredShard message) {
        ShardRecord record = ShardMapMessages.fromMessage(message.getRecord());
        return new ManagedShard(
                record,
                IdMessages.groupId(message.getLineage()),
                message.getLevel(),
                message.getSettled(),
                message.getReservedEpoch() == 0 ? record.replicaEpoch() : message.getReservedEpoch(),
                message.getFormerGroupId().isEmpty() ? null : IdMessages.groupId(message.getFormerGroupId()));
    }

    /**
     * Refuses a registration whose addresses no process could parse in the shard map. Only the leader checks this,
     * before it proposes, so that old logs replay as before.
     *
     * @throws io.ringkv.common.error.RingKvException ADDRESS_INVALID
     */
    public static void checkAddresses(ServerAddresses addresses) {
        List.of(addresses.client(), addresses.peer(), addresses.raft()).forEach(HostPort::parse);
    }
}
