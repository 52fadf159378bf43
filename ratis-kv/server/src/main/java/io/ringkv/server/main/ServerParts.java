package io.ringkv.server.main;

import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.engine.ReplicaEngines;
import io.ringkv.server.engine.ShardEngines;
import io.ringkv.server.replica.ReplicaHost;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The parts of a server that decide what clients see, as they are put together. Whoever starts a server in another program
 * may put something around them, to watch them or to prove that a test sees what becomes of a server without them.
 *
 * <p>One object per server. Each method is called once, while the server starts.
 */
public interface ServerParts {
    /** A server as it is meant to be. */
    ServerParts STANDARD = new ServerParts() {};

    /** Makes the engines that apply the log. */
    default ShardEngines engines(ReplicaEngines.Services services) {
        return new ReplicaEngines(services);
    }

    /** What linearizable reads of clients wait for. */
    default ReadBarrier barrier(ReadBarrier barrier) {
        return barrier;
    }

    /** The replicas as the requests of clients reach them. */
    default ReplicaHost replicas(ReplicaHost replicas) {
        return replicas;
    }

    /**
     * The replicas as the manager hears of them and instructs them.
     *
     * @param maps gives the shard map that this server knows; empty before the first
     */
    default ReplicaHost instructed(ReplicaHost replicas, Supplier<Optional<ShardMap>> maps) {
        return replicas;
    }
}
