package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.MemberListRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.WatchRequest;
import io.grpc.Status;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What waits while the port limits its keyspaces, in virtual time. */
@RingKvTest(servers = 1, managers = 1, shards = 1)
final class SlowedCallsIT {
    private static final Duration LONGEST_DEFERRAL = Duration.ofMillis(1_020);

    @AutoClose
    private final SimulatedPort port;

    SlowedCallsIT(EmbeddedCluster cluster) {
        port = new SimulatedPort(cluster);
    }

    private void beginLimit() {
        for (int step = 0; step < 100; step++) {
            port.pass(Duration.ofMillis(20));
            port.besideOthers(Duration.ofMillis(step < 50 ? 1 : 10), step < 50 ? 0 : 1 << 20);
        }
    }

    private void grant(long lease) {
        port.ask(
                "lease/grant",
                LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build(),
                Message.class);
    }

    private SimulatedPort.Call start(String path, Message request) {
        SimulatedPort.Call call = port.start(path, request);
        port.settle();
        return call;
    }

    @Test
    void repeatedRenewalsWaitWhileOneThatIsDueDoesNot() {
        grant(1);
        grant(2);
        beginLimit();
        Message renewal = LeaseKeepAliveRequest.newBuilder().setID(1).build();
        SimulatedPort.Call flood = port.start("lease/keepalive", renewal);
        IntStream.range(1, 300).forEach(sent -> flood.call.receive(renewal.toByteArray()));

        assertThat(start(
                                "lease/keepalive",
                                LeaseKeepAliveRequest.newBuilder().setID(2).build())
                        .take())
                .hasSize(1);
        int answered = flood.take().size();
        assertThat(answered).isBetween(1, 299);

        port.pass(LONGEST_DEFERRAL);
        port.settle();
        assertThat(flood.take()).hasSize(300 - answered);
    }

    @Test
    void theKeysOfALeaseAreCharged() {
        grant(3);
        String puts = IntStream.range(0, 100)
                .mapToObj(key -> "success { request_put { key: '%s%d' lease: 3 } }".formatted("k".repeat(1_000), key))
                .collect(Collectors.joining());
        port.ask("kv/txn", PortClient.parse(puts, TxnRequest.class), Message.class);
        beginLimit();
        Message list =
                LeaseTimeToLiveRequest.newBuilder().setID(3).setKeys(true).build();

        assertThat(Stream.generate(() -> start("lease/timetolive", list))
                        .limit(20)
                        .toList())
                .anyMatch(call -> call.status == null);
    }

    @Test
    void aTransactionThatOnlyReadsDoesNotWaitBehindWrites() {
        beginLimit();
        Message large = PortClient.parse("key: 'large' value: '" + "x".repeat(1_000_000) + "'", PutRequest.class);
        start("kv/put", large);
        assertThat(start("kv/put", PortClient.parse("key: 'k'", PutRequest.class)).status)
                .isNull();

        assertThat(start("kv/txn", PortClient.parse("success { request_range { key: 'k' } }", TxnRequest.class)).status)
                .isEqualTo(Status.OK);
    }

    @Test
    void aFloodOfCallsWithoutAUserIsSlowedButNotRefused() {
        beginLimit();
        List<SimulatedPort.Call> flood = Stream.generate(
                        () -> start("cluster/member/list", MemberListRequest.getDefaultInstance()))
                .limit(400)
                .toList();
        assertThat(flood.subList(0, 64)).allMatch(call -> Status.OK.equals(call.status));
        assertThat(flood).anyMatch(call -> call.status == null);

        port.pass(LONGEST_DEFERRAL);
        port.settle();
        assertThat(flood).allMatch(call -> Status.OK.equals(call.status));
    }

    /** Starts calls that the port refuses, because each has two requests. */
    private List<SimulatedPort.Call> refusedCalls() {
        Message range = PortClient.parse("key: 'k'", RangeRequest.class);
        List<SimulatedPort.Call> flood =
                Stream.generate(() -> port.start("kv/range", range)).limit(400).toList();
        flood.forEach(each -> each.call.receive(range.toByteArray()));
        port.settle();
        return flood;
    }

    @Test
    void besideOthersAFloodOfRefusalsIsPacedAndAnsweredWithinHalfASecond() {
        port.pass(Duration.ofMillis(100));
        port.besideOthers(Duration.ofMillis(1), 0);
        port.pass(Duration.ofMillis(100));
        port.besideOthers(Duration.ofMillis(1), 0);
        List<SimulatedPort.Call> flood = refusedCalls();
        assertThat(flood).filteredOn(call -> call.status != null).hasSize(65);

        port.pass(Duration.ofMillis(100));
        assertThat(flood).filteredOn(call -> call.status != null).hasSizeBetween(85, 90);

        port.pass(Duration.ofMillis(400));
        assertThat(flood).allMatch(call -> call.status != null && call.status.getCode() == Status.Code.UNIMPLEMENTED);
    }

    @Test
    void aKeyspaceThatIsAloneGetsItsRefusalsAtOnce() {
        assertThat(refusedCalls())
                .allMatch(call -> call.status != null && call.status.getCode() == Status.Code.UNIMPLEMENTED);
    }

    @Test
    void jsonCallsThatAreRefusedAtTheirStartArePacedToo() {
        beginLimit();
        EmbeddedChannel client = port.connect();
        String request = "POST /v3/cluster/member/add HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{}";
        int answered = 0;
        do {
            client.releaseOutbound();
            client.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
            port.settle();
        } while (!client.outboundMessages().isEmpty() && ++answered < 400);
        assertThat(answered).isBetween(64, 399);

        port.pass(Duration.ofMillis(500));
        assertThat(client.outboundMessages()).isNotEmpty();
    }

    /** Sends a request this often on a stream, and returns the CPU time that the port's thread takes to answer. */
    private long cpuNanos(SimulatedPort.Call stream, String request, int times) {
        byte[] encoded = PortClient.parse(request, WatchRequest.class).toByteArray();
        long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        for (int sent = 0; sent < times; sent += 100) {
            IntStream.range(0, 100).forEach(each -> stream.call.receive(encoded));
            port.settle();
            assertThat(stream.take()).hasSize(100);
        }
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start;
    }

    @Test
    void aProgressRequestCostsNoMoreBesideManyWatches() {
        String create = "create_request { key: 'idle' }";
        SimulatedPort.Call stream = start("watch", PortClient.parse(create, WatchRequest.class));
        assertThat(stream.take()).hasSize(1);
        cpuNanos(stream, "progress_request {}", 1_000);
        long besideOne = cpuNanos(stream, "progress_request {}", 1_000);

        cpuNanos(stream, create, 20_000);

        assertThat(cpuNanos(stream, "progress_request {}", 1_000)).isLessThan(3 * besideOne);
    }
}
