package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.ibm.etcd.api.KVGrpc;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Sixty clients move more data at once than the memory of the ports holds, or a thousand connect. Each waits its turn,
 * and none is refused.
 */
final class BurstsIT {
    private static final int CLIENTS = 60;
    private static final String VALUE = "x".repeat(400_000);

    private static EmbeddedCluster cluster;

    private static PortClient port;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1)
                .withShards(1)
                .withServerSetting("etcd.port", "0")
                .withServerSetting("resp.port", "0")
                .withServerSetting("http.port", "0")
                .withServerSetting("memory.budget", "128MiB"));
        port = new PortClient(cluster, "n1", "etcd");
    }

    @AfterAll
    static void stop() {
        port.close();
        cluster.close();
    }

    private static <T> void assertAllGet(T expected, Callable<T> client) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        try {
            for (Future<T> result : threads.invokeAll(Collections.nCopies(CLIENTS, client))) {
                assertThat(result.get()).isEqualTo(expected);
            }
        } finally {
            threads.shutdown();
        }
    }

    private static Socket connect(String name) throws IOException {
        HostPort address = HostPort.parse(Objects.requireNonNull(
                cluster.server("n1").gateway().addresses().get(name)));
        Socket socket = new Socket(address.host(), address.port());
        socket.setSoTimeout((int) PortClient.WAIT.toMillis());
        return socket;
    }

    /** Returns the first line of the reply, after which the port must close the connection. */
    private static String ask(Socket socket, String request) throws IOException {
        try (socket) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
                    .lines()
                    .findFirst()
                    .orElse("");
        }
    }

    private static String http(String line, String body) {
        return line + " HTTP/1.1\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    @Test
    void etcdOverGrpc() throws Exception {
        AtomicInteger keys = new AtomicInteger();
        assertAllGet(true, () -> port.put("config/" + keys.incrementAndGet() % 3, VALUE) > 0);
        assertAllGet(
                1, () -> port.ask(KVGrpc.getRangeMethod(), "key: 'config/0'").getKvsCount());
        assertAllGet(
                3,
                () -> port.ask(KVGrpc.getRangeMethod(), "key: 'config/' range_end: 'config0'")
                        .getKvsCount());
    }

    @Test
    void etcdOverJson() throws Exception {
        assertAllGet(
                "HTTP/1.1 200 OK",
                () -> ask(connect("etcd"), http("POST /v3/kv/put", "{\"key\":\"ag==\",\"value\":\"" + VALUE + "\"}")));
        assertAllGet("HTTP/1.1 200 OK", () -> ask(connect("etcd"), http("POST /v3/kv/range", "{\"key\":\"ag==\"}")));
    }

    @Test
    void overHttp() throws Exception {
        assertAllGet("HTTP/1.1 200 OK", () -> ask(connect("http"), http("PUT /v1/kv/h", VALUE)));
        assertAllGet("HTTP/1.1 200 OK", () -> ask(connect("http"), http("GET /v1/kv/h", "")));
    }

    @Test
    void overRedis() throws Exception {
        assertAllGet(
                "+OK",
                () -> ask(
                        connect("resp"),
                        "*3\r\n$3\r\nSET\r\n$1\r\nr\r\n$" + VALUE.length() + "\r\n" + VALUE + "\r\nQUIT\r\n"));
        assertAllGet("$" + VALUE.length(), () -> ask(connect("resp"), "GET r\r\nQUIT\r\n"));
    }

    @Test
    void throughJavaClients() throws Exception {
        assertAllGet(VALUE.length(), () -> {
            try (RingKvClient client = cluster.newClient()) {
                client.put(
                                Bytes.utf8("j"),
                                Bytes.utf8(VALUE),
                                WriteOptions.defaults().withTimeout(PortClient.WAIT))
                        .join();
                return client.get(Bytes.utf8("j"), ReadOptions.defaults().withTimeout(PortClient.WAIT))
                        .join()
                        .value()
                        .orElseThrow()
                        .size();
            }
        });
    }

    @Test
    void aThousandServicesConnectToOnePort() throws IOException {
        List<Socket> services = new ArrayList<>();
        while (services.size() < 1_000) {
            services.add(connect("resp"));
        }
        for (Socket service : services) {
            assertThat(ask(service, "PING\r\nQUIT\r\n")).isEqualTo("+PONG");
        }
    }
}
