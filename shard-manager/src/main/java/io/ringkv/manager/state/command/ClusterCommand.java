package io.ringkv.manager.state.command;

import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;

/** A command in the manager's log. */
public sealed interface ClusterCommand
        permits CreateCluster,
                RegisterServer,
                PlaceShards,
                MarkServer,
                SettleLeaders,
                RaiseLevel,
                ActivateLevel,
                DrainServer,
                MaintainServer,
                EndMaintenance,
                CountMaintenance,
                RemoveServer,
                SetReplicationFactor,
                StartOperation,
                AdvanceOperation,
                UndoOperation,
                CancelOperation,
                PauseOperations,
                OrderDeletion,
                ConfirmDeletion,
                RegisterStandby,
                ForgetStandby,
                StartManagerChange,
                AdvanceManagerChange,
                RecoverShard,
                PublishSplit,
                SetSplitPolicy,
                SetLeaderZones,
                ChangeAccess {

    /**
     * Evaluates this command against the state. Never throws for a refusal, because every member applies, and may
     * replay, whatever was logged.
     */
    Decision decide(ClusterState state);

    /**
     * Whether this is a decision of the leader, made by what it observed, and therefore void if leadership changed hands
     * before it was logged.
     */
    boolean isLeadersDecision();

    /** Calls the case for the type of this command. */
    <R> R match(Cases<R> cases);

    /**
     * One function per type of command.
     *
     * @param <R> what they give
     */
    interface Cases<R> {
        /** Creates the cluster. */
        R create(CreateCluster command);

        /** A server makes itself known. */
        R register(RegisterServer command);

        /** Initial placement. */
        R place(PlaceShards command);

        /** Marks a server as up or DOWN. */
        R mark(MarkServer command);

        /** First leaders need no more moving. */
        R settle(SettleLeaders command);

        /** Raises the cluster's feature level. */
        R raiseLevel(RaiseLevel command);

        /** All shards have reached a feature level. */
        R activateLevel(ActivateLevel command);

        /** Starts or stops draining a server. */
        R drain(DrainServer command);

        /** Starts or ends a server's maintenance. */
        R maintain(MaintainServer command);

        /** The time of a maintenance is over. */
        R endMaintenance(EndMaintenance command);

        /** Part of the time of a maintenance is over. */
        R countMaintenance(CountMaintenance command);

        /** Removes a server. */
        R remove(RemoveServer command);

        /** Shards shall have so many replicas. */
        R setReplicationFactor(SetReplicationFactor command);

        /** An operation begins. */
        R start(StartOperation command);

        /** A step of an operation is over. */
        R advance(AdvanceOperation command);

        /** An operation is to be undone. */
        R undo(UndoOperation command);

        /** Cancels an operation. */
        R cancel(CancelOperation command);

        /** Operations are to wait, or to go on. */
        R pause(PauseOperations command);

        /** A replica that belongs nowhere is to be deleted. */
        R orderDeletion(OrderDeletion command);

        /** A replica was deleted. */
        R confirmDeletion(ConfirmDeletion command);

        /** A manager stands by. */
        R registerStandby(RegisterStandby command);

        /** Removes a standby. */
        R forgetStandby(ForgetStandby command);

        /** A member of the manager group is to come or to go. */
        R startManagerChange(StartManagerChange command);

        /** A change of members went on or ended. */
        R advanceManagerChange(AdvanceManagerChange command);

        /** Recovers a shard from one replica, with data loss. */
        R recover(RecoverShard command);

        /** Publishes both halves of a split. */
        R publishSplit(PublishSplit command);

        /** Changes the settings for automatic splits. */
        R setSplitPolicy(SetSplitPolicy command);

        /** Changes the zones in which leaders are preferred. */
        R setLeaderZones(SetLeaderZones command);

        /** Users, roles or authentication change. */
        R changeAccess(ChangeAccess command);
    }
}
