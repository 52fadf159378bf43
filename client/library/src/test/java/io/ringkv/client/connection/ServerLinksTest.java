package io.ringkv.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.client.fake.ManualLoop;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ServerFrame;
import io.ringkv.rpc.Welcome;
import io.ringkv.rpc.support.HostPort;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerLinksTest {
    private static final ServerId SERVER = new ServerId(1);
    private static final ClusterId CLUSTER = new ClusterId(new UUID(2, 2));

    private final ManualLoop loop = new ManualLoop(0);
    private final ArrayDeque<ManualChannel> direct = new ArrayDeque<>();
    private final ArrayDeque<ManualChannel> detours = new ArrayDeque<>();
    private final Connector connector = new Connector() {
        @Override
        public ManagedChannel open(HostPort address) {
            direct.add(new ManualChannel());
            return direct.getLast();
        }

        @Override
        public Optional<ManagedChannel> openThrough(HostPort via, HostPort address) {
            detours.add(new ManualChannel());
            return Optional.of(detours.getLast());
        }
    };

    @Test
    void takesAServerForUnreachableOnlyAfterThreeFailedConnections() {
        ServerLinks links = links(address -> {
            throw new RingKvException(ErrorCode.CONNECTION_LOST, "Connection refused");
        });
        List<Boolean> unreachable = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            links.send(SERVER, new RecordedAttempt());
            assertThat(links.isUsable(SERVER)).isFalse();
            unreachable.add(links.isUnreachable(SERVER));
            loop.runFor(TimeUnit.SECONDS.toNanos(1));
        }

        assertThat(unreachable).containsExactly(false, false, true, true);
        assertThat(links.isUnreachable(SERVER)).as("after the backoff").isFalse();
    }

    @ParameterizedTest
    @CsvSource({"replies, answered", "silence, lost", "close, lost", "disconnect, lost"})
    void keepsADetourOpenForItsRepliesWhenAPausedServerReturns(String next, String outcome) {
        ServerLinks links = links(connector);
        links.send(SERVER, new RecordedAttempt());
        welcome(direct.getLast());
        runFor(1_000);
        ManualChannel detour = detours.getLast();
        welcome(detour);
        RecordedAttempt forwarded = new RecordedAttempt();
        links.send(SERVER, forwarded);
        runFor(200);

        welcome(direct.getLast());
        links.send(SERVER, new RecordedAttempt());
        runFor(200);

        assertThat(detour.requests).hasSize(1);
        assertThat(direct.getLast().requests).hasSize(1);
        assertThat(forwarded.outcome).isEmpty();

        switch (next) {
            case "replies" -> detour.answerAll();
            case "silence" -> runFor(600);
            case "close" -> links.close();
            default -> links.disconnect();
        }
        runFor(100);

        assertThat(forwarded.outcome).isEqualTo(outcome);
        assertThat(detour.isShutdown()).isTrue();
    }

    @Test
    void repeatsALostDetourWithinTheDefaultTimeoutButSeldomForADeadServer() {
        ServerLinks links = links(connector);
        links.send(SERVER, new RecordedAttempt());
        welcome(direct.getLast());
        runFor(1_000);

        detours.getLast().reset();
        runFor(1_300);

        assertThat(detours).hasSize(2);

        for (int tick = 0; tick < 600; tick++) {
            detours.getLast().reset();
            runFor(100);
        }

        assertThat(detours).hasSizeBetween(10, 25);
    }

    @Test
    void reachesAServerWhoseWelcomeHasBecomeSlowerThanTheIdleTimeout() {
        ServerLinks links = links(connector);
        RecordedAttempt waiting = new RecordedAttempt();
        links.send(SERVER, waiting);
        welcome(direct.getLast());
        runFor(1_200);
        ManualChannel probe = direct.getLast();
        assertThat(waiting.outcome).as("no request waits for the probe").isEqualTo("lost");
        assertThat(links.isUsable(SERVER)).isFalse();

        runFor(2_500);
        welcome(probe);
        runFor(100);

        assertThat(links.isUsable(SERVER)).isTrue();
        assertThat(direct).as("each connection costs the server a handshake").hasSize(2);
    }

    @Test
    void keepsASlowHandshakeGoingButLetsItsRequestsTryOtherServers() {
        ServerLinks links = links(connector);
        links.send(SERVER, new RecordedAttempt());
        welcome(direct.getLast());
        runFor(100);
        direct.getLast().reset();
        runFor(200);
        RecordedAttempt waiting = new RecordedAttempt();
        links.send(SERVER, waiting);
        ManualChannel slow = direct.getLast();

        runFor(900);
        assertThat(waiting.outcome).isEmpty();
        runFor(200);
        assertThat(waiting.outcome).isEqualTo("lost");
        assertThat(links.isUsable(SERVER)).isFalse();
        assertThat(detours).as("in case only the link is broken").hasSize(1);

        runFor(1_000);
        welcome(slow);
        runFor(100);

        assertThat(links.isUsable(SERVER)).isTrue();
        assertThat(direct.getLast()).isSameAs(slow);
        assertThat(slow.requests).as("a request that was reported as not sent").isEmpty();
    }

    @Test
    void triesADetourAfterResetsOnlyOnceTheServerIsUnreachable() {
        ServerLinks links = links(connector);
        links.send(SERVER, new RecordedAttempt());
        welcome(direct.getLast());
        runFor(100);
        List<Integer> detoursAfterEachReset = new ArrayList<>();

        for (int i = 0; i < 3; i++) {
            direct.getLast().reset();
            runFor(250);
            detoursAfterEachReset.add(detours.size());
            links.send(SERVER, new RecordedAttempt());
        }

        assertThat(detoursAfterEachReset).containsExactly(0, 0, 1);
    }

    @Test
    void probesASilentServerWithoutAPause() {
        ServerLinks links = links(connector);
        links.send(SERVER, new RecordedAttempt());
        welcome(direct.getLast());

        for (int tick = 0; tick < 300; tick++) {
            boolean wasClosed = direct.getLast().isShutdown();
            runFor(100);
            assertThat(wasClosed && direct.getLast().isShutdown()).isFalse();
        }
    }

    private void runFor(long millis) {
        loop.runFor(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    private static void welcome(ManualChannel channel) {
        channel.deliver(ServerFrame.newBuilder()
                .setWelcome(Welcome.newBuilder()
                        .setClusterId(IdMessages.toBytes(CLUSTER))
                        .setServerId(SERVER.value())));
    }

    private ServerLinks links(Connector connector) {
        ServerLinks links = new ServerLinks(
                loop,
                connector,
                StreamSettings.of(new ClientId(1, 2), "test"),
                new ConnectionMetrics(new SimpleMeterRegistry()),
                (server, ringEpoch) -> {});
        List<ServerRecord> servers = List.of(
                new ServerRecord(SERVER, "s1", "h:1", "h:2", "h:3", "", "", ServerState.ACTIVE),
                new ServerRecord(new ServerId(2), "s2", "i:1", "i:2", "i:3", "", "", ServerState.ACTIVE));
        links.learn(new ShardMap(CLUSTER, 1, 3, List.of(), servers, List.of(), FeatureLevel.HIGHEST));
        return links;
    }

    private static final class RecordedAttempt extends Attempt {
        private String outcome = "";

        @Override
        protected boolean isWanted() {
            return true;
        }

        @Override
        protected int bodyBytes() {
            return 0;
        }

        @Override
        protected boolean isBulk() {
            return false;
        }

        @Override
        protected Request toRequest(long id, long nowNanos) {
            return Request.newBuilder().setId(id).build();
        }

        @Override
        protected void answered(Reply reply) {
            outcome = "answered";
        }

        @Override
        protected void lost(boolean sent, String reason) {
            outcome = "lost";
        }
    }
}
