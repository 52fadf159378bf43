package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * The HTTP routes, JSON lines operations, Redis commands, etcd methods and metrics of the latest release still exist.
 */
final class GatewayInterfacesIT {
    private static GatewayInterfaces interfaces;
    private static Set<String> protocols;

    @BeforeAll
    static void sendRequests() throws IOException {
        interfaces = new GatewayInterfaces();
        protocols = interfaces.protocols();
    }

    @AfterAll
    static void stop() {
        interfaces.close();
    }

    @Test
    void everyRouteHasASample() {
        assertThat(protocols.stream()
                        .filter(line -> line.matches("\\w+ route .*"))
                        .map(line -> line.split(" ", 3)[2]))
                .as(Samples.ADVICE, "GatewayInterfaces.HTTP")
                .isNotEmpty()
                .allMatch(route -> Samples.reach(route, GatewayInterfaces.HTTP));
    }

    @Test
    void everyMetricInTheSourcesHasASample() throws IOException {
        Set<String> missing = Samples.declared(
                "\"(" + GatewayInterfaces.METRIC + "|(?<=builder\\(\")ringkv[.\\w]+)\"",
                "client",
                "ratis-kv",
                "shard-manager");
        assertThat(missing).containsAll(GatewayInterfaces.EXEMPT_METRICS);
        missing.removeAll(GatewayInterfaces.EXEMPT_METRICS);

        EmbeddedCluster.await(
                Duration.ofSeconds(30),
                () -> {
                    String shown = String.join("\n", interfaces.metrics());
                    missing.removeIf(
                            name -> shown.matches("(?s).* " + name.replace('.', '_') + "(_total|_info|_seconds)? .*"));
                    return missing.isEmpty();
                },
                () -> missing
                        + " never appear. Add a request to GatewayInterfaces that produces them, or a reason to its EXEMPT_METRICS");
    }

    @Test
    void keepsRoutesCommandsAndReplies() throws IOException {
        Removals.assertRestIsPresent("gateway.txt", protocols);
    }

    @Test
    void keepsMetrics() throws IOException {
        List<String> missing = new ArrayList<>(Release.latest().lines("metrics.txt"));
        missing.removeIf(metric -> Removals.isIntended("metrics.txt", metric));
        // A manager refreshes the cluster's metrics in the background.
        EmbeddedCluster.await(
                Duration.ofSeconds(30),
                () -> {
                    missing.removeAll(interfaces.metrics());
                    return missing.isEmpty();
                },
                () -> "the metrics of the latest release: " + missing);
    }
}
