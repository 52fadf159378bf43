package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import com.google.protobuf.Message;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.WatchRequest;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.ringkv.common.DamagedBytes;
import io.ringkv.gateway.net.GatewayConnection;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Damaged and stalled gRPC and JSON calls. After each, {@link SimulatedPort} checks that it has hit no bug and holds no
 * memory.
 */
@RingKvTest(servers = 1, managers = 1, shards = 1)
final class EtcdFramingIT {
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GOAWAY = 7;
    private static final int WINDOW_UPDATE = 8;
    private static final int ACK = 1;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;
    private static final String PUT = "/etcdserverpb.KV/Put";
    private static final String RANGE = "/etcdserverpb.KV/Range";
    private static final String WATCH = "/etcdserverpb.Watch/Watch";
    private static final byte[] PREFACE =
            join(ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), frame(SETTINGS, 0, 0, new byte[0]));
    private static final byte[] PUT_KEY = message(PortClient.parse("key: 'k' value: 'value'", PutRequest.class));
    private static final byte[] WATCH_KEY =
            message(PortClient.parse("create_request { key: 'k' prev_kv: true }", WatchRequest.class));

    private final EmbeddedCluster cluster;

    @AutoClose
    private final SimulatedPort port;

    private final EmbeddedChannel channel;

    EtcdFramingIT(EmbeddedCluster cluster) {
        this.cluster = cluster;
        port = new SimulatedPort(cluster);
        channel = port.connect();
    }

    @Test
    void damagedGrpcCallsHitNoBugAndKeepNoMemory() {
        byte[] renewal = message(LeaseKeepAliveRequest.newBuilder().setID(7).build());
        String txn =
                "compare { key: 'k' target: VERSION version: 0 } success { request_put { key: 'k' } } failure { request_range { key: 'k' } }";
        fuzz(
                5,
                PREFACE,
                headers(1, WATCH),
                frame(DATA, 0, 1, WATCH_KEY),
                headers(3, PUT),
                frame(DATA, 0, 3, Arrays.copyOf(PUT_KEY, 7)),
                headers(5, "/etcdserverpb.Lease/LeaseKeepAlive"),
                frame(DATA, END_STREAM, 5, join(renewal, renewal)),
                frame(DATA, END_STREAM, 3, Arrays.copyOfRange(PUT_KEY, 7, PUT_KEY.length)),
                headers(7, "/etcdserverpb.KV/Txn"),
                frame(DATA, END_STREAM, 7, message(PortClient.parse(txn, TxnRequest.class))),
                headers(9, WATCH),
                frame(DATA, 0, 9, WATCH_KEY),
                frame(RESET, 0, 9, new byte[4]));
    }

    @Test
    void damagedJsonCallsHitNoBugAndKeepNoMemory() {
        fuzz(
                4,
                post(
                        "kv/txn",
                        "{'compare':[{'key':'ag==','target':'MOD','mod_revision':'0'}],'failure':[{'requestPut':{'key':'ag==','prev_kv':true}}]}"),
                post("kv/range", "{'key':'ag==','range_end':'AA==','limit':2,'sort_order':'DESCEND','sort_target':1}"),
                post("lease/keepalive", "{'ID':7} {'ID':'8'}"),
                post("watch", "{'create_request':{'key':'ag==','start_revision':1,'filters':['NODELETE']}}"));
    }

    /** Sends a conversation as it is, and then damaged copies. Each goes in two parts. */
    private void fuzz(int calls, byte[]... conversation) {
        SplittableRandom random = new SplittableRandom(SimulatedPort.SEED);
        for (int round = 0; round < 700 * SimulatedPort.TIMES; round++) {
            byte[] bytes = round == 0 ? join(conversation) : damaged(join(conversation), random);
            int cut = random.nextInt(bytes.length + 1);
            SimulatedPort own = new SimulatedPort(cluster);
            try (own) {
                EmbeddedChannel client = own.connect();
                send(client, Arrays.copyOf(bytes, cut));
                own.step(random);
                send(client, Arrays.copyOfRange(bytes, cut, bytes.length));
                own.settle();
                assertThat(new String(received(client), StandardCharsets.ISO_8859_1))
                        .doesNotContain("INTERNAL");
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(
                        "seed " + SimulatedPort.SEED + ": " + HexFormat.of().formatHex(bytes), e);
            }
            assertThat(round > 0 || own.outcomes.size() == calls)
                    .as("the intact calls: %s", own.outcomes)
                    .isTrue();
        }
    }

    /**
     * Most rounds change single bytes, because a change of length hides all that follows from the parsers of messages.
     */
    private static byte[] damaged(byte[] bytes, SplittableRandom random) {
        if (random.nextInt(3) == 0) {
            return DamagedBytes.of(bytes, random);
        }
        for (int i = random.nextInt(3); i >= 0; i--) {
            bytes[random.nextInt(bytes.length)] =
                    random.nextBoolean() ? (byte) random.nextInt(256) : bytes[random.nextInt(bytes.length)];
        }
        return bytes;
    }

    @Test
    void aBadFrameEndsOnlyItsOwnCall() {
        byte[] compressed = PUT_KEY.clone();
        compressed[0] = 1;

        send(
                channel,
                PREFACE,
                headers(1, PUT),
                frame(DATA, END_STREAM, 1, Arrays.copyOf(PUT_KEY, PUT_KEY.length - 1)),
                headers(3, PUT, "grpc-encoding", "gzip"),
                frame(DATA, END_STREAM, 3, compressed),
                headers(5, PUT),
                frame(DATA, 0, 5, new byte[] {0, -1, -1, -1, -1}),
                headers(7, PUT),
                frame(DATA, END_STREAM, 7, new byte[0]),
                headers(9, PUT),
                frame(DATA, END_STREAM, 9, PUT_KEY),
                headers(11, PUT),
                frame(DATA, END_STREAM, 11, compressed));
        port.settle();

        assertThat(port.outcomes)
                .extracting(status -> status.getCode() + " " + status.getDescription())
                .containsExactly(
                        "INTERNAL ringkv: the request cannot be parsed: the input ends in the middle of a request",
                        "UNIMPLEMENTED ringkv: compressed requests are not supported",
                        "INVALID_ARGUMENT etcdserver: request is too large",
                        "UNIMPLEMENTED ringkv: the call has no request",
                        "INTERNAL ringkv: the request cannot be parsed: it is marked as compressed, but the call has no grpc-encoding",
                        "OK null");
        assertThat(received(channel)).containsSequence(ascii("grpc-accept-encoding"));
        assertThat(port.memory.usedBytes()).isZero();
    }

    @Test
    void aResetFreesAWatchAndItsPartialRequest() {
        send(channel, PREFACE, headers(1, WATCH), frame(DATA, 0, 1, join(WATCH_KEY, Arrays.copyOf(WATCH_KEY, 8))));
        port.settle();
        assertThat(port.memory.usedBytes()).isPositive();

        send(channel, frame(RESET, 0, 1, new byte[4]));

        assertThat(port.memory.usedBytes()).isZero();
        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void aRequestThatDoesNotArriveTimesOutButAQuietWatchStays() {
        send(
                channel,
                PREFACE,
                headers(1, WATCH),
                frame(DATA, 0, 1, WATCH_KEY),
                headers(3, PUT),
                headers(5, WATCH),
                frame(DATA, 0, 5, Arrays.copyOf(WATCH_KEY, 8)));
        port.settle();

        passSeconds(GatewayConnection.ARRIVAL_SECONDS);
        assertThat(port.outcomes).isEmpty();
        passSeconds(100);
        assertThat(port.outcomes)
                .extracting(Status::getCode)
                .containsExactly(Status.Code.DEADLINE_EXCEEDED, Status.Code.DEADLINE_EXCEEDED);
    }

    @Test
    void aLargeRequestWaitsForItsTurnUntilItsDeadlineAndHoldsUpNoOther() {
        byte[] start = Arrays.copyOf(
                message(PortClient.parse("key: 'k' value: '" + "x".repeat(100_000) + "'", PutRequest.class)), 16_000);
        port.memory.turns().take(null, port.memory.turns().limit());
        send(
                channel,
                PREFACE,
                headers(1, PUT, "grpc-timeout", "50S"),
                frame(DATA, 0, 1, start),
                headers(3, PUT),
                frame(DATA, END_STREAM, 3, PUT_KEY));
        port.settle();
        passSeconds(49);
        assertThat(port.outcomes).containsExactly(Status.OK);

        passSeconds(1);
        port.memory.turns().release(null, port.memory.turns().limit());
        assertThat(port.outcomes).hasSize(2);
    }

    @Test
    void aLargeRequestIsRefusedOnceTheWaitingOnesHoldTheirShare() {
        byte[] start = Arrays.copyOf(
                message(PortClient.parse("key: 'k' value: '" + "x".repeat(100_000) + "'", PutRequest.class)), 16_000);
        long others = port.memory.queue().limit() - 100_000;
        port.memory.queue().take(null, others);
        port.memory.turns().take(null, port.memory.turns().limit());
        send(channel, PREFACE, headers(1, PUT), frame(DATA, 0, 1, start), headers(3, PUT), frame(DATA, 0, 3, start));
        port.settle();
        port.memory.queue().release(null, others);
        port.memory.turns().release(null, port.memory.turns().limit());

        assertThat(port.outcomes).extracting(Status::getCode).containsExactly(Status.Code.RESOURCE_EXHAUSTED);
    }

    @Test
    void aLateEventLoopDoesNotCountAgainstTheClient() {
        send(channel, PREFACE, headers(1, PUT));
        for (int round = 0; round < 2 * GatewayConnection.ARRIVAL_SECONDS; round++) {
            port.pass(Duration.ofSeconds(2));
        }
        send(channel, frame(DATA, END_STREAM, 1, PUT_KEY));
        port.settle();

        assertThat(port.outcomes).containsExactly(Status.OK);
    }

    @Test
    void aRequestMayWaitBehindOthersOfItsConnection() {
        byte[] other = message(
                PortClient.parse("key: 'k' value: '" + "x".repeat(16_000) + "' ignore_value: true", PutRequest.class));
        send(channel, PREFACE, headers(1, PUT));
        int stream = 1;
        for (int second = 0; second < GatewayConnection.ARRIVAL_SECONDS + 2; second++) {
            for (int call = 0; call < 20; call++) {
                stream += 2;
                send(channel, headers(stream, PUT), frame(DATA, END_STREAM, stream, other));
            }
            port.settle();
            passSeconds(1);
        }
        port.outcomes.clear();
        send(channel, frame(DATA, END_STREAM, 1, PUT_KEY));
        port.settle();

        assertThat(port.outcomes).containsExactly(Status.OK);
    }

    @Test
    void aReplyThatIsNotReadIsReset() {
        port.ask(
                "kv/put",
                PortClient.parse("key: 'big' value: '" + "x".repeat(500_000) + "'", PutRequest.class),
                Message.class);
        long before = port.memory.usedBytes();
        // The client never raises its flow-control window of 64 KiB.
        send(
                channel,
                PREFACE,
                headers(1, RANGE),
                frame(DATA, END_STREAM, 1, message(PortClient.parse("key: 'big'", RangeRequest.class))));
        port.settle();

        passSeconds(GatewayConnection.STALL_SECONDS);
        assertThat(port.memory.usedBytes()).isGreaterThan(before + 500_000);
        passSeconds(1);
        assertThat(received(channel)).endsWith(frame(RESET, 0, 1, new byte[] {
            0, 0, 0, (byte) Http2Error.ENHANCE_YOUR_CALM.code()
        }));
        assertThat(port.memory.usedBytes()).isEqualTo(before);
        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void smallRepliesKeepToTheWindowOfTheirConnection() {
        String value = "x".repeat(7_000);
        port.ask("kv/put", PortClient.parse("key: 'small' value: '" + value + "'", PutRequest.class), Message.class);
        byte[] range = message(PortClient.parse("key: 'small'", RangeRequest.class));
        long before = port.memory.usedBytes();
        send(channel, PREFACE);
        for (int stream = 1; stream < 24; stream += 2) {
            send(channel, headers(stream, RANGE), frame(DATA, END_STREAM, stream, range));
        }
        port.settle();
        int bytes = received(channel).length;
        assertThat(bytes).isBetween(65_535, 67_000);

        send(channel, frame(WINDOW_UPDATE, 0, 0, new byte[] {0, 1, 0, 0}));
        port.settle();

        assertThat(bytes + received(channel).length).isGreaterThan(12 * value.length());
        assertThat(port.memory.usedBytes()).isEqualTo(before);
    }

    @Test
    void theFirstReplyConfirmsASmallerHeaderTable() {
        send(channel, PREFACE, frame(SETTINGS, 0, 0, new byte[] {0, 1, 0, 0, 0, 0}));
        var unused = received(channel);

        send(channel, headers(1, PUT), frame(DATA, END_STREAM, 1, PUT_KEY));
        port.settle();

        // The type, flags and stream of the frame, and HPACK's update of the size to 0.
        assertThat(received(channel)).containsSequence(HEADERS, END_HEADERS, 0, 0, 0, 1, 0x20);
    }

    @Test
    void aDistantDeadlineEndsItsCallOnTime() {
        send(channel, PREFACE, headers(1, PUT, "grpc-timeout", "4300m"), frame(DATA, END_STREAM, 1, PUT_KEY));
        passSeconds(4);
        port.pass(Duration.ofMillis(299));
        assertThat(port.outcomes).isEmpty();
        port.pass(Duration.ofMillis(1));

        assertThat(port.outcomes).extracting(Status::getCode).containsExactly(Status.Code.DEADLINE_EXCEEDED);
    }

    @Test
    void whatIsNotGrpcGetsAnHttpError() {
        send(
                channel,
                PREFACE,
                headers(1, PUT, "content-type", "application/grpc-web"),
                headers(3, PUT, ":method", "GET"),
                headers(5, PUT, "grpc-timeout", "soon"));

        assertThat(received(channel))
                .asString(StandardCharsets.ISO_8859_1)
                .containsSubsequence("415", "405", "grpc-timeout is not a number");
    }

    @Test
    void aDeadlineEndsItsCallAndLimitsTheRequestToTheShard() {
        send(channel, PREFACE, headers(1, PUT, "grpc-timeout", "1500m"), frame(DATA, END_STREAM, 1, PUT_KEY));
        assertThat(port.timeouts()).contains(Duration.ofMillis(1_500));
        passSeconds(1);
        assertThat(port.outcomes).isEmpty();
        passSeconds(1);

        assertThat(port.outcomes).extracting(Status::getCode).containsExactly(Status.Code.DEADLINE_EXCEEDED);
    }

    @Test
    void aBacklogRefusesOnlyTheNewCallsThatCannotWaitForIt() {
        send(channel, PREFACE);
        for (int stream = 1; stream < 199; stream += 2) {
            send(channel, headers(stream, PUT, "grpc-timeout", "5S"));
        }
        passSeconds(3);
        send(channel, headers(199, PUT, "grpc-timeout", "5S"));
        assertThat(port.outcomes).isEmpty();
        passSeconds(1);
        send(
                channel,
                headers(201, PUT, "grpc-timeout", "5S"),
                headers(203, PUT, "grpc-timeout", "99999999H"),
                frame(DATA, END_STREAM, 1, PUT_KEY),
                frame(DATA, END_STREAM, 203, PUT_KEY));
        port.settle();

        assertThat(port.outcomes)
                .extracting(Status::getCode)
                .containsExactly(Status.Code.RESOURCE_EXHAUSTED, Status.Code.OK, Status.Code.OK);
    }

    @Test
    void aWriteWhoseClientLeavesBeforeItsTurnIsNotSent() {
        PutRequest large =
                PortClient.parse("key: 'abandoned' value: '" + "x".repeat(1_000_000) + "'", PutRequest.class);
        port.ask("kv/put", large, Message.class);
        port.start("kv/put", large);
        port.start("kv/put", large).call.close();
        port.settle();

        RangeResponse found =
                port.ask("kv/range", PortClient.parse("key: 'abandoned'", RangeRequest.class), RangeResponse.class);
        assertThat(found.getKvs(0).getVersion()).isEqualTo(2);
    }

    @Test
    void theResetOfAQueuedReplyIsNotAnsweredAndSparesTheConnection() {
        port.ask(
                "kv/put",
                PortClient.parse("key: 'blocked' value: '" + "x".repeat(500_000) + "'", PutRequest.class),
                Message.class);
        send(
                channel,
                PREFACE,
                headers(1, RANGE),
                frame(DATA, END_STREAM, 1, message(PortClient.parse("key: 'blocked'", RangeRequest.class))));
        port.settle();
        assertThat(received(channel)).isNotEmpty();
        send(channel, frame(RESET, 0, 1, new byte[4]));
        port.settle();

        assertThat(received(channel)).isEmpty();
        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void aShutdownAnswersTheCallThatCrossesItAndEndsWatchesSoThatTheyResume() {
        send(channel, PREFACE, headers(1, WATCH, "hasleader", "true"), frame(DATA, 0, 1, WATCH_KEY));
        port.settle();
        var unused = channel.pipeline().close();
        var closed = channel.pipeline().close();
        assertThat(received(channel)).endsWith(join(goAway(Integer.MAX_VALUE), frame(PING, 0, 0, new byte[8])));

        send(channel, headers(3, PUT), frame(DATA, END_STREAM, 3, PUT_KEY), frame(PING, ACK, 0, new byte[8]));
        assertThat(received(channel)).containsSequence(goAway(3));
        passSeconds(3);
        port.settle();
        passSeconds(1);

        assertThat(port.outcomes)
                .extracting(status -> status.getCode() + " " + status.getDescription())
                .containsExactly("UNAVAILABLE ringkv: the server is closing the connection", "OK null");
        assertThat(closed.isSuccess()).isTrue();
    }

    @Test
    void anIdleConnectionGetsPingsWhoseAnswersDoNotHurryAShutdown() {
        send(channel, PREFACE);
        passSeconds(29);
        assertThat(received(channel)).endsWith(frame(PING, 0, 0, Longs.toByteArray(1)));

        var unused = channel.pipeline().close();
        send(channel, frame(PING, ACK, 0, Longs.toByteArray(1)));
        assertThat(received(channel)).endsWith(frame(PING, 0, 0, new byte[8]));
    }

    @Test
    void aShutdownEndsAlthoughTheClientIsSilent() {
        send(channel, PREFACE, headers(1, PUT));
        var closed = channel.pipeline().close();
        passSeconds(9);

        assertThat(closed.isSuccess()).isTrue();
    }

    private void passSeconds(int seconds) {
        for (int i = 0; i < seconds; i++) {
            port.pass(Duration.ofSeconds(1));
        }
    }

    private static void send(EmbeddedChannel client, byte[]... parts) {
        if (client.isOpen()) {
            client.writeInbound(Unpooled.wrappedBuffer(join(parts)));
        }
    }

    private static byte[] received(EmbeddedChannel client) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (ByteBuf piece = client.readOutbound(); piece != null; piece = client.readOutbound()) {
            all.writeBytes(ByteBufUtil.getBytes(piece));
            piece.release();
        }
        return all.toByteArray();
    }

    private static byte[] post(String path, String json) {
        return ascii("POST /v3/" + path + " HTTP/1.1\r\nContent-Length: " + json.length() + "\r\n\r\n"
                + json.replace('\'', '"'));
    }

    /** @param others names and values, which are added to the usual headers or replace them */
    private static byte[] headers(int stream, String path, String... others) {
        Http2Headers headers = new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .path(path)
                .set("content-type", "application/grpc");
        for (int at = 0; at < others.length; at += 2) {
            headers.set(others[at], others[at + 1]);
        }
        ByteBuf encoded = Unpooled.buffer();
        try {
            new DefaultHttp2HeadersEncoder(Http2HeadersEncoder.ALWAYS_SENSITIVE)
                    .encodeHeaders(stream, headers, encoded);
        } catch (Http2Exception e) {
            throw new AssertionError(e);
        }
        return frame(HEADERS, END_HEADERS, stream, ByteBufUtil.getBytes(encoded));
    }

    private static byte[] goAway(int lastStream) {
        return frame(GOAWAY, 0, 0, ByteBuffer.allocate(8).putInt(lastStream).array());
    }

    private static byte[] frame(int type, int flags, int stream, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload)
                .array();
    }

    private static byte[] message(Message request) {
        return join(
                ByteBuffer.allocate(5).putInt(1, request.getSerializedSize()).array(), request.toByteArray());
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] join(byte[]... parts) {
        return Bytes.concat(parts);
    }
}
