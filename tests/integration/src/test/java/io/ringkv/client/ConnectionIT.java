package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.client.fake.FakeCluster;
import io.ringkv.client.fake.FakeServer;
import io.ringkv.client.fake.Reaction;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.ForgetfulRelay;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Connections: what leaves together, how much may be under way, and what happens when the other side falls silent. */
final class ConnectionIT {

    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes VALUE = Bytes.utf8("value");
    private static final ReadOptions PATIENT = ReadOptions.defaults().withTimeout(Duration.ofSeconds(30));

    private final FakeCluster cluster = FakeCluster.start(3, 1);
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final RingKvClient client = RingKvClient.connect(ClientOptions.builder()
            .endpoints(cluster.endpoints())
            .meterRegistry(meters)
            .build());
    private final BlockingRingKvClient blocking = client.blocking();

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void whatIsAskedAtTheSameTimeTravelsInFewFrames() {
        blocking.get(KEY);
        FakeServer leader = cluster.leaderOf(KEY);
        leader.resetCounts();
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            all.add(client.get(KEY));
        }
        CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)).join();

        assertThat(leader.requests()).hasSize(2_000);
        assertThat(leader.frames()).isLessThan(500);
    }

    @Test
    void aSilentLeaderIsLeftForAnotherReplica() {
        blocking.put(KEY, VALUE);
        FakeServer frozen = cluster.leaderOf(KEY);
        frozen.setSilent(true);
        cluster.shardOf(KEY).setLeader(cluster.followerOf(KEY).id());

        // Within the default timeout of 5 s, which a wait for the frozen server would exceed.
        assertThat(blocking.get(KEY).value()).contains(VALUE);
        assertThat(blocking.put(KEY, VALUE).version()).isEqualTo(2);
        assertThat(cluster.shardOf(KEY).executedTwice()).isZero();
    }

    /**
     * Guards against: requests are used to find out whether a frozen server is back, and each waits a second for it.
     */
    @Test
    void noRequestWaitsForAServerThatIsKnownToBeSilent() {
        blocking.put(KEY, VALUE);
        FakeServer frozen = cluster.leaderOf(KEY);
        ReadOptions anywhere = PATIENT.withConsistency(Consistency.STALE);
        frozen.setSilent(true);
        cluster.shardOf(KEY).setLeader(cluster.followerOf(KEY).id());
        blocking.get(KEY, PATIENT);

        // It is greeted although nothing is asked; reads, which go to all replicas in turn, do not wait for the
        // outcome.
        int greeted = frozen.streamsOpened();
        Await.until(() -> frozen.streamsOpened() > greeted);
        double retries = retries();
        for (int i = 0; i < 6; i++) {
            assertThat(blocking.get(KEY, anywhere).value()).contains(VALUE);
        }
        assertThat(retries()).isEqualTo(retries);

        frozen.resetCounts();
        frozen.setSilent(false);
        Await.until(() -> blocking.get(KEY, anywhere).value().isPresent()
                && !frozen.requests().isEmpty());
    }

    private double retries() {
        return meters.find("ringkv_client_retries_total").counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    @Test
    void aWriteThatASilentLeaderHasIsNotAppliedTwiceWhenItIsSentElsewhere() {
        blocking.increment(KEY, 1);
        FakeServer frozen = cluster.leaderOf(KEY);
        frozen.script(request -> {
            frozen.setSilent(true);
            cluster.shardOf(KEY).apply(request);
            cluster.shardOf(KEY).setLeader(cluster.followerOf(KEY).id());
            return Reaction.FORGET;
        });

        assertThat(blocking.increment(KEY, 1).value()).isEqualTo(2);
    }

    @Test
    void aChangeThatNoManagerAnswersMayBeMadeAgain() {
        blocking.get(KEY);
        CompletableFuture<ChangeReply> reply =
                client.admin().change(ChangeRequest.getDefaultInstance(), Duration.ofMillis(300));

        assertThatThrownBy(reply::join)
                .cause()
                .isInstanceOfSatisfying(
                        RingKvException.class,
                        failure -> assertThat(failure.code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN))
                .hasMessage("OUTCOME_UNKNOWN: The managers did not answer within 300 ms."
                        + " The change may or may not have been applied."
                        + " Repeat the change; it has no effect if it was already applied.");
    }

    /** Guards against: the first attempt made the change and got no answer; the second is refused because of it. */
    @Test
    void aRefusalAfterAnAttemptInDoubtIsNoRefusal() {
        RingKvException refusal = new RingKvException(ErrorCode.SAFETY_REFUSED, "Shard 1 is not lost");
        cluster.servers().forEach(server -> server.refuseChangesAfterTheFirst(refusal));

        CompletableFuture<ChangeReply> reply =
                client.admin().change(ChangeRequest.getDefaultInstance(), Duration.ofSeconds(20));

        assertThatThrownBy(reply::join)
                .cause()
                .isInstanceOfSatisfying(
                        RingKvException.class,
                        failure -> assertThat(failure.code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN))
                .hasMessageContaining("Shard 1 is not lost");
    }

    /** Guards against: threads that ask while the loops end wait forever. */
    @Test
    void requestsAfterTheLoopsHaveEndedFail() {
        EventLoops loops = EventLoops.start(1, "own");
        try (RingKvClient orphan = RingKvClient.connect(ClientOptions.builder()
                .endpoints(cluster.endpoints())
                .eventLoops(loops)
                .build())) {
            orphan.put(KEY, VALUE).join();
            loops.close();

            for (int i = 0; i < 3; i++) {
                CompletableFuture<PutResult> answer = orphan.put(KEY, VALUE);
                assertThat(answer)
                        .failsWithin(Duration.ofSeconds(10))
                        .withThrowableThat()
                        .withMessageContaining("CLIENT_CLOSED");
            }
        }
    }

    @Test
    void aServerThatComesBackIsUsedAgain() {
        blocking.put(KEY, VALUE);
        FakeServer server = cluster.leaderOf(KEY);
        server.stop();
        server.start();

        assertThat(blocking.get(KEY).value()).contains(VALUE);
    }

    @Test
    void anIdleConnectionStaysOpen() {
        blocking.get(KEY);
        FakeServer leader = cluster.leaderOf(KEY);
        int opened = leader.streamsOpened();
        // Eight pings take longer than the silence after which a connection is given up.
        Await.until(() -> leader.pings() >= 8);

        blocking.get(KEY);

        assertThat(leader.streamsOpened()).isEqualTo(opened);
    }

    @Test
    void neverExceedsTheServersCredit() {
        FakeServer leader = cluster.leaderOf(KEY);
        leader.setCreditBytes(100_000);
        leader.script(request -> Reaction.serveAfter(5));
        Bytes value = Bytes.wrap(new byte[10_000]);
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            all.add(client.put(KEY, value));
        }
        CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .orTimeout(20, TimeUnit.SECONDS)
                .join();

        assertThat(leader.unansweredBytesMost()).isBetween(50_000, 110_100);
    }

    @Test
    void anOperationAboveTheCreditIsSentAlone() {
        cluster.leaderOf(KEY).setCreditBytes(70_000);
        Bytes large = Bytes.wrap(new byte[1 << 20]);

        List<CompletableFuture<?>> all = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            all.add(client.put(KEY, large));
        }
        CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .orTimeout(20, TimeUnit.SECONDS)
                .join();

        assertThat(cluster.leaderOf(KEY).unansweredBytesMost()).isLessThan(1_100_000);
    }

    @Test
    void moreThanItsLimitIsRefusedAndTheRestServed() {
        cluster.leaderOf(KEY).script(request -> Reaction.answer(FakeServer.refuse(ErrorCode.SHARD_QUEUE_FULL)));
        try (RingKvClient small = RingKvClient.connect(ClientOptions.builder()
                .endpoints(cluster.endpoints())
                .openRequestsMax(10)
                .build())) {
            List<CompletableFuture<?>> accepted = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                accepted.add(small.get(KEY));
            }

            assertThatThrownBy(() -> small.get(KEY)).isInstanceOfSatisfying(RingKvException.class, e -> {
                assertThat(e.code()).isEqualTo(ErrorCode.CLIENT_QUEUE_FULL);
                assertThat(e).hasMessageContaining("10 outstanding requests");
            });
            cluster.leaderOf(KEY).script(request -> Reaction.SERVE);
            CompletableFuture.allOf(accepted.toArray(CompletableFuture[]::new)).join();
            small.blocking().get(KEY);
        }
    }

    @Test
    void aSlowServerIsWaitedForAndNotAskedAgain() {
        cluster.leaderOf(KEY).script(request -> Reaction.serveAfter(1_500));

        blocking.get(KEY);

        assertThat(cluster.leaderOf(KEY).requests()).hasSize(1);
    }

    @Test
    void timeLimitsHoldAgainstAServerThatNeverAnswers() {
        blocking.get(KEY);
        cluster.servers().forEach(server -> server.script(request -> Reaction.FORGET));

        assertThatThrownBy(() -> blocking.get(KEY, ReadOptions.defaults().withTimeout(Duration.ofMillis(200))))
                .isInstanceOfSatisfying(
                        RingKvException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED));
    }

    /**
     * Guards against: all processes, or the way to them, are so slow that none gives a map before it is left for the
     * next, and the client starts again forever.
     */
    @Test
    void anEndpointThatTakesLongToAnswerIsGivenTheTimeInTheEnd() throws IOException {
        int port = HostPort.parse(cluster.server(1).address()).port();
        try (ForgetfulRelay slow = new ForgetfulRelay(port, 2_000);
                RingKvClient hopeful = RingKvClient.connect(ClientOptions.of(slow.address()))) {
            assertThat(hopeful.blocking().get(KEY, PATIENT).value()).isEmpty();
        }
    }

    /** Guards against: a client that is far from all servers gives up each connection before it is made. */
    @Test
    void serversThatAreFarAwayAreGivenTheTimeInTheEnd() throws IOException {
        try (ForgetfulRelay first = relayTo(cluster.server(1), 1_200);
                ForgetfulRelay second = relayTo(cluster.server(2), 1_200);
                ForgetfulRelay third = relayTo(cluster.server(3), 1_200);
                RingKvClient distant = cluster.connect()) {
            assertThat(distant.blocking().get(KEY, PATIENT).value()).isEmpty();
            assertThat(List.of(first.address(), second.address(), third.address()))
                    .doesNotHaveDuplicates();
        }
    }

    /**
     * Guards against: a large answer takes longer than a server may be silent, is broken off, and starts again forever.
     */
    @Test
    void aLargeAnswerMayTakeItsTime() throws IOException {
        try (ForgetfulRelay link = relayTo(cluster.leaderOf(KEY), 0);
                RingKvClient slow = cluster.connect()) {
            Bytes large = Bytes.wrap(new byte[700_000]);
            assertThat(slow.blocking().put(KEY, large).version()).isEqualTo(1);
            link.slowDown(400_000);

            assertThat(slow.blocking().get(KEY, PATIENT).value()).contains(large);

            assertThat(cluster.leaderOf(KEY).requests())
                    .filteredOn(request -> request.getType() == OperationType.OPERATION_TYPE_GET)
                    .hasSize(1);
        }
    }

    /** Clients that come now reach the server through it. */
    private ForgetfulRelay relayTo(FakeServer server, long delayMillis) throws IOException {
        ForgetfulRelay relay =
                new ForgetfulRelay(HostPort.parse(server.address()).port(), delayMillis);
        server.advertise(relay.address());
        cluster.publish(1 + server.id().value());
        return relay;
    }

    @Test
    void serversOfAnotherClusterAreNotReportedAsUnavailable() {
        cluster.servers().forEach(server -> server.setClaims(new ClusterId(new UUID(9, 9)), server.id()));
        ReadOptions hasty = ReadOptions.defaults().withTimeout(Duration.ofMillis(300));

        Await.until(() -> codeOf(client.get(KEY, hasty)) == ErrorCode.WRONG_CLUSTER);
        Await.until(() -> codeOf(client.multiGet(List.of(KEY), hasty)) == ErrorCode.WRONG_CLUSTER);
    }

    @Test
    void aStatusThatIsNotAnsweredHasNoUnknownOutcome() {
        blocking.get(KEY, PATIENT);
        cluster.servers().forEach(server -> server.setSilent(true));

        ErrorCode code = codeOf(client.status(ReadOptions.defaults().withTimeout(Duration.ofMillis(300))));

        assertThat(code.family()).isEqualTo(ErrorFamily.UNAVAILABLE);
    }

    private static ErrorCode codeOf(CompletableFuture<?> request) {
        return request.handle((result, failure) -> failure == null
                        ? ErrorCode.OK
                        : FailureStatus.toException(failure).code())
                .join();
    }

    @Test
    void aServerThatIsNotTheOneMeantIsSentNothing() {
        FakeServer wrongServer = cluster.server(1);
        FakeServer wrongCluster = cluster.server(2);
        wrongServer.setClaims(cluster.id(), new ServerId(99));
        wrongCluster.setClaims(new ClusterId(new UUID(9, 9)), wrongCluster.id());
        cluster.shardOf(KEY).setLeader(cluster.server(3).id());

        assertThat(blocking.put(KEY, VALUE).version()).isEqualTo(1);
        assertThat(wrongServer.requests()).isEmpty();
        assertThat(wrongCluster.requests()).isEmpty();
    }
}
