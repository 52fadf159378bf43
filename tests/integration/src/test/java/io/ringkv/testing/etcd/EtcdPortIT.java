package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import com.google.protobuf.util.JsonFormat;
import com.ibm.etcd.api.ClusterGrpc;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LockGrpc;
import com.ibm.etcd.api.LockRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.TxnResponse;
import com.ibm.etcd.api.UnlockRequest;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.Await;
import io.ringkv.memory.PortMemory;
import io.ringkv.process.parsing.BoundedRequests;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** JSON, bad input, large data and slow clients on one server. Each test has its own keys. */
final class EtcdPortIT {
    private static final String MEGABYTE = "x".repeat(1 << 20);

    private static EmbeddedCluster cluster;
    private final PortClient port = connect();

    @BeforeAll
    static void start() {
        // One call may take 48 MiB.
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("etcd.port", "0")
                .withServerSetting("memory.budget", "192MiB"));
    }

    private static PortClient connect() {
        return new PortClient(cluster, "s1", "etcd");
    }

    @AfterEach
    void thePortKeepsNoMemoryForAClientThatHasLeft() {
        port.close();
        PortMemory memory = cluster.server("s1").gateway().owner().memory();
        Await.until("all memory is returned", () -> memory.usedBytes() == 0, () -> memory.usedBytes() + " bytes");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void jsonHasTheFormOfEtcdsGateway() throws Exception {
        assertThat(port.json("/v3/lease/grant", "{'TTL': 600, 'ID': 9007199254740993, 'other': [1]}"))
                .contains("'ID':'9007199254740993','TTL':'600'");
        assertThat(port.json("/v3/lease/keepalive", "{'ID': '9007199254740993'} {'ID': 5}"))
                .startsWith("200 {'result':{'header'")
                .contains("'TTL':'600'}}{'result'")
                .endsWith("'ID':'5'}}");
        try (Stream<String> lines = port.post("/v3/watch", "{'createRequest': {'key': 'ag==', 'filters': []}}")
                .body()) {
            Iterator<String> events = lines.iterator();
            assertThat(events.next()).endsWith("\"created\":true}}");
            assertThat(
                            port.json(
                                    "/v3/kv/txn",
                                    "{'compare': [{'key': 'ag==', 'target': 'CREATE', 'create_revision': 0}], 'success': [{'requestPut': {'key': 'ag==', 'value': 'dg=='}}]}"))
                    .contains("'succeeded':true,'responses':[{'response_put'");
            assertThat(events.next()).endsWith("\"version\":\"1\",\"value\":\"dg==\"}}]}}");
        }
        assertThat(port.json("/v3/kv/lease/revoke", "{'ID': 5}"))
                .isEqualTo(
                        "404 {'code':5,'error':'etcdserver: requested lease not found','message':'etcdserver: requested lease not found'}");
        assertThat(port.json("/v3/kv/range", "{'key': 'ag=='}", "Origin", "http://example.com"))
                .startsWith("403");
    }

    @Test
    void badJsonIsRefusedWithItsCause() throws Exception {
        Map<String, String> causes = Map.of(
                "{'compare': [{'key': 'ag==', 'target': 'mod'}]}",
                "Invalid enum value",
                "{'compare': [{'key': 'no base64!'}]}",
                "base64",
                "{'compare': [null]}",
                "null",
                "{'compare': 3}",
                "array",
                "{'success': [",
                "malformed",
                "{} {}",
                "continues",
                "{'a':".repeat(100_000),
                "nested",
                "{'success': [" + "{},".repeat(200_000) + "{}]}",
                "values");
        for (var cause : causes.entrySet()) {
            assertThat(port.json("/v3/kv/txn", cause.getKey()))
                    .startsWith("400 {'code':3")
                    .contains(cause.getValue());
        }
    }

    @Test
    void badRequestsAreRefusedWithTheirCause() {
        var raw = KVGrpc.getTxnMethod().toBuilder(BoundedRequests.UNPARSED, BoundedRequests.UNPARSED)
                .build();
        assertThatThrownBy(() -> port.call(raw, new byte[] {10, 99})).hasMessageContaining("cannot be parsed");
        assertThatThrownBy(() -> port.call(raw, new byte[20 << 20]))
                .hasMessageEndingWith("etcdserver: request is too large");
        assertThatThrownBy(() -> port.ask(KVGrpc.getTxnMethod(), "compare {}".repeat(60_000)))
                .hasMessageEndingWith("etcdserver: request is too large");
        assertThat(port.ask(KVGrpc.getTxnMethod(), nested(14)).getSucceeded()).isTrue();
        assertThatThrownBy(() -> port.ask(KVGrpc.getTxnMethod(), nested(15)))
                .hasMessageContaining("nested more than 14");
        assertThatThrownBy(() -> port.ask(KVGrpc.getTxnMethod(), nested(40))).hasMessageContaining("nested more than");
        assertThatThrownBy(() -> port.put("k".repeat(4_097), "")).hasMessageContainingAll("INVALID_ARGUMENT", "4096");
        assertThatThrownBy(() -> port.ask(ClusterGrpc.getMemberAddMethod(), ""))
                .hasMessageContainingAll("UNIMPLEMENTED", "ringkv node --join");
    }

    private static String nested(int depth) {
        return "success { request_txn { ".repeat(depth) + "compare { key: 'n' } success { request_put { key: 'n' } }"
                + " } }".repeat(depth);
    }

    @Test
    void aWatcherThatDoesNotReadMissesNothingAndHoldsNobodyUp() throws Exception {
        var slow = port.watch("key: 'slow/' range_end: 'slow0'");
        var fast = port.watch("key: 'slow/' range_end: 'slow0'");
        List<Long> written = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            written.add(port.put("slow/" + i, MEGABYTE));
            assertThat(fast.read().getEvents(0).getKv().getModRevision()).isEqualTo(written.get(i));
        }
        slow.write(PortClient.parse("progress_request {}", WatchRequest.class));

        List<Long> seen = new ArrayList<>();
        for (WatchResponse reply = slow.read(); reply.getWatchId() != -1; reply = slow.read()) {
            reply.getEventsList().forEach(event -> seen.add(event.getKv().getModRevision()));
        }
        assertThat(seen).as("the events before the progress report").isEqualTo(written);
        assertThat(port.ask(KVGrpc.getRangeMethod(), "key: 'slow/' range_end: 'slow0'")
                        .getKvsCount())
                .as("a reply that is larger than the port's memory")
                .isEqualTo(60);
        assertThat(port
                        .ask(
                                KVGrpc.getRangeMethod(),
                                "key: 'slow/' range_end: 'slow0' sort_target: MOD sort_order: DESCEND")
                        .getKvsList()
                        .stream()
                        .map(key -> key.getModRevision()))
                .containsExactlyElementsOf(Lists.reverse(written));
        for (int i = 0; i < 4; i++) {
            assertThat(port.ask(KVGrpc.getRangeMethod(), "key: 'slow/' range_end: 'slow0' limit: 10")
                            .getKvsCount())
                    .as("each reply gives its memory back")
                    .isEqualTo(10);
        }
        assertThat(port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'slow/' range_end: 'slow0' prev_kv: true")
                        .getPrevKvsCount())
                .isEqualTo(60);
    }

    @Test
    void aRevisionIsDividedOnlyIntoFragmentsThatWereAskedFor() throws Exception {
        IntStream.range(0, 3).forEach(key -> port.put("f" + key, MEGABYTE));
        String request = "key: 'f' range_end: 'g' prev_kv: true";
        var whole = port.watch(request);
        var divided = port.watchInFragments(request);

        port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'f' range_end: 'g'");

        assertThat(whole.read().getEventsCount()).isEqualTo(3);
        assertThat(List.of(divided.read(), divided.read(), divided.read()))
                .extracting(WatchResponse::getFragment)
                .containsExactly(true, true, false);
    }

    @Test
    void aDeletionThatIsTooLargeForOneReplyCancelsOnlyTheWatchesThatNeedItWhole() throws Exception {
        IntStream.range(0, 30).forEach(key -> port.put("h" + key, MEGABYTE));
        String keys = "key: 'h' range_end: 'i' ";
        var whole = port.watch(keys + "prev_kv: true");
        var withoutValues = port.watch(keys);
        var onlyPuts = port.watch(keys + "prev_kv: true filters: NODELETE");
        var divided = port.watchInFragments(keys + "prev_kv: true");

        port.ask(KVGrpc.getDeleteRangeMethod(), keys);
        long later = port.put("h", "");

        assertThat(whole.read())
                .matches(reply ->
                        reply.getCanceled() && reply.getCompactRevision() == later && reply.getEventsCount() == 0);
        assertThat(withoutValues.read().getEventsCount()).isEqualTo(30);
        assertThat(onlyPuts.read().getEvents(0).getKv().getModRevision()).isEqualTo(later);
        int events = 0;
        WatchResponse reply;
        do {
            reply = divided.read();
            events += reply.getEventsCount();
        } while (reply.getFragment());
        assertThat(events).isEqualTo(30);
    }

    @Test
    void everyPageCountsTheRestAtItsRevision() {
        for (int from = 10_000; from < 20_000; from += 100) {
            port.ask(
                    KVGrpc.getTxnMethod(),
                    IntStream.range(from, from + 100)
                            .mapToObj("success { request_put { key: 'p%d' } }"::formatted)
                            .collect(Collectors.joining()));
        }
        long revision = port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'p15' range_end: 'p17'")
                .getHeader()
                .getRevision();

        for (int from : List.of(10_000, 10_500, 11_000, 16_000, 12_000, 12_000, 19_800)) {
            RangeResponse page = port.ask(
                    KVGrpc.getRangeMethod(),
                    "key: 'p%d' range_end: 'q' limit: 500 revision: %d".formatted(from, revision - 1));
            assertThat(page.getCount()).isEqualTo(20_000 - from);
        }
        assertThat(port.ask(KVGrpc.getRangeMethod(), "key: 'p' range_end: 'q' count_only: true")
                        .getCount())
                .isEqualTo(8_000);
    }

    @Test
    void aWaiterThatLeavesGivesUpItsPlace() throws Exception {
        ByteString held = port.ask(LockGrpc.getLockMethod(), "name: 'lock'").getKey();
        var queue = port.watch("key: 'lock/' range_end: 'lock0'");
        port.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 255 TTL: 9999");
        var waiter = LockGrpc.newFutureStub(port.channel())
                .lock(PortClient.parse("name: 'lock' lease: 255", LockRequest.class));
        assertThat(queue.read().getEvents(0).getKv().getKey().toStringUtf8()).isEqualTo("lock/ff");

        assertThat(waiter.cancel(true)).isTrue();

        assertThat(queue.read().getEvents(0))
                .matches(event -> event.getType() == Event.EventType.DELETE
                        && !event.getKv().getKey().equals(held));
        // The holder's lease ends after a minute, and would add a revision during another test.
        port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'lock/' range_end: 'lock0'");
    }

    @Test
    void soDoesAWaiterOverJson() throws Exception {
        assertThat(port.json("/v3/lock/lock", "{'name': 'cQ=='}")).startsWith("200");
        port.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 254 TTL: 9999");
        var key = port.watch("key: 'q/fe'");
        HostPort address = HostPort.parse(port.address);
        String body = "{\"name\": \"cQ==\", \"lease\": 254}";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), address.port())) {
            socket.getOutputStream()
                    .write(("POST /v3/lock/lock HTTP/1.1\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(key.read().getEvents(0).getType()).isEqualTo(Event.EventType.PUT);
        }
        assertThat(key.read().getEvents(0).getType()).isEqualTo(Event.EventType.DELETE);
        port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'q/' range_end: 'q0'");
    }

    @Test
    void aCallThatEndsLateDoesNotWithdrawTheKeyOfItsRetry() throws Exception {
        ByteString held = port.ask(LockGrpc.getLockMethod(), "name: 'retry'").getKey();
        port.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 253 TTL: 9999");
        var key = port.watch("key: 'retry/fd'");
        LockRequest request = PortClient.parse("name: 'retry' lease: 253", LockRequest.class);
        var first = LockGrpc.newFutureStub(port.channel()).lock(request);
        key.read();
        var retry = LockGrpc.newFutureStub(port.channel()).lock(request);
        key.read();

        first.cancel(true);
        port.call(
                LockGrpc.getUnlockMethod(),
                UnlockRequest.newBuilder().setKey(held).build());

        assertThat(retry.get().getKey().toStringUtf8()).isEqualTo("retry/fd");
    }

    @Test
    void aStreamEndsWithItsInputAndItsLastWatch() throws Exception {
        var watch = port.watch("key: 'idle'");
        watch.write(PortClient.parse("cancel_request {}", WatchRequest.class));
        watch.halfClose();

        assertThat(watch.read().getCanceled()).isTrue();
        assertThatThrownBy(watch::read).hasMessageContaining("no watch left");
    }

    @Test
    void aLargeJsonReplyArrivesWhole() throws Exception {
        port.put("m", MEGABYTE);
        assertThat(port.json("/v3/kv/range", "{'key': 'bQ=='}"))
                .endsWith(Base64.getEncoder().encodeToString(MEGABYTE.getBytes(StandardCharsets.US_ASCII))
                        + "'}],'count':'1'}");
    }

    @Test
    void aLargeRangeIsTheSameInEveryForm() throws Exception {
        long first = port.put("t", MEGABYTE + "x");
        IntStream.range(0, 20).forEach(key -> port.put("t" + key, "x".repeat(120_000 + key)));
        var stream = KVGrpc.getRangeMethod().toBuilder(
                        KVGrpc.getRangeMethod().getRequestMarshaller(),
                        ProtoUtils.marshaller(BytesValue.getDefaultInstance()))
                .setFullMethodName("etcdserverpb.KV/RangeStream")
                .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                .build();
        for (String options : List.of(
                "",
                "limit: 15",
                "count_only: true",
                "revision: " + (first + 9),
                "limit: 16 min_mod_revision: " + (first + 3))) {
            String text = "key: 't' range_end: 'u' " + options;
            RangeRequest request = PortClient.parse(text, RangeRequest.class);
            TxnResponse txn = port.ask(KVGrpc.getTxnMethod(), "success { request_range { " + text + " } }");
            RangeResponse whole = txn.getResponses(0).getResponseRange().toBuilder()
                    .setHeader(txn.getHeader())
                    .build();

            RangeResponse.Builder streamed = RangeResponse.newBuilder();
            RangeResponse last = RangeResponse.getDefaultInstance();
            for (var parts = ClientCalls.blockingServerStreamingCall(
                            port.channel(), stream, CallOptions.DEFAULT, request);
                    parts.hasNext(); ) {
                assertThat(last.toBuilder().clearKvs().build())
                        .as(options)
                        .isEqualTo(RangeResponse.getDefaultInstance());
                last = RangeResponse.parseFrom(parts.next().getValue());
                streamed.mergeFrom(last);
            }
            // Kubernetes stops reading at the last key, and takes the revision and the count from its reply.
            assertThat(last.getKvsCount() > 0).as(options).isEqualTo(whole.getKvsCount() > 0);
            RangeResponse.Builder json = RangeResponse.newBuilder();
            JsonFormat.parser()
                    .merge(
                            port.post("/v3/kv/range", JsonFormat.printer().print(request))
                                    .body()
                                    .collect(Collectors.joining()),
                            json);

            assertThat(Stream.of(port.call(KVGrpc.getRangeMethod(), request), streamed.build(), json.build())
                            .map(whole::equals))
                    .as(options)
                    .containsOnly(true);
        }
    }

    @Test
    void aSlowReaderOfALargeRangeHoldsOnePartAndKeepsItsRevision() {
        long revision = IntStream.range(0, 6)
                .mapToLong(key -> port.put("v" + key, MEGABYTE))
                .max()
                .orElseThrow();
        RangeRequest request = PortClient.parse("key: 'v' range_end: 'w'", RangeRequest.class);
        try (SimulatedPort slow = new SimulatedPort(cluster)) {
            SimulatedPort.Call reader = slow.start("kv/range", request);
            // This client never reads, and leaves in the middle of its reply.
            slow.start("kv/range", request);
            slow.settle();
            port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'v' range_end: 'w'");
            port.ask(KVGrpc.getCompactMethod(), "revision: " + (revision + 1));

            RangeResponse.Builder reply = RangeResponse.newBuilder();
            while (reader.status == null) {
                assertThat(slow.memory.usedBytes())
                        .as("a turn and one large page for each reader")
                        .isLessThan(9 << 20);
                reader.take().forEach(reply::mergeFrom);
                slow.pass(Duration.ofSeconds(2));
                slow.settle();
            }
            assertThat(reader.status).isEqualTo(Status.OK);
            assertThat(reply.getKvsCount()).isEqualTo(6);
            assertThat(Shards.of(cluster.client())
                            .keyspace("default", PortClient.WAIT)
                            .describe()
                            .join()
                            .getPinsList())
                    .anyMatch(pin -> pin.getRevision() == revision);
        }
    }

    @Test
    void aSortedRangeThatNeedsSeveralPassesHasEachKeyOnceAndTiesInKeyOrder() {
        IntStream.range(10, 40).forEach(key -> port.put("w" + key, key % 7 + "x".repeat(key % 3 == 0 ? 9 : 400_000)));
        List<String> descending = IntStream.range(10, 40)
                .boxed()
                .sorted(Comparator.comparing(key -> -(key % 7 * 2 + Math.min(1, key % 3))))
                .map(key -> "w" + key)
                .toList();

        for (int limit : List.of(0, 22)) {
            RangeResponse reply = port.ask(
                    KVGrpc.getRangeMethod(),
                    "key: 'w' range_end: 'x' sort_target: VALUE sort_order: DESCEND keys_only: " + (limit > 0)
                            + " limit: " + limit);
            assertThat(reply.getKvsList().stream().map(key -> key.getKey().toStringUtf8()))
                    .containsExactlyElementsOf(descending.subList(0, limit == 0 ? 30 : limit));
            assertThat(reply.getMore()).isEqualTo(limit > 0);
            assertThat(reply.getKvs(0).getValue().isEmpty()).isEqualTo(limit > 0);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTransactionInPartsShowsEachRangeAtItsStep(boolean asJson) throws Exception {
        IntStream.range(0, 9).forEach(key -> port.put("y" + key, "x".repeat(300_000)));
        var before =
                port.ask(KVGrpc.getRangeMethod(), "key: 'y' range_end: 'z'").getKvsList();
        TxnRequest request = PortClient.parse("""
                success { request_put { key: 'y0' value: 'new' prev_kv: true } }
                success { request_txn { success { request_delete_range { key: 'y2' range_end: 'z' prev_kv: true } } } }
                success { request_range { key: 'y2' } }
                success { request_range { key: 'y' range_end: 'z' sort_order: DESCEND } }
                """, TxnRequest.class);

        TxnResponse.Builder reply = TxnResponse.newBuilder();
        if (asJson) {
            JsonFormat.parser()
                    .merge(
                            port.post("/v3/kv/txn", JsonFormat.printer().print(request))
                                    .body()
                                    .collect(Collectors.joining()),
                            reply);
        } else {
            reply.mergeFrom(port.call(KVGrpc.getTxnMethod(), request));
        }

        assertThat(reply.getResponses(0).getResponsePut().getPrevKv()).isEqualTo(before.get(0));
        assertThat(reply.getResponses(1)
                        .getResponseTxn()
                        .getResponses(0)
                        .getResponseDeleteRange()
                        .getPrevKvsList())
                .isEqualTo(before.subList(2, 9));
        assertThat(reply.getResponses(2).getResponseRange().getKvsList()).isEmpty();
        assertThat(reply.getResponses(3).getResponseRange().getKvsList().stream()
                        .map(key -> key.getValue().size()))
                .containsExactly(300_000, 3);
        assertThat(reply.getResponses(3).getResponseRange().getCount()).isEqualTo(2);
    }

    @Test
    void aBurstOfSortedRangesWithLargeValuesLeavesMemoryForTheirPages() {
        port.put("sorted/1", MEGABYTE + "x".repeat(100_000));
        RangeRequest request =
                PortClient.parse("key: 'sorted/' range_end: 'sorted0' sort_order: DESCEND", RangeRequest.class);
        try (SimulatedPort busy = new SimulatedPort(cluster)) {
            long all = busy.memory.pool().limit();
            busy.memory.pool().take(null, all);
            List<SimulatedPort.Call> open = new ArrayList<>();
            IntStream.range(0, 14).forEach(i -> open.add(busy.start("kv/range", request)));
            busy.settle();
            busy.memory.pool().release(null, all);

            while (open.stream().anyMatch(each -> each.status == null)) {
                busy.pass(Duration.ofMillis(200));
                busy.settle();
                assertThat(busy.memory.pool().used()).isLessThan(all * 3 / 4);
                open.forEach(SimulatedPort.Call::take);
                open.stream().filter(each -> each.status != null).forEach(each -> each.call.close());
            }
            assertThat(busy.outcomes).hasSize(14).containsOnly(Status.OK);
        } finally {
            port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'sorted/1'");
        }
    }
}
