package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchGrpc;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.ringkv.cli.Main;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.Await;
import io.ringkv.rpc.ExecuteReply;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OpenOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients ask a node with a small heap for many times its memory, on all ports at once. It refuses them, and lives on.
 */
@Tag("system")
final class MemoryBudgetIT {
    private static final String HOST = "127.0.0.1";
    private static final int HTTP = 3;
    private static final int RESP = 4;
    private static final int JSON = 5;
    private static final int ETCD = 8;
    private static final String VALUE = "x".repeat(1_000_000);

    private final int base = ClusterPorts.freeBase(HOST);

    /** What holds memory of the node until it is closed. */
    private final Queue<AutoCloseable> held = new ConcurrentLinkedQueue<>();

    @AutoClose
    private final EventLoops loops = EventLoops.start(1, "memory-test");

    @AutoClose
    private final CommandRun node;

    MemoryBudgetIT(@TempDir Path directory) {
        node = CommandRun.start(
                directory,
                Map.of(),
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:+UseG1GC",
                        "-XX:MaxDirectMemorySize=1g",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "node",
                        "-Ddata=" + directory.resolve("data"),
                        "-Dbase-port=" + base,
                        "-Dlisten-host=" + HOST,
                        "-Dinitial.shards=1",
                        "-Dresp.port=+" + RESP,
                        "-Djson.port=+" + JSON,
                        "-Detcd.port=+" + ETCD));
    }

    @Test
    void allUsesFillAtOnceAndTheProcessLives() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RingKvClient client = RingKvClient.connect(ClientOptions.builder()
                .endpoints(List.of(new HostPort(HOST, base)))
                .build())) {
            awaitAlive("the node serves", () -> put(client, "large"));
            awaitAlive("the etcd port serves", this::putThroughEtcd);
            long session = KvGrpc.newBlockingStub(channel(0))
                    .execute(openSession())
                    .getReply()
                    .getNumber();
            List<Callable<String>> loads = List.of(
                    this::fillSessions,
                    () -> fillRequests(session),
                    this::fillResults,
                    this::fillHttpWatches,
                    this::fillEtcdWatches,
                    this::fillEtcdReplies,
                    () -> leaveUnread(HTTP, "GET /v1/kv/large HTTP/1.1\r\n\r\n"),
                    () -> leaveUnread(RESP, "GET large\r\n"),
                    () -> leaveUnread(JSON, "{\"op\":\"get\",\"key\":\"large\"}\n"),
                    () -> fillWriteBuffers(client));
            List<String> ends = new ArrayList<>();
            for (Future<String> load : threads.invokeAll(loads)) {
                assertAlive();
                ends.add(load.get());
            }
            System.out.println(String.join("\n", ends));
            // All that was taken is still held, while the write buffers fill again.
            fillWriteBuffers(client);

            release();
            awaitAlive("the client port serves again", () -> put(client, "after"));
            awaitAlive("the etcd port serves again", this::putThroughEtcd);
            assertThat(firstLine(HTTP, "GET /v1/kv/after HTTP/1.1\r\n\r\n")).contains("200");
            assertThat(firstLine(RESP, "GET after\r\n")).isEqualTo("$" + VALUE.length());
            assertThat(firstLine(JSON, "{\"op\":\"get\",\"key\":\"after\"}\n")).contains(VALUE);
            assertAlive();
        } finally {
            threads.shutdownNow();
            release();
            node.process().destroyForcibly().waitFor();
        }
    }

    private String fillSessions() {
        var stub = KvGrpc.newFutureStub(channel(0));
        return untilRefused("sessions", "sessions; the limit is", 200, () -> stub.execute(openSession()));
    }

    /** The node refuses whole requests, or drops those that are still arriving, whichever fill their share first. */
    private String fillRequests(long session) {
        var stub = KvGrpc.newFutureStub(channel(0));
        ExecuteRequest.Builder put = request(
                OperationType.OPERATION_TYPE_PUT,
                PutOp.newBuilder()
                        .setKey(ByteString.copyFromUtf8("large"))
                        .setValue(ByteString.copyFromUtf8(VALUE))
                        .build())
                .toBuilder();
        return untilRefused("requests", "Unanswered requests|did not arrive", 24, () -> {
            long sequence = put.getRequest().getSequence() + 1;
            put.getRequestBuilder().setSession(session).setSequence(sequence).setFloor(Math.max(1, sequence - 24));
            return stub.execute(put.build());
        });
    }

    private String fillResults() {
        ExecuteRequest get = request(
                OperationType.OPERATION_TYPE_GET,
                GetOp.newBuilder().setKey(ByteString.copyFromUtf8("large")).build());
        var stub = KvGrpc.newFutureStub(channel(0));
        return untilRefused("results", "Results that clients have not read", 100, () -> stub.execute(get));
    }

    /** Sends bursts of calls until one ends with the refusal, and returns that end. */
    private String untilRefused(String what, String refusal, int atOnce, Supplier<Future<?>> call) {
        List<String> refusals = new ArrayList<>();
        awaitAlive(
                what + " are refused",
                () -> refusals.addAll(Stream.generate(call).limit(atOnce).toList().stream()
                        .map(MemoryBudgetIT::endOf)
                        .filter(Pattern.compile(refusal).asPredicate())
                        .toList()));
        return what + ": " + refusals.get(0);
    }

    private static String endOf(Future<?> call) {
        try {
            return Futures.getUnchecked(call) instanceof ExecuteReply result
                    ? result.getReply().getMessage()
                    : "";
        } catch (UncheckedExecutionException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static ExecuteRequest openSession() {
        ByteString id = ByteString.copyFromUtf8(UUID.randomUUID().toString().substring(20));
        return request(
                OperationType.OPERATION_TYPE_OPEN,
                OpenOp.newBuilder().setClientId(id).build());
    }

    private static ExecuteRequest request(OperationType type, Message body) {
        return ExecuteRequest.newBuilder()
                .setRequest(Request.newBuilder()
                        .setType(type)
                        .setBody(body.toByteString())
                        .setShard(1)
                        .setIncarnation(1)
                        .setBudgetMillis(60_000))
                .build();
    }

    private String fillHttpWatches() throws IOException {
        int open = 0;
        String status = firstLine(HTTP, "GET /v1/watch/large HTTP/1.1\r\n\r\n");
        for (; status.contains("200"); open++) {
            status = firstLine(HTTP, "GET /v1/watch/key" + open + " HTTP/1.1\r\n\r\n");
        }
        assertThat(status).containsAnyOf("429", "503");
        return "HTTP watches: " + status + " after " + open;
    }

    /** Streams take watches on long keys until one is refused. The others stay open. */
    private String fillEtcdWatches() {
        var stub = WatchGrpc.newStub(channel(ETCD));
        return untilRefused("etcd watches", "too many requests", 1, () -> createWatches(stub, 100));
    }

    /**
     * Reads while it writes. gRPC reports the end of a stream only after its replies, so a blocking write could wait
     * forever.
     */
    private static Future<?> createWatches(WatchGrpc.WatchStub stub, int count) {
        CompletableFuture<WatchResponse> last = new CompletableFuture<>();
        StreamObserver<WatchRequest> requests = stub.watch(new StreamObserver<>() {
            @Override
            public void onNext(WatchResponse reply) {
                if (reply.getCreated() && reply.getWatchId() == count - 1) {
                    last.complete(reply);
                }
            }

            @Override
            public void onError(Throwable failure) {
                last.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {
                last.completeExceptionally(new AssertionError("The stream ended without an error"));
            }
        });
        WatchRequest watch = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFrom(new byte[4_000])))
                .build();
        Collections.nCopies(count, watch).forEach(requests::onNext);
        return last;
    }

    /** They wait for memory until their deadline. */
    private String fillEtcdReplies() {
        var stub = KVGrpc.newFutureStub(channel(ETCD));
        RangeRequest range = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("large"))
                .build();
        return untilRefused(
                "etcd ranges",
                "too many requests|DEADLINE_EXCEEDED",
                100,
                () -> stub.withDeadlineAfter(Duration.ofSeconds(3)).range(range));
    }

    /** These ports make a client wait for memory instead of refusing it at once. */
    private String leaveUnread(int port, String request) throws IOException {
        for (int i = 0; i < 30; i++) {
            send(port, request.repeat(20));
        }
        return "port +" + port + ": 600 MB of replies asked for and not read";
    }

    /** Writes twice as much as the write buffers hold. */
    private String fillWriteBuffers(RingKvClient client) {
        for (int i = 0; i < 40; i++) {
            awaitAlive("a write succeeds", () -> put(client, UUID.randomUUID().toString()));
        }
        return "write buffers: 40 MB written";
    }

    private static boolean put(RingKvClient client, String key) {
        return client.put(Bytes.utf8(key), Bytes.utf8(VALUE))
                .handle((done, failure) -> failure == null)
                .join();
    }

    private boolean putThroughEtcd() {
        try {
            PutRequest put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("large"))
                    .setValue(ByteString.copyFromUtf8(VALUE))
                    .build();
            return KVGrpc.newBlockingStub(channel(ETCD)).put(put).hasHeader();
        } catch (StatusRuntimeException e) {
            return false;
        }
    }

    private ManagedChannel channel(int port) {
        ManagedChannel channel = Channels.open(new HostPort(HOST, base + port), loops, loops.group());
        held.add(channel::shutdownNow);
        return channel;
    }

    private Socket send(int port, String text) throws IOException {
        Socket socket = new Socket();
        held.add(socket);
        socket.setReceiveBufferSize(8 << 10);
        socket.setSoTimeout((int) Await.DEADLINE.toMillis());
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), base + port));
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private String firstLine(int port, String request) throws IOException {
        return new BufferedReader(
                        new InputStreamReader(send(port, request).getInputStream(), StandardCharsets.US_ASCII))
                .readLine();
    }

    private void release() throws Exception {
        for (AutoCloseable each = held.poll(); each != null; each = held.poll()) {
            each.close();
        }
    }

    private void awaitAlive(String what, BooleanSupplier condition) {
        Await.until(
                what,
                () -> {
                    assertAlive();
                    return condition.getAsBoolean();
                },
                node::said);
    }

    private void assertAlive() {
        assertThat(node.process().isAlive()).as(node::said).isTrue();
    }
}
