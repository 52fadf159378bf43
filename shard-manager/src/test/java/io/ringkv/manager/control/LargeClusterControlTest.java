package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.loop.ManagerControl;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.process.address.ManagerAddressBook;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The manager of a large cluster follows its log once per tick. Invariant: that delay never makes it refuse a server,
 * act after it has lost its leadership, or propose a step twice.
 */
class LargeClusterControlTest {
    private static final int SERVERS = 70;
    private static final ManagerId SELF = new ManagerId(1);

    private final MemoryLog log = new MemoryLog();
    private final ShardMapPublisher maps = new ShardMapPublisher();
    private final ManualTicks thread = new ManualTicks();
    private final ManagerControl control = new ManagerControl(
            SELF,
            new ControlSettings(
                    new LivenessLimits(500, 3_000, 10_000), 3, 2_000, 30_000, 4, 100, OperationSettings.DEFAULTS),
            log,
            member -> true,
            maps,
            new ManagerAddressBook(),
            () -> new GroupId(UUID.randomUUID()),
            InstantSource.system(),
            () -> 0,
            thread);
    private long sequence;

    @BeforeEach
    void registerServers() {
        log.leadIn(3, SELF);
        control.start();
        apply(new CreateCluster(Clusters.bootstrapRecord(SERVERS, SERVERS, 3)));
        for (int number = 1; number <= SERVERS; number++) {
            apply(Clusters.register(number));
        }
        tick();
    }

    @AfterEach
    void stop() throws InterruptedException {
        Threads.end(thread);
    }

    @Test
    void publishesOneMapForAllEventsOfATick() {
        AtomicInteger published = new AtomicInteger();
        maps.addListener(published::incrementAndGet);
        for (int number = 1; number <= 20; number++) {
            assertThat(beat(number, 0).getRingEpoch())
                    .isEqualTo(maps.current().orElseThrow().ringEpoch());
            control.logChanged();
            beat(number, 0);
        }
        tick();

        assertThat(published).hasValue(1);
        assertThat(maps.current().orElseThrow().ringEpoch())
                .isEqualTo(log.state().ringEpoch());
        assertThat(log.entries)
                .filteredOn(entry -> entry.command() instanceof MarkServer)
                .hasSize(20);
    }

    @Test
    void keepsActingWhenAServerHasANewerMapFromAnotherManager() {
        apply(Clusters.register(SERVERS + 1));
        beat(1, log.state().ringEpoch());

        assertThat(log.state().stateOf(Clusters.server(1))).isEqualTo(ServerState.ACTIVE);
    }

    @Test
    void takesInAServerThatReportsBeforeTheNextTick() {
        apply(Clusters.register(SERVERS + 1));
        assertThat(beat(SERVERS + 1, 0).hasRefusal()).isFalse();
        tick();
        beat(SERVERS + 1, 0);

        assertThat(log.state().stateOf(Clusters.server(SERVERS + 1))).isEqualTo(ServerState.ACTIVE);
    }

    @Test
    void stopsLeadingAtOnce() {
        log.follow(4, null);
        control.logChanged();

        assertThat(beat(1, 0).getNotLeader()).isTrue();
    }

    private void apply(ClusterCommand command) {
        CompletableFuture.runAsync(
                        () -> {
                            var unused = log.propose(new LoggedCommand(1, 1, SELF, 0, 0, command));
                        },
                        thread)
                .join();
        control.logChanged();
    }

    private void tick() {
        CompletableFuture.runAsync(thread.tick, thread).join();
    }

    private HeartbeatReply beat(int server, long ringEpochSeen) {
        return control.heartbeat(HeartbeatRequest.newBuilder()
                        .setClusterId(IdMessages.toBytes(Clusters.CLUSTER))
                        .setServerId(server)
                        .setBootId(1)
                        .setSequence(++sequence)
                        .setRingEpochSeen(ringEpochSeen)
                        .build())
                .toCompletableFuture()
                .join();
    }

    private static final class ManualTicks extends ScheduledThreadPoolExecutor {
        Runnable tick = () -> {};

        ManualTicks() {
            super(1);
        }

        @Override
        public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
            tick = task;
            return schedule(() -> {}, 0, unit);
        }
    }
}
