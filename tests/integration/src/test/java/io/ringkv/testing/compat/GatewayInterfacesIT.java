package io.ringkv.testing.compat;

import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The HTTP routes, JSON lines operations, Redis commands, etcd methods and metrics of every release still exist. */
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

    @ParameterizedTest
    @MethodSource(Release.AFTER_FIRST)
    void keepsRoutesCommandsAndReplies(Release release) throws IOException {
        release.assertStillPresent("gateway.txt", protocols);
    }

    @ParameterizedTest
    @MethodSource(Release.AFTER_FIRST)
    void keepsMetrics(Release release) throws IOException {
        List<String> missing = new ArrayList<>(release.lines("metrics.txt"));
        // A manager refreshes the cluster's metrics in the background.
        EmbeddedCluster.await(
                Duration.ofSeconds(30),
                () -> {
                    missing.removeAll(interfaces.metrics());
                    return missing.isEmpty();
                },
                () -> "the metrics of release " + release + ": " + missing);
    }
}
