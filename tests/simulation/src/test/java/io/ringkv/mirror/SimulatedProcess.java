package io.ringkv.mirror;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The connections and threads of one command. Any of its calls may fail, lose its reply, arrive late, or be its last.
 */
final class SimulatedProcess implements Workers {
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final int CALLS_MAX = 50_000;

    /** What happens to a call. */
    enum Fault {
        NONE,
        REFUSED,
        REPLY_LOST,
        /** It times out, and takes effect a few calls later. */
        LATE,
        KILLED_BEFORE,
        KILLED_AFTER
    }

    /** Everything else that goes on. */
    interface World extends NanoClock {
        /** It may first let other things happen, even whole commands. */
        Fault beforeCall(SimulatedProcess process);

        Reply execute(
                SimulatedProcess process, SimulatedCluster cluster, ShardId shard, OperationType type, ByteString body);

        void later(Runnable call);

        /**
         * A process may pause here for long, because the managers cannot see what happens to its keyspace meanwhile.
         */
        void beforeChangeOfUsers(SimulatedProcess process);

        /** A command changes the users of a keyspace. */
        void install(SimulatedCluster cluster, String name, AccessRules users);

        void sleep(SimulatedProcess process, long millis);
    }

    private final World world;
    private final RandomGenerator random;
    private final List<Runnable> timers = new ArrayList<>();
    int calls;
    boolean isKilled;

    SimulatedProcess(World world, RandomGenerator random) {
        this.world = world;
        this.random = random;
    }

    TargetCluster target(SimulatedCluster cluster) {
        Connection connection = new Connection(cluster);
        return new TargetCluster(connection, connection, Progress.NONE, random, TIMEOUT, world);
    }

    SourceCluster source(SimulatedCluster cluster) {
        Connection connection = new Connection(cluster);
        return new SourceCluster(connection, connection, cluster.address, TIMEOUT, world);
    }

    KeyspaceCalls keyspace(SimulatedCluster cluster, String name) {
        return new Connection(cluster).keyspace(name, TIMEOUT);
    }

    private <T> CompletableFuture<T> send(Supplier<T> call) {
        if (++calls > CALLS_MAX) {
            throw new AssertionError("The command does not end");
        }
        Fault fault = isKilled ? Fault.KILLED_BEFORE : world.beforeCall(this);
        isKilled = fault == Fault.KILLED_BEFORE || fault == Fault.KILLED_AFTER;
        try {
            if (fault == Fault.NONE) {
                return CompletableFuture.completedFuture(call.get());
            } else if (fault == Fault.LATE) {
                world.later(() -> {
                    var unused = call.get();
                });
            } else if (fault == Fault.REPLY_LOST || fault == Fault.KILLED_AFTER) {
                var unused = call.get();
            }
        } catch (RingKvException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        return CompletableFuture.failedFuture(
                new RingKvException(isKilled ? ErrorCode.CLIENT_CLOSED : ErrorCode.OUTCOME_UNKNOWN, "No answer"));
    }

    @Override
    public Executor quick(String name) {
        return Runnable::run;
    }

    @Override
    public Executor slow(String name) {
        return Runnable::run;
    }

    @Override
    public void repeat(long millis, Runnable task) {
        timers.add(task);
    }

    @Override
    public void sleep(long millis) {
        if (isKilled) {
            throw new RingKvException(ErrorCode.CLIENT_CLOSED, "Killed");
        }
        world.sleep(this, millis);
        timers.forEach(Runnable::run);
    }

    @Override
    public void stop() {
        timers.clear();
    }

    private final class Connection implements Shards, ShardCalls, ClusterUsers {
        private final SimulatedCluster cluster;

        Connection(SimulatedCluster cluster) {
            this.cluster = cluster;
        }

        @Override
        public ShardMap map() {
            return cluster.map;
        }

        @Override
        public KeyspaceCalls keyspace(String name, Duration timeout) {
            return new KeyspaceCalls(this, name, timeout);
        }

        @Override
        public CompletableFuture<Reply> call(ShardId shard, OperationType type, MessageLite body, Duration timeout) {
            return call(shard, type, body.toByteString());
        }

        @Override
        public CompletableFuture<Reply> call(OperationRequest request) {
            OperationRequest.Target.Keys keys = (OperationRequest.Target.Keys) request.target();
            return call(
                    Objects.requireNonNull(cluster.map.shardFor(keys.first())).id(), request.type(), request.body());
        }

        private CompletableFuture<Reply> call(ShardId shard, OperationType type, ByteString body) {
            return send(() -> {
                if (shard.value() == cluster.lostShard) {
                    throw new RingKvException(ErrorCode.UNAVAILABLE, "The shard is lost");
                }
                return world.execute(SimulatedProcess.this, cluster, shard, type, body);
            });
        }

        @Override
        public CompletableFuture<AccessRules> read(String keyspace) {
            return send(cluster::rules);
        }

        private void change(Runnable change) {
            world.beforeChangeOfUsers(SimulatedProcess.this);
            Waits.result(send(() -> {
                change.run();
                return true;
            }));
        }

        @Override
        public void setTicket(String keyspace, long ticket) {
            change(() -> cluster.setTicket(keyspace, ticket));
        }

        @Override
        public Runnable prepare(String keyspace, AccessRules users, boolean endsFormer, long ticket) {
            return () -> change(() -> {
                cluster.useTicket(keyspace, ticket);
                world.install(cluster, keyspace, users);
            });
        }

        @Override
        public Runnable prepareSuccession(String keyspace, AccessRules users, List<Long> ids, long ticket) {
            return prepare(keyspace, users, true, ticket);
        }

        /** Like every change of a keyspace's rules, it ends the ticket. */
        @Override
        public void confirm(String keyspace, ConfirmedKeyspace confirmation) {
            setTicket(keyspace, 0);
        }

        /** The simulated tenants have no certificates. */
        @Override
        public void resume(String keyspace, List<Long> ids, List<DeletedKeyspace> earlier, long ticket) {
            change(() -> cluster.useTicket(keyspace, ticket));
        }

        @Override
        public AccessRules users(Duration timeout) {
            throw new UnsupportedOperationException("Only backups and restores call this");
        }

        @Override
        public void installUsers(AccessRules rules, Duration timeout) {
            throw new UnsupportedOperationException("Only backups and restores call this");
        }

        @Override
        public CompletableFuture<Reservation> reserve(ShardId shard, Duration timeout) {
            throw new UnsupportedOperationException("Only backups and restores call this");
        }

        @Override
        public CompletableFuture<Reply> call(Reservation reservation, TxnOp operation, Duration timeout) {
            throw new UnsupportedOperationException("Only backups and restores call this");
        }
    }
}
