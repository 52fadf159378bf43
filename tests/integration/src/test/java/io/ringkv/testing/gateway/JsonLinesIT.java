package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

@RingKvTest(servers = 1, managers = 1, shards = 2, settings = "json.port=0")
final class JsonLinesIT {

    @Test
    void offersTransactionsExpiryAndHistory(EmbeddedCluster cluster) throws IOException {
        String lease =
                cluster.client().leases().grant(Duration.ofHours(1)).join().toString();

        assertThat(exchange(cluster, """
                        {"op":"put","key":"x/a","value":"1","lease":"LEASE"}
                        {"op":"txn","operations":[{"op":"increment","key":"x/a"},{"op":"put","key":"x/b","value":"","ttl":600}]}
                        {"op":"ttl","key":"x/a"}
                        {"op":"history","key":"x/a"}
                        {"op":"get","key":"x/a","revision":999999}
                        {"op":"deletePrefix","prefix":"x/"}
                        {"op":"renew","lease":"LEASE"}
                        {"op":"revoke","lease":"LEASE"}
                        {"op":"grant","ttl":"10m"}
                        {"op":"leases"}
                        """.replace("LEASE", lease)))
                .zipSatisfy(
                        List.of(
                                "revision",
                                "[{\"value\":2},{}]",
                                lease,
                                "\"value\":\"2\"",
                                "REVISION_NOT_REACHED",
                                "\"deleted\":2",
                                "3600000",
                                "\"existed\":true",
                                "600000",
                                "\"ttlMillis\":600000"),
                        (reply, part) -> assertThat(reply).contains(part));
    }

    private static List<String> exchange(EmbeddedCluster cluster, String requests) throws IOException {
        HostPort address = HostPort.parse(Objects.requireNonNull(
                cluster.server("s1").gateway().addresses().get("json")));
        try (Socket socket = new Socket()) {
            socket.connect(address.resolve());
            socket.getOutputStream().write(requests.getBytes(StandardCharsets.UTF_8));
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        }
    }

    @Test
    void answersAWholeFileInOrderAfterTheClientHasFinishedSending(EmbeddedCluster cluster) throws IOException {
        String requests = """
                {"op":"put","key":"größe","value":"/w==","encoding":"base64","ifAbsent":true}
                {"op":"get","key":"größe","id":1}
                {"op":"batch","operations":[{"op":"delete","key":"größe"}],"idempotencyKey":"k"}
                {"op":"get","key":"größe"}
                """ + "{\"op\":\"increment\",\"key\":\"n\"}\n".repeat(20) + "{\"op\":\"scan\"}";

        List<String> replies = exchange(cluster, requests);

        assertThat(replies).hasSize(25);
        assertThat(replies.get(1)).contains("\"key\":\"größe\",\"value\":\"/w==\",\"encoding\":\"base64\"", "\"id\":1");
        assertThat(replies.get(3)).contains("KEY_NOT_FOUND");
        IntStream.rangeClosed(1, 20).forEach(n -> assertThat(replies.get(3 + n)).endsWith("\"value\":" + n + "}"));
        assertThat(replies.get(24)).contains("[{\"key\":\"n\",\"value\":\"20\"", "\"more\":false");
    }
}
