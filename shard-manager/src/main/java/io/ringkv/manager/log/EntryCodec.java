package io.ringkv.manager.log;

import com.google.common.collect.Lists;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.operation.SplitPolicy;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.StateMessages;
import io.ringkv.manager.state.command.ActivateLevel;
import io.ringkv.manager.state.command.ChangeAccess;
import io.ringkv.manager.state.command.ConfirmDeletion;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.manager.state.command.OrderDeletion;
import io.ringkv.manager.state.command.PlaceShards;
import io.ringkv.manager.state.command.RaiseLevel;
import io.ringkv.manager.state.command.RecoverShard;
import io.ringkv.manager.state.command.SetLeaderZones;
import io.ringkv.manager.state.command.SetReplicationFactor;
import io.ringkv.manager.state.command.SetSplitPolicy;
import io.ringkv.manager.state.command.SettleLeaders;
import io.ringkv.manager.state.command.membership.AdvanceManagerChange;
import io.ringkv.manager.state.command.membership.ForgetStandby;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.manager.state.command.membership.StartManagerChange;
import io.ringkv.manager.state.command.operation.AdvanceOperation;
import io.ringkv.manager.state.command.operation.CancelOperation;
import io.ringkv.manager.state.command.operation.PauseOperations;
import io.ringkv.manager.state.command.operation.PublishSplit;
import io.ringkv.manager.state.command.operation.StartOperation;
import io.ringkv.manager.state.command.operation.UndoOperation;
import io.ringkv.manager.state.command.server.CountMaintenance;
import io.ringkv.manager.state.command.server.DrainServer;
import io.ringkv.manager.state.command.server.EndMaintenance;
import io.ringkv.manager.state.command.server.MaintainServer;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RegisterServer;
import io.ringkv.manager.state.command.server.RemoveServer;
import io.ringkv.manager.state.message.OperationMessages;
import io.ringkv.manager.state.message.UnreadableLogException;

/** Encodes and decodes entries of the manager's log. */
public final class EntryCodec {

    /** The only format so far. */
    public static final int FORMAT = 1;

    private EntryCodec() {}

    /** The bytes of an entry. */
    public static byte[] encode(LoggedCommand logged) {
        return toMessage(logged).toByteArray();
    }

    /**
     * The entry in these bytes.
     *
     * @throws UnreadableLogException if any part of it is not known to this version or not valid
     */
    public static LoggedCommand decode(byte[] bytes) {
        try {
            ManagerEntry entry = ManagerEntry.parseFrom(bytes);
            checkKnown(entry);
            LoggedCommand logged = new LoggedCommand(
                    entry.getLevel(),
                    entry.getWallMillis(),
                    IdMessages.managerId(entry.getProposer()),
                    entry.getDecidedInTerm(),
                    entry.getExpectedRingEpoch(),
                    command(entry));
            // Fields and enum values that this version does not know would be lost on the way back.
            if (!toMessage(logged).equals(entry)) {
                throw UnreadableLogException.unknown("a manager entry has fields that this version does not know");
            }
            return logged;
        } catch (InvalidProtocolBufferException | IllegalArgumentException | RingKvException e) {
            throw new UnreadableLogException("a manager entry of " + bytes.length + " bytes is not valid", e);
        }
    }

    private static void checkKnown(ManagerEntry entry) {
        if (entry.getFormat() != FORMAT) {
            throw UnreadableLogException.unknown(
                    "manager log format " + entry.getFormat() + " (known: " + FORMAT + ")");
        }
        knownLevel(entry.getLevel());
    }

    /** Returns the level of an entry or snapshot if this version knows it. */
    static int knownLevel(int level) {
        if (!FeatureLevel.isKnown(level)) {
            throw UnreadableLogException.unknown(
                    "manager log level " + level + " (known: 1 to " + ClusterState.HIGHEST_LEVEL + ")");
        }
        return level;
    }

    private static ClusterCommand command(ManagerEntry entry) {
        return switch (entry.getCommandCase()) {
            case CREATE_CLUSTER ->
                new CreateCluster(
                        StateMessages.fromMessage(entry.getCreateCluster().getFounding()));
            case REGISTER_SERVER ->
                RegisterServer.of(
                        entry.getRegisterServer().getServer(),
                        entry.getRegisterServer().getVersion(),
                        entry.getRegisterServer().getLevelHighest());
            case PLACE_SHARDS ->
                new PlaceShards(Lists.transform(entry.getPlaceShards().getShardsList(), StateMessages::fromMessage));
            case MARK_SERVER -> MarkServer.of(entry.getMarkServer());
            case SETTLE_LEADERS ->
                new SettleLeaders(Lists.transform(entry.getSettleLeaders().getShardsList(), ShardId::new));
            case RAISE_LEVEL ->
                new RaiseLevel(
                        knownLevel(entry.getRaiseLevel().getLevel()),
                        Lists.transform(entry.getRaiseLevel().getManagersList(), IdMessages::managerId));
            case ACTIVATE_LEVEL -> new ActivateLevel(entry.getActivateLevel().getLevel());
            case DRAIN_SERVER -> DrainServer.of(entry.getDrainServer());
            case MAINTAIN_SERVER -> MaintainServer.of(entry.getMaintainServer());
            case END_MAINTENANCE -> EndMaintenance.of(entry.getEndMaintenance());
            case COUNT_MAINTENANCE -> CountMaintenance.of(entry.getCountMaintenance());
            case REMOVE_SERVER -> RemoveServer.of(entry.getRemoveServer());
            case SET_REPLICATION_FACTOR ->
                new SetReplicationFactor(entry.getSetReplicationFactor().getReplicationFactor());
            case START_OPERATION ->
                new StartOperation(
                        OperationMessages.fromMessage(entry.getStartOperation().getOrder()));
            case ADVANCE_OPERATION -> AdvanceOperation.of(entry.getAdvanceOperation());
            case UNDO_OPERATION -> UndoOperation.of(entry.getUndoOperation());
            case CANCEL_OPERATION ->
                new CancelOperation(entry.getCancelOperation().getNumber());
            case PAUSE_OPERATIONS ->
                new PauseOperations(entry.getPauseOperations().getPaused());
            case ORDER_CLEANING -> OrderDeletion.of(entry.getOrderCleaning());
            case CONFIRM_CLEANING -> ConfirmDeletion.of(entry.getConfirmCleaning());
            case REGISTER_STANDBY ->
                RegisterStandby.of(entry.getRegisterStandby().getManager());
            case FORGET_STANDBY ->
                new ForgetStandby(IdMessages.managerId(entry.getForgetStandby().getManagerId()));
            case START_MANAGER_CHANGE -> StartManagerChange.of(entry.getStartManagerChange());
            case ADVANCE_MANAGER_CHANGE -> AdvanceManagerChange.of(entry.getAdvanceManagerChange());
            case RECOVER_SHARD -> RecoverShard.of(entry.getRecoverShard());
            case PUBLISH_SPLIT -> PublishSplit.of(entry.getPublishSplit());
            case SET_SPLIT_POLICY -> new SetSplitPolicy(SplitPolicy.of(entry.getSetSplitPolicy()));
            case SET_LEADER_ZONES ->
                new SetLeaderZones(entry.getSetLeaderZones().getZonesList());
            case CHANGE_ACCESS -> ChangeAccess.of(entry.getChangeAccess());
            case COMMAND_NOT_SET ->
                throw UnreadableLogException.unknown("a manager entry holds no command that this version knows");
        };
    }

    private static ManagerEntry toMessage(LoggedCommand logged) {
        ManagerEntry.Builder entry = ManagerEntry.newBuilder()
                .setFormat(FORMAT)
                .setLevel(logged.level())
                .setWallMillis(logged.wallMillis())
                .setProposer(logged.proposer().value())
                .setDecidedInTerm(logged.decidedInTerm())
                .setExpectedRingEpoch(logged.expectedRingEpoch());
        return logged.command().writeTo(entry).build();
    }
}
