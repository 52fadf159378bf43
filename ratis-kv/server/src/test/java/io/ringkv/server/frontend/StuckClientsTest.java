package io.ringkv.server.frontend;

import static io.ringkv.server.frontend.FrontendHarness.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.frontend.codec.FrameLease;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Clients that do not read their replies, or do not finish their messages, hold little memory for a short time, however
 * many they are.
 */
final class StuckClientsTest {
    private static final int MEMORY = 2 << 20;
    private static final int STREAM_RESULTS = 1 << 20;
    private static final int VALUE_BYTES = 50_000;
    /** More than the window of a connection: it does not get through before its client takes it. */
    private static final int LARGE_VALUE_BYTES = 3 * MEMORY / 4;

    /** Long enough that nobody is cut off during a test. */
    private static final int LONG_HEARTBEAT_MILLIS = 10_000;

    private static final int SHORT_HEARTBEAT_MILLIS = 50;

    private final EventLoops loops = EventLoops.start(1, "stuck-clients");
    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void closeConnections() {
        channels.forEach(ManagedChannel::shutdownNow);
        loops.close();
    }

    @Test
    void clientsThatDoNotReadShareTheResultBudgetAndOthersAreServed() throws Exception {
        int clients = 12;
        int reads = 60;
        try (FrontendHarness frontend =
                new FrontendHarness(settings(LONG_HEARTBEAT_MILLIS, 6 * LONG_HEARTBEAT_MILLIS))) {
            frontend.replica.state().store(new byte[] {'k'}, new byte[VALUE_BYTES]);
            List<TestStream> stuck = IntStream.range(0, clients)
                    .mapToObj(i -> slowReader(frontend))
                    .toList();
            for (TestStream each : stuck) {
                each.send(IntStream.rangeClosed(1, reads)
                        .mapToObj(StuckClientsTest::get)
                        .toArray(Request[]::new));
            }
            Await.until("results wait", () -> resultBytes(frontend) > MEMORY / 2);

            TestStream other = frontend.stream();
            for (int i = 1; i <= 100; i++) {
                other.send(get(i));
                assertThat(other.awaitReply().getCode()).isZero();
                assertThat(resultBytes(frontend)).isLessThan(MEMORY + clients * 2.0 * VALUE_BYTES);
            }

            stuck.forEach(each -> each.request(Integer.MAX_VALUE));
            for (TestStream each : stuck) {
                assertThat(each.awaitReplies(reads))
                        .as("nobody is forgotten")
                        .extracting(Reply::getId)
                        .doesNotHaveDuplicates();
            }
            Await.until("all memory is given back", () -> resultBytes(frontend) == 0);
        }
    }

    @Test
    void aClientThatHoldsAllMemoryIsDisconnectedWithoutDelay() throws Exception {
        int anHour = 3_600_000;
        try (FrontendHarness frontend = new FrontendHarness(settings(SHORT_HEARTBEAT_MILLIS, anHour))) {
            frontend.replica.state().store(new byte[] {'k'}, new byte[MEMORY]);
            TestStream stuck = slowReader(frontend);

            stuck.send(get(1), get(2), get(3));

            Await.until("it is cut off", () -> frontend.service.openStreams() == 0);
            Await.until("all memory is given back", () -> resultBytes(frontend) == 0 && frontend.requestBytes() == 0);
            stuck.request(Integer.MAX_VALUE);
            assertThat(stuck.awaitEnd().isOk()).isFalse();
            assertThat(stuck.waitingReplies())
                    .as("the transport has dropped what waited, too")
                    .isZero();
        }
    }

    @Test
    void clientsThatHoldNothingAreEventuallyServedHoweverManyReadAtOnce() throws Exception {
        int anHour = 3_600_000;
        int clients = 12;
        List<ServerCall<?, ?>> calls = new CopyOnWriteArrayList<>();
        ServerInterceptor noting = new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                calls.add(call);
                return next.startCall(call, headers);
            }
        };
        try (FrontendHarness frontend = new FrontendHarness(
                settings(SHORT_HEARTBEAT_MILLIS, anHour), kv -> ServerInterceptors.intercept(kv, noting))) {
            frontend.replica.state().store(new byte[] {'k'}, new byte[LARGE_VALUE_BYTES]);
            List<TestStream> stuck = IntStream.range(0, clients)
                    .mapToObj(i -> slowReader(frontend))
                    .toList();
            TestStream last = frontend.stream();
            frontend.barrier.hold();
            stuck.forEach(each -> each.send(get(1)));
            Await.until("they wait", () -> frontend.barrier.held() == clients);
            last.send(get(1));
            Await.until("the last waits", () -> frontend.barrier.held() == clients + 1);

            frontend.onLoop(frontend.barrier::serveHeld);

            Await.until("the last is served", () -> {
                assertThat(resultBytes(frontend)).isLessThan(3.0 * MEMORY);
                // No time passes while the healthy client takes its reply, however slow this machine is.
                if (calls.get(clients).isReady()) {
                    frontend.tick(1);
                }
                return last.waitingReplies() > 0;
            });
            assertThat(last.awaitReply().getCode()).isZero();
        }
    }

    @Test
    void unaryCallsOfOneConnectionShareTheMemoryForResultsAndAreRefusedBeyondThat() throws Exception {
        int calls = 20;
        try (FrontendHarness frontend =
                new FrontendHarness(settings(LONG_HEARTBEAT_MILLIS, 6 * LONG_HEARTBEAT_MILLIS))) {
            frontend.replica.state().store(new byte[] {'k'}, new byte[LARGE_VALUE_BYTES]);
            frontend.barrier.hold();
            ManagedChannel connection = connect(frontend);
            List<SlowCall> slow = IntStream.rangeClosed(1, calls)
                    .mapToObj(i -> new SlowCall(connection, get(i)))
                    .toList();
            Await.until("all arrived", () -> frontend.barrier.held() == calls);

            frontend.onLoop(frontend.barrier::serveHeld);
            Await.until("all are answered", () -> frontend.requestBytes() == 0);

            assertThat(resultBytes(frontend)).isBetween(MEMORY / 2.0, 1.0 * MEMORY);
            for (int i = 1; i <= 5; i++) {
                assertThat(frontend.execute(get(i)).getCode()).as("others").isZero();
            }
            slow.forEach(SlowCall::take);
            List<Reply> replies = slow.stream().map(SlowCall::awaitReply).toList();
            assertThat(replies).filteredOn(reply -> reply.getCode() == 0).hasSize(1);
            assertThat(replies)
                    .filteredOn(reply -> reply.getCode() == ErrorCode.OVERLOADED.number())
                    .hasSize(calls - 1)
                    .allMatch(reply -> reply.getNotProposed() && reply.getRetryAfterMillis() > 0);
            Await.until("all memory is given back", () -> resultBytes(frontend) == 0);
        }
    }

    @Test
    void aUnaryCallWhoseAnswerIsNotTakenIsReset() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness(settings(SHORT_HEARTBEAT_MILLIS, 500))) {
            frontend.replica.state().store(new byte[] {'k'}, new byte[LARGE_VALUE_BYTES]);

            SlowCall slow = new SlowCall(connect(frontend), get(1));

            Await.until("it is cut off", () -> stuckClients(frontend) == 1);
            Await.until("all memory is given back", () -> resultBytes(frontend) == 0);
            slow.take();
            assertThat(slow.awaitEnd().isOk()).isFalse();
        }
    }

    @Test
    void theAnswerOfACancelledUnaryCallIsDropped() throws Exception {
        try (FrontendHarness frontend =
                new FrontendHarness(settings(LONG_HEARTBEAT_MILLIS, 6 * LONG_HEARTBEAT_MILLIS))) {
            frontend.replica.state().store(new byte[] {'k'}, new byte[LARGE_VALUE_BYTES]);
            SlowCall slow = new SlowCall(connect(frontend), get(1));
            Await.until("the answer waits", () -> resultBytes(frontend) > 0);

            slow.cancel();

            Await.until("all memory is given back", () -> resultBytes(frontend) == 0);
        }
    }

    @Test
    void aMessageThatDoesNotArriveWholeEndsItsCall() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness(settings(SHORT_HEARTBEAT_MILLIS, 500));
                HalfCall unary = new HalfCall(frontend.port(), "ringkv.v1.Kv/Execute", 1 << 20, 50_000);
                HalfCall stream = new HalfCall(frontend.port(), "ringkv.v1.Kv/Stream", 1 << 20, 50_000)) {
            unary.awaitEnd();
            stream.awaitEnd();
        }
    }

    @Test
    void beginningsOfMessagesThatFillTheMemoryEndWithoutDelay() throws Exception {
        int anHour = 3_600_000;
        List<HalfCall> calls = new ArrayList<>();
        try (FrontendHarness frontend = new FrontendHarness(settings(SHORT_HEARTBEAT_MILLIS, anHour))) {
            for (int i = 0; i <= MEMORY / 60_000; i++) {
                calls.add(new HalfCall(
                        frontend.port(), i % 2 == 0 ? "ringkv.v1.Kv/Execute" : "ringkv.v1.Kv/Stream", 1 << 20, 60_000));
            }
            // One of them is enough to have room again; which one depends on the order of arrival, but all are as old.
            calls.get(0).awaitEnd();
        } finally {
            for (HalfCall call : calls) {
                call.close();
            }
        }
    }

    @Test
    void aFrameOfTinyRequestsIsChargedForWhatItTakes() throws Exception {
        try (FrontendHarness frontend =
                new FrontendHarness(settings(LONG_HEARTBEAT_MILLIS, 6 * LONG_HEARTBEAT_MILLIS))) {
            frontend.barrier.hold();
            TestStream stream = frontend.stream();
            int requests = 1_000;

            stream.send(IntStream.rangeClosed(1, requests)
                    .mapToObj(StuckClientsTest::get)
                    .toArray(Request[]::new));

            Await.until("all arrived", () -> frontend.barrier.held() == requests);
            assertThat(frontend.requestBytes()).isGreaterThan(requests * (double) FrameLease.REQUEST_HEAP_BYTES);
            frontend.barrier.serveHeld();
            stream.awaitReplies(requests);
        }
    }

    @Test
    void aReadThatIsOneTooManyIsToldWhenToComeBack() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness()) {
            frontend.barrier.refuse(ErrorCode.OVERLOADED, null);

            Reply refused = frontend.execute(get(1));

            assertThat(refused.getCode()).isEqualTo(ErrorCode.OVERLOADED.number());
            assertThat(refused.getNotProposed()).isTrue();
            assertThat(refused.getRetryAfterMillis()).isEqualTo(FrontendHarness.SETTINGS.retryAfterMillis());
        }
    }

    private ManagedChannel connect(FrontendHarness frontend) {
        ManagedChannel channel = Channels.open(new HostPort("localhost", frontend.port()), loops, loops.group());
        channels.add(channel);
        return channel;
    }

    private TestStream slowReader(FrontendHarness frontend) {
        TestStream stream = TestStream.slowReader(KvGrpc.newStub(connect(frontend)));
        stream.send(ClientFrame.newBuilder().setHello(FrontendHarness.hello()).build());
        stream.awaitWelcome();
        return stream;
    }

    private static double resultBytes(FrontendHarness frontend) {
        return frontend.meters.get("ringkv_frontend_result_bytes").gauge().value();
    }

    private static double stuckClients(FrontendHarness frontend) {
        return frontend.meters
                .get("ringkv_frontend_stuck_streams_total")
                .counter()
                .count();
    }

    private static FrontendSettings settings(int heartbeatMillis, int idleTimeoutMillis) {
        FrontendSettings s = FrontendHarness.SETTINGS;
        return new FrontendSettings(
                MEMORY,
                STREAM_RESULTS,
                MEMORY,
                64,
                heartbeatMillis,
                idleTimeoutMillis,
                s.retryAfterMillis(),
                s.sweepMillis(),
                s.replicaWaitMillis(),
                s.slowRequest(),
                s.leaderlessMillis());
    }

    private static Request get(int id) {

        GetOp get = GetOp.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        return request(id, OperationType.OPERATION_TYPE_GET, get)
                .setBudgetMillis(60_000)
                .build();
    }
}
