package io.ringkv.server.main;

import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.instruction.DiskSteps;
import io.ringkv.store.disk.DiskSpace;
import io.ringkv.store.engine.ReplicaEngines;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.budget.EngineServices;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Hooks for wrapping the components of a server that determine what clients see. A program that embeds a server can use
 * them to observe a component, or to break it and prove that a test notices.
 *
 * <p>Use one instance per server. Each method except {@link #calls} is called once, during startup.
 */
public interface ServerParts {
    /** The standard components, unwrapped. */
    ServerParts STANDARD = new ServerParts() {};

    /** Creates the engines that apply the log. */
    default ShardEngines engines(EngineServices services) {
        return new ReplicaEngines(services);
    }

    /** The time of day of this server's machine. */
    default InstantSource wallClock() {
        return InstantSource.system();
    }

    /** The monotonic clock of this server's replicas, from which shard time counts. */
    default NanoClock replicaClock() {
        return NanoClock.system();
    }

    /** Wraps the measurement of the disk that decides whether this server accepts writes that add data. */
    default DiskSpace diskSpace(DiskSpace space) {
        return space;
    }

    /** Is told of each durable step of creating or deleting a replica. */
    default DiskSteps diskSteps() {
        return DiskSteps.UNWATCHED;
    }

    /** Wraps the barrier that linearizable client reads wait for. */
    default ReadBarrier barrier(ReadBarrier barrier) {
        return barrier;
    }

    /** Wraps the calls with which a shard's leader finishes transactions and reads leases. Called for each use. */
    default ShardCalls calls(ShardCalls calls) {
        return calls;
    }

    /** Wraps the replica host that serves client requests. */
    default ReplicaHost replicas(ReplicaHost replicas) {
        return replicas;
    }

    /**
     * Wraps the replica host that reports to the manager and executes its instructions.
     *
     * @param maps supplies this server's current shard map; empty until the first one arrives
     */
    default ReplicaHost instructed(ReplicaHost replicas, Supplier<Optional<ShardMap>> maps) {
        return replicas;
    }
}
