package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.MemberListRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.TxnRequest;
import io.grpc.Status;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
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
}
