package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.Await;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.compat.PortRequests;
import io.ringkv.testing.coordination.BusyCallers;
import io.ringkv.testing.junit.RingKvTest;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** What clients see while nodes stop and start. */
@RingKvTest(
        nodes = 3,
        shards = 3,
        settings = {"start-timeout=1h", "n3:start-timeout=1s", "http.port=+3", "resp.port=+4", "etcd.port=+5"})
final class RestartsIT {
    @Test
    void aNodeOpensItsPortsWhenItHasCaughtUpOrAtItsTimeout(EmbeddedCluster cluster) throws IOException {
        cluster.runningServers().forEach(cluster::kill);
        cluster.restart("n3");
        Await.until("a port without a majority", () -> accepts(cluster, "n3", "etcd"));
        cluster.kill("n3");

        cluster.restart("n1");
        assertThat(accepts(cluster, "n1", "etcd")).isFalse();
        assertThat(accepts(cluster, "n1", "resp")).isFalse();
        assertThat(probe(cluster, "n1", "/livez")).isEqualTo("ok\n");
        assertThat(probe(cluster, "n1", "/readyz")).contains("[-]caught-up failed");

        cluster.restoreAll();
        assertThat(accepts(cluster, "n1", "etcd")).isTrue();
        assertThat(PortRequests.redis(address(cluster, "n1", "resp"), "SET a b"))
                .isEqualTo("+OK +OK");
        Await.until("n1 is ready", () -> probe(cluster, "n1", "/readyz").equals("ok\n"));
    }

    @Test
    void aNodeWarmsUpItsWritePathWithoutChangingAKey(EmbeddedCluster cluster) {
        KeyspaceCalls keyspace = new KeyspaceCalls(
                ShardCalls.of(cluster.client()), KeyspaceMessages.DEFAULT_NAME, Duration.ofMinutes(1));
        cluster.stop("n1");
        cluster.restoreAll();
        // If the manager has missed the stop, it reports the earlier process as ready.
        Await.until("the end of the warm-up", () -> accepts(cluster, "n1", "etcd"));

        assertThat(keyspace.read(KeyspaceReadOp.newBuilder()).join().getRevision())
                .isEqualTo(1);
        assertThat(probe(cluster, "n1", "/metrics"))
                .contains("ringkv_etcd_calls_total")
                .doesNotContainPattern("ringkv_etcd_calls_total.* [1-9]");
        assertThat(cluster.runningServers())
                .anyMatch(node -> Pattern.compile("(?i)ringkv_.*keyspace.write.* [1-9]")
                        .matcher(probe(cluster, node, "/metrics"))
                        .find());
    }

    @Test
    void aRollingRestartFailsNoCallOfTheJavaClient(EmbeddedCluster cluster) {
        Bytes counter = Bytes.utf8("counter");
        RingKvClient client = cluster.client();
        BusyCallers callers = new BusyCallers(8, () -> client.increment(counter, 1, LongTimeouts.WRITE));
        try (callers) {
            for (String node : cluster.runningServers()) {
                cluster.stop(node);
                cluster.restoreAll();
            }
        }
        assertThat(client.blocking().get(counter, LongTimeouts.READ).value())
                .contains(Bytes.utf8(Long.toString(callers.completed())));
    }

    private static String probe(EmbeddedCluster cluster, String node, String path) {
        return PortRequests.http(address(cluster, node, "http"), "GET " + path, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static boolean accepts(EmbeddedCluster cluster, String node, String port) {
        HostPort address = HostPort.parse(address(cluster, node, port));
        try (Socket socket = new Socket(address.host(), address.port())) {
            return socket.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }

    private static String address(EmbeddedCluster cluster, String node, String port) {
        return Objects.requireNonNull(cluster.server(node).gateway().addresses().get(port));
    }
}
