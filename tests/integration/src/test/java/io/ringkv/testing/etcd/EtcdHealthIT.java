package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Int32Value;
import com.google.protobuf.StringValue;
import com.ibm.etcd.api.ClusterGrpc;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.MaintenanceGrpc;
import com.ibm.etcd.api.Member;
import com.ibm.etcd.api.StatusResponse;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.ringkv.file.ConnectionBudget;
import io.ringkv.gateway.Health;
import io.ringkv.memory.FairPool;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What probes, installers and operators see on the etcd port, also after failures. */
final class EtcdHealthIT {
    private static final MethodDescriptor<StringValue, Int32Value> CHECK = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(StringValue.getDefaultInstance()),
                    ProtoUtils.marshaller(Int32Value.getDefaultInstance()))
            .setFullMethodName("grpc.health.v1.Health/Check")
            .setType(MethodDescriptor.MethodType.UNARY)
            .build();

    @Test
    void theLastServerAnswersProbesAndSerializableReads() throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3)
                        .withManagers(1)
                        .withShards(1)
                        .withServerSetting("etcd.port", "0")
                        .withServerSetting("etcd.version", "3.6.1"));
                PortClient port = new PortClient(cluster, "s1", "etcd")) {
            assertProgramsAreServedUnderAnyName(port);
            port.put("a", "a");
            assertReadinessFollowsTheProcess(
                    cluster.server("s1").gateway().owner().health(), port);
            // The port remembers them, even if its later requests to the manager time out.
            EmbeddedCluster.await(PortClient.WAIT, () -> members(port).size() == 3, () -> "all members");
            assertFullPortsAnswerProbes(cluster);
            // With s2 down, s1 is part of the majority, so it learns that the first put is committed.
            cluster.kill("s2");
            port.put("b", "b");
            cluster.kill("s3");
            EmbeddedCluster.await(
                    PortClient.WAIT,
                    () -> !port.ask(MaintenanceGrpc.getStatusMethod(), "")
                            .getErrorsList()
                            .isEmpty(),
                    () -> "a status that reports the lost quorum");

            StatusResponse status = port.ask(MaintenanceGrpc.getStatusMethod(), "");
            assertThat(status.getLeader()).isZero();
            assertThat(status.getErrorsList()).containsExactly("etcdserver: no leader");
            assertThat(status.getVersion()).isEqualTo("3.6.1");
            assertThat(members(port)).extracting(Member::getID).hasSize(3).isSortedAccordingTo(Long::compareUnsigned);
            assertThat(port.ask(KVGrpc.getRangeMethod(), "key: 'a' serializable: true")
                            .getCount())
                    .isOne();
            assertThat(port.ask(KVGrpc.getTxnMethod(), "success { request_range { key: 'a' serializable: true } }")
                            .getResponses(0)
                            .getResponseRange()
                            .getCount())
                    .isOne();
            assertThat(http(port, "GET /health?serializable=true")).contains(" 200 ", "\"health\":\"true\"");
            assertThat(http(port, "GET /health")).contains(" 503 ", "\"health\":\"false\"");
            assertThat(port.call(CHECK, StringValue.of("")).getValue()).isOne();
            assertThatThrownBy(() -> port.call(CHECK, StringValue.of("other"))).hasMessageStartingWith("NOT_FOUND");

            cluster.kill("m1");
            assertThat(port.json("/v3/cluster/member/list", "{'linearizable': true}"))
                    .startsWith("503");
            assertThat(port.json("/v3/cluster/member/list", "{}")).startsWith("200");
        }
    }

    private static List<Member> members(PortClient port) {
        return port.ask(ClusterGrpc.getMemberListMethod(), "").getMembersList();
    }

    private static void assertReadinessFollowsTheProcess(Health health, PortClient port) {
        EmbeddedCluster.await(PortClient.WAIT, health::isServing, () -> "the end of the start");
        Iterator<Int32Value> reports = ClientCalls.blockingServerStreamingCall(
                port.channel(),
                CHECK.toBuilder()
                        .setFullMethodName("grpc.health.v1.Health/Watch")
                        .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                        .build(),
                CallOptions.DEFAULT.withDeadlineAfter(PortClient.WAIT),
                StringValue.of(""));
        assertThat(reports.next().getValue()).isOne();

        health.setRunning(false);
        assertThat(reports.next().getValue()).isEqualTo(2);
        assertThat(http(port, "GET /readyz")).contains(" 503 ", "starting or stopping");
        assertThat(port.call(CHECK, StringValue.of("")).getValue()).isEqualTo(2);
        assertThat(port.call(CHECK, StringValue.of("liveness")).getValue()).isOne();

        health.setRunning(true);
        assertThat(reports.next().getValue()).isOne();
        EmbeddedCluster.await(PortClient.WAIT, () -> http(port, "GET /readyz").contains(" 200 "), () -> "readiness");
    }

    private static void assertFullPortsAnswerProbes(EmbeddedCluster cluster) {
        FairPool connections = ConnectionBudget.CONNECTIONS;
        String clientPort =
                cluster.client().blocking().shardMap().servers().get(0).clientAddress();
        connections.take(null, connections.limit());
        // A full port soon closes a connection, so each call has a new one.
        try {
            try (PortClient etcd = new PortClient(cluster, "s1", "etcd")) {
                assertThat(etcd.call(CHECK, StringValue.of("liveness")).getValue())
                        .isOne();
                assertThat(http(etcd, "GET /livez")).contains(" 200 ");
                assertThat(http(etcd, "GET /version")).contains("TOO_MANY_CONNECTIONS");
            }
            try (PortClient etcd = new PortClient(cluster, "s1", "etcd")) {
                assertThatThrownBy(etcd::all).hasMessageContaining("limit of connections");
            }
            try (PortClient client = new PortClient(clientPort, Optional.empty())) {
                assertThat(client.call(CHECK, StringValue.of("liveness")).getValue())
                        .isOne();
            }
        } finally {
            connections.release(null, connections.limit());
        }
    }

    private static void assertProgramsAreServedUnderAnyName(PortClient port) {
        assertThat(http(port, "GET /version"))
                .contains(" 200 ", "\"etcdcluster\":\"3.6.0\"", "\"etcdserver\":\"3.6.1\"");
        assertThat(http(port, "POST /v3/auth/status")).contains(" 200 ");
        // A page whose own name points to this host.
        assertThat(http(port, "POST /v3/auth/status", "Origin: http://etcd.example.com"))
                .contains(" 403 ");
    }

    /** Java's HTTP client does not let a caller set the Host header. */
    private static String http(PortClient port, String request, String... headers) {
        HostPort address = HostPort.parse(port.address);
        try (Socket socket = new Socket(address.host(), address.port())) {
            StringBuilder text = new StringBuilder(request + " HTTP/1.1\r\nHost: etcd.example.com\r\n");
            List.of(headers).forEach(header -> text.append(header).append("\r\n"));
            text.append("Connection: close\r\nContent-Length: 2\r\n\r\n{}");
            socket.setSoTimeout((int) PortClient.WAIT.toMillis());
            socket.getOutputStream().write(text.toString().getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
