package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import com.google.protobuf.Message;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.WatchRequest;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2Error;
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

/** Damaged and stalled gRPC and JSON calls. After each, {@link SimulatedPort} checks that it has hit no bug and holds no memory. */
@RingKvTest(servers = 1, managers = 1, shards = 1)
final class EtcdFramingIT {
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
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

    /** Most rounds change single bytes, because a change of length hides all that follows from the parsers of messages. */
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
                headers(3, PUT),
                frame(DATA, END_STREAM, 3, compressed),
                headers(5, PUT),
                frame(DATA, 0, 5, new byte[] {0, -1, -1, -1, -1}),
                headers(7, PUT),
                frame(DATA, END_STREAM, 7, new byte[0]),
                headers(9, PUT),
                frame(DATA, END_STREAM, 9, PUT_KEY));
        port.settle();

        assertThat(port.outcomes)
                .extracting(status -> status.getCode() + " " + status.getDescription())
                .containsExactly(
                        "INVALID_ARGUMENT ringkv: the input ends in the middle of a request",
                        "UNIMPLEMENTED ringkv: compressed requests are not supported",
                        "INVALID_ARGUMENT etcdserver: request is too large",
                        "INVALID_ARGUMENT ringkv: the call has no request",
                        "OK null");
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
    void aReplyThatIsNotReadIsReset() {
        port.ask(
                "kv/put",
                PortClient.parse("key: 'large' value: '" + "x".repeat(500_000) + "'", PutRequest.class),
                Message.class);
        long before = port.memory.usedBytes();
        // The client never raises its flow-control window of 64 KiB.
        send(
                channel,
                PREFACE,
                headers(1, RANGE),
                frame(DATA, END_STREAM, 1, message(PortClient.parse("key: 'large'", RangeRequest.class))));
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

    /** In HPACK, 0x83 is the method POST and 0x86 the scheme http; the other two entries name their header and give its value. */
    private static byte[] headers(int stream, String path) {
        byte[] start = {(byte) 0x83, (byte) 0x86, 4, (byte) path.length()};
        return frame(
                HEADERS,
                END_HEADERS,
                stream,
                join(start, ascii(path), new byte[] {15, 16, 16}, ascii("application/grpc")));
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
