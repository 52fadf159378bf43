package io.ringkv.manager.state.event;

import io.ringkv.manager.state.ClusterMachine;
import io.ringkv.manager.state.ClusterState;

/** An event in the cluster's history, which records a change made by a command. */
public sealed interface ClusterEvent
        permits ClusterCreated,
                ServerRegistered,
                ShardsPlaced,
                ServerMarked,
                LeadersSettled,
                LevelRaised,
                LevelActivated,
                ServerDrainSet,
                MaintenanceSet,
                ServerRemoved,
                ReplicationFactorSet,
                OperationChanged,
                ReplicasChanged,
                OperationsPaused,
                DeletionOrdered,
                DeletionDone,
                StandbyRegistered,
                ManagerMoved,
                StandbyForgotten,
                ManagersChanged,
                ShardRecovered,
                ShardSplit,
                SplitPolicySet,
                LeaderZonesSet,
                AccessChanged {

    /** The state after this event; epoch and history are the concern of {@link ClusterMachine}. */
    ClusterState foldInto(ClusterState state);

    /** Whether the published shard map differs after this event. */
    boolean isPublished();

    /** Calls the case for the type of this event. */
    <R> R match(Cases<R> cases);

    /**
     * One function per type of event.
     *
     * @param <R> what they give
     */
    interface Cases<R> {
        /** The cluster was created. */
        R created(ClusterCreated event);

        /** A server registered, or updated its registration. */
        R registered(ServerRegistered event);

        /** Initial placement was made. */
        R placed(ShardsPlaced event);

        /** A server changed its state. */
        R marked(ServerMarked event);

        /** First leaders are settled. */
        R settled(LeadersSettled event);

        /** The cluster's feature level was raised. */
        R levelRaised(LevelRaised event);

        /** All shards have reached a feature level. */
        R levelActivated(LevelActivated event);

        /** The draining of a server started or stopped. */
        R drainSet(ServerDrainSet event);

        /** The maintenance of a server was set or ended. */
        R maintenanceSet(MaintenanceSet event);

        /** A server is no part of the cluster any more. */
        R removed(ServerRemoved event);

        /** Shards are to have another number of replicas. */
        R replicationFactorSet(ReplicationFactorSet event);

        /** An operation began, went on, or ended. */
        R operationChanged(OperationChanged event);

        /** A shard has other voters. */
        R replicasChanged(ReplicasChanged event);

        /** Operations wait, or go on. */
        R paused(OperationsPaused event);

        /** A replica is to be deleted. */
        R deletionOrdered(DeletionOrdered event);

        /** A replica was deleted, or its server was removed. */
        R deletionDone(DeletionDone event);

        /** A standby registered. */
        R standbyRegistered(StandbyRegistered event);

        /** A member of the manager group has new addresses. */
        R managerMoved(ManagerMoved event);

        /** A standby was removed. */
        R standbyForgotten(StandbyForgotten event);

        /** A change of members of the manager group began, went on or ended. */
        R managersChanged(ManagersChanged event);

        /** A shard was recovered from one replica, with data loss. */
        R recovered(ShardRecovered event);

        /** A shard was split. */
        R split(ShardSplit event);

        /** The settings for automatic splits changed. */
        R splitPolicySet(SplitPolicySet event);

        /** The zones in which leaders are preferred changed. */
        R leaderZonesSet(LeaderZonesSet event);

        /** The access rules changed. */
        R accessChanged(AccessChanged event);
    }
}
