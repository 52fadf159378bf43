package io.ringkv.server.agent;

import io.grpc.stub.StreamObserver;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.time.NanoClock;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.PeerReport;
import io.ringkv.rpc.Vitals;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.server.fake.FakeReplicaHost;
import io.ringkv.store.disk.DiskSpace;
import io.ringkv.support.time.Scheduler;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Creates agents and fake managers, and closes them after each test. */
abstract class AgentWithManagers {
    static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));
    static final ClusterId OTHER = new ClusterId(new UUID(2, 2));
    static final ServerId SELF = new ServerId(42);

    /** How far the clock of the agents is ahead. */
    final AtomicLong skippedNanos = new AtomicLong();

    long watchIdleMillis = 3_000;

    @TempDir
    Path directory;

    final EventLoops loops = EventLoops.start(1, "test-loop");
    final FakeReplicaHost host = new FakeReplicaHost();
    private final Scheduler scheduler = new Scheduler();
    final List<AutoCloseable> open = new ArrayList<>();
    final List<ClusterId> joined = new CopyOnWriteArrayList<>();
    final List<RingKvException> refusals = new CopyOnWriteArrayList<>();
    volatile String waitsFor = "";
    ShardMapPublisher maps = new ShardMapPublisher();

    @AfterEach
    void close() throws Exception {
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
        scheduler.close();
        loops.close();
    }

    static ClusterStatus status(ServerClusterService service) {
        CompletableFuture<ClusterStatus> answer = Unary.<GetStatusRequest, ClusterStatus>call(
                (GetStatusRequest request, StreamObserver<ClusterStatus> reply) -> service.getStatus(request, reply),
                GetStatusRequest.getDefaultInstance());
        return answer.orTimeout(30, TimeUnit.SECONDS).join();
    }

    FakeManager manager(int number) {
        FakeManager manager = new FakeManager(CLUSTER, number, loops);
        open.add(manager);
        return manager;
    }

    static void publish(long ringEpoch, FakeManager... managers) {
        for (FakeManager manager : managers) {
            manager.maps.publish(FakeManager.map(CLUSTER, ringEpoch, managers));
        }
    }

    ManagerAgent agent(@Nullable ClusterId cluster, FakeManager... known) {
        List<HostPort> addresses = new ArrayList<>();
        for (FakeManager manager : known) {
            addresses.add(HostPort.parse(manager.address()));
        }
        ManagerAgent agent = new ManagerAgent(
                new AgentSettings(addresses, 20, 5, 1_000, 5, 40, watchIdleMillis),
                new AgentIdentity(
                        io.ringkv.rpc.ServerRecord.newBuilder()
                                .setServerId(SELF.value())
                                .setClientAddress("127.0.0.1:7")
                                .setPeerAddress("127.0.0.1:8")
                                .setRaftAddress("127.0.0.1:9")
                                .build(),
                        cluster,
                        77,
                        "test",
                        1,
                        false),
                host,
                new ServerVitals(
                        DiskSpace.UNKNOWN,
                        new FixedHeap(),
                        NanoClock.system(),
                        InstantSource.system(),
                        Vitals::newBuilder),
                maps,
                new ShardMapFile(directory.resolve("shardmap")),
                () -> List.of(PeerReport.newBuilder()
                        .setServerId(9)
                        .setSilentMillis(7)
                        .build()),
                loops,
                scheduler.newLane(),
                () -> System.nanoTime() + skippedNanos.get(),
                new Recorder());
        open.add(agent);
        return agent;
    }

    private final class Recorder implements AgentListener {

        @Override
        public void joined(ClusterId cluster, ServerRecord server) {
            joined.add(cluster);
        }

        @Override
        public void waits(@Nullable RingKvException reason) {
            waitsFor = reason == null ? "" : String.valueOf(reason.getMessage());
        }

        @Override
        public void refused(RingKvException reason) {
            refusals.add(reason);
        }
    }
}
