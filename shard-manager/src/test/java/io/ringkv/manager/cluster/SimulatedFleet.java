package io.ringkv.manager.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.ringkv.common.FeatureLevel;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.CoordinationGrpc;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.RegisterReply;
import io.ringkv.rpc.RegisterRequest;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ShardMapUpdate;
import io.ringkv.rpc.WatchShardMapRequest;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Servers without data, in four zones. Each has its own connections to the managers, sends a heartbeat every 500 ms and
 * watches the shard map. All run on one event loop.
 */
final class SimulatedFleet implements AutoCloseable {
    static final String THREAD = "fleet";
    private static final int ZONES = 4;
    private static final int HEARTBEAT_MILLIS = 500;

    /**
     * Leaves the maps unparsed. Parsing one for each server would stall the event loop until the managers close its
     * connections.
     */
    private static final MethodDescriptor<WatchShardMapRequest, Empty> WATCH =
            ClusterGrpc.getWatchShardMapMethod().toBuilder(
                            ProtoUtils.marshaller(WatchShardMapRequest.getDefaultInstance()),
                            ProtoUtils.marshaller(Empty.getDefaultInstance()))
                    .build();

    final LongAdder heartbeats = new LongAdder();
    final Map<String, Integer> failedCalls = new ConcurrentHashMap<>();
    final LongAdder updates = new LongAdder();
    final LongAdder updateBytes = new LongAdder();
    final LongAdder fences = new LongAdder();

    private final ManagerGroup managers;
    private final EventLoops loops = EventLoops.start(1, THREAD);
    private final List<Server> servers;
    private final Map<Integer, SimulatedShard> shards = new HashMap<>();
    private volatile boolean isZoneLost;

    SimulatedFleet(ManagerGroup managers, int count) {
        this.managers = managers;
        servers = LongStream.rangeClosed(1, count).mapToObj(Server::new).toList();
        servers.forEach(server -> server.callIn(server.id * 10));
    }

    void loseZone() {
        isZoneLost = true;
    }

    private boolean isAlive(long server) {
        return !isZoneLost || server % ZONES != 0;
    }

    long shardsWithThreeLiveVoters() {
        return CompletableFuture.supplyAsync(
                        () -> shards.values().stream()
                                .filter(shard -> shard.liveVoters() >= 3)
                                .count(),
                        loops.group())
                .join();
    }

    @Override
    public void close() {
        servers.forEach(server -> server.channels.close());
        loops.close();
    }

    private final class Server {
        private final long id;
        private final ChannelCache channels = new ChannelCache(loops, 8);
        private final Set<SimulatedShard> replicas = new LinkedHashSet<>();
        private ByteString cluster = ByteString.EMPTY;
        private long sequence;
        private long ringEpochSeen;

        Server(long id) {
            this.id = id;
        }

        void callIn(long millis) {
            var unused = loops.group().schedule(this::call, millis, TimeUnit.MILLISECONDS);
        }

        private void call() {
            if (!isAlive(id)) {
                channels.close();
                return;
            }
            CoordinationGrpc.CoordinationStub leader = CoordinationGrpc.newStub(
                    channels.to(HostPort.parse(managers.peerAddress(Math.max(0, managers.leader())))));
            if (cluster.isEmpty()) {
                // Nothing connects to these addresses.
                String host = "127.1." + id / 250 + "." + (id % 250 + 1);
                leader.register(
                        RegisterRequest.newBuilder()
                                .setVersion("simulated")
                                .setLevelHighest(FeatureLevel.HIGHEST)
                                .setBootId(id)
                                .setServer(ServerRecord.newBuilder()
                                        .setServerId(id)
                                        .setZone("zone-" + id % ZONES)
                                        .setClientAddress(host + ":7400")
                                        .setPeerAddress(host + ":7401")
                                        .setRaftAddress(host + ":7402"))
                                .build(),
                        observer(this::registered, () -> callIn(HEARTBEAT_MILLIS)));
            } else {
                HeartbeatRequest.Builder request = HeartbeatRequest.newBuilder()
                        .setClusterId(cluster)
                        .setServerId(id)
                        .setBootId(id)
                        .setRingEpochSeen(ringEpochSeen)
                        .setSequence(++sequence);
                replicas.forEach(shard -> request.addReplicas(shard.reportOf(id)));
                leader.heartbeat(request.build(), observer(this::obey, () -> callIn(HEARTBEAT_MILLIS)));
            }
        }

        private void registered(RegisterReply reply) {
            cluster = reply.getClusterId();
            if (!cluster.isEmpty()) {
                ClientCalls.asyncServerStreamingCall(
                        channels.to(HostPort.parse(managers.addresses().get((int) (id % 3))))
                                .newCall(WATCH, CallOptions.DEFAULT),
                        WatchShardMapRequest.getDefaultInstance(),
                        observer(
                                (Empty update) -> {
                                    update.getUnknownFields()
                                            .getField(ShardMapUpdate.RING_EPOCH_FIELD_NUMBER)
                                            .getVarintList()
                                            .forEach(epoch -> ringEpochSeen = epoch);
                                    updates.increment();
                                    updateBytes.add(update.getSerializedSize());
                                },
                                () -> {}));
            }
        }

        private void obey(HeartbeatReply reply) {
            heartbeats.increment();
            for (Instruction told : reply.getInstructionsList()) {
                SimulatedShard shard = shards.computeIfAbsent(
                        told.getShard(), first -> new SimulatedShard(told, SimulatedFleet.this::isAlive));
                shard.obey(id, told);
                fences.add(told.hasFence() ? 1 : 0);
                if (told.hasClean()) {
                    replicas.remove(shard);
                } else {
                    replicas.add(shard);
                }
            }
        }

        private <T> StreamObserver<T> observer(Consumer<T> onReply, Runnable onEnd) {
            return new StreamObserver<>() {
                @Override
                public void onNext(T reply) {
                    onReply.accept(reply);
                }

                @Override
                public void onError(Throwable failure) {
                    if (isAlive(id)) {
                        failedCalls.merge(failure.toString(), 1, Integer::sum);
                    }
                    onEnd.run();
                }

                @Override
                public void onCompleted() {
                    onEnd.run();
                }
            };
        }
    }
}
