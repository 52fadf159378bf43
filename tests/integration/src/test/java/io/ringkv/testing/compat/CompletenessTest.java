package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.ImmediateEventExecutor;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.etcd.api.ClusterMethods;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.api.SnapshotMethods;
import io.ringkv.etcd.call.KeyspaceMetrics;
import io.ringkv.gateway.api.JsonLinesProtocol;
import io.ringkv.gateway.resp.RespCommands;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.rpc.ServerStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The gate has no holes. {@link GatewayInterfacesIT} checks the HTTP routes and metrics, which need a running server.
 */
final class CompletenessTest {
    @Test
    void everyLevelBelowTheHighestHasTheFixturesOfARelease() throws IOException {
        assertThat(Release.all())
                .map(Release::level)
                .as("Run scripts/compat/make-fixtures for the release before the level rises")
                .containsAll(IntStream.range(FeatureLevel.LOWEST, FeatureLevel.HIGHEST)
                        .boxed()
                        .toList());
    }

    @Test
    void everyCommandHasASample() {
        Samples.assertCoverAllCommands(JsonFields.COMMANDS.lines().toList());
    }

    @Test
    void everyRedisCommandAndJsonOperationHasASample() {
        String redis = "\n" + GatewayInterfaces.REDIS + String.join("\n", GatewayInterfaces.REDIS_HANDSHAKE) + "\nQUIT";

        assertThat(RespCommands.COMMANDS)
                .as(Samples.ADVICE, "GatewayInterfaces.REDIS")
                .allMatch(name -> redis.matches("(?s).*(\n|; )" + name + "\\b.*"));
        assertThat(JsonLinesProtocol.OPERATIONS)
                .as(Samples.ADVICE, "GatewayInterfaces.JSON_LINES")
                .allMatch(name -> GatewayInterfaces.JSON_LINES.contains("\"op\":\"" + name + "\""));
    }

    @Test
    void everyMethodAndRouteOfTheEtcdPortHasASample() throws IOException {
        Methods methods = new Methods(
                        new ClusterMethods(
                                CompletableFuture::new,
                                ServerStatus::getDefaultInstance,
                                "",
                                ImmediateEventExecutor.INSTANCE,
                                new KeyspaceMetrics.Registry(() -> 0, new LatencyHistogram())),
                        new AtomicLong())
                .with(new SnapshotMethods(new SortedSpool.Disk(Path.of(""), bytes -> false)));

        assertThat(methods.paths())
                .as(Samples.ADVICE, "EtcdInterfaces.SERVICES")
                .allMatch(path -> EtcdInterfaces.SERVICES
                        .lines()
                        .anyMatch(line -> List.of(line.split(" "))
                                .containsAll(List.of(path.substring(1).split("/")))));
        assertThat(methods.jsonPaths())
                .as(Samples.ADVICE, "EtcdInterfaces.ROUTES")
                .allMatch(path -> Samples.reach("POST /v3/" + path, EtcdInterfaces.ROUTES));
        assertThat(Samples.declared("routes\\.\\w+\\(\\s*(?:\"[A-Z]+\",\\s*)?\"(/[^\"]+)\"", "ratis-kv/etcd"))
                .as(Samples.ADVICE, "EtcdInterfaces.ROUTES")
                .allMatch(path -> Samples.reach(path, EtcdInterfaces.ROUTES.replaceAll("(?m)^\\w+ ", "")));
    }
}
