package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.ibm.etcd.api.ClusterGrpc;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LockGrpc;
import com.ibm.etcd.api.LockRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.UnlockRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.ringkv.common.Await;
import io.ringkv.memory.PortMemory;
import io.ringkv.process.parsing.BoundedRequests;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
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
        assertThatThrownBy(port::all).hasMessageContaining("RESOURCE_EXHAUSTED");
        for (int i = 0; i < 4; i++) {
            assertThat(port.ask(KVGrpc.getRangeMethod(), "key: 'slow/' range_end: 'slow0' limit: 10")
                            .getKvsCount())
                    .as("each reply gives its memory back")
                    .isEqualTo(10);
        }
    }

    @Test
    void aRevisionIsDividedOnlyIntoFragmentsThatWereAskedFor() throws Exception {
        IntStream.range(0, 3).forEach(key -> port.put("f" + key, MEGABYTE));
        String request = "key: 'f' range_end: 'g' prev_kv: true";
        var whole = port.watch(request);
        var divided = port.watch(PortClient.parse(request, WatchCreateRequest.class).toBuilder()
                .setUnknownFields(UnknownFieldSet.parseFrom(new byte[] {8 << 3, 1}))
                .build());
        assertThat(divided.read().getCreated()).isTrue();

        port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'f' range_end: 'g'");

        assertThat(whole.read().getEventsCount()).isEqualTo(3);
        assertThat(List.of(divided.read(), divided.read(), divided.read()))
                .extracting(WatchResponse::getFragment)
                .containsExactly(true, true, false);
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
}
