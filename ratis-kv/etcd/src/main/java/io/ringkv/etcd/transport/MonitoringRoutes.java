package io.ringkv.etcd.transport;

import com.ibm.etcd.api.AlarmType;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.etcd.api.ClusterMethods;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.HealthCheckSubject;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.metrics.ProcessMetrics;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The health checks and metrics of a port's own keyspace. They show no key and no name. As in etcd they need no user,
 * except for the metrics of a node with a cluster key. A health check with the token or certificate of another
 * keyspace's user is about that keyspace.
 */
final class MonitoringRoutes {
    private final ClusterMethods cluster;
    private final EtcdConnection client;

    MonitoringRoutes(ClusterMethods cluster, EtcdConnection client) {
        this.cluster = cluster;
        this.client = client;
    }

    private RemoteKeyspace ownKeyspace() {
        return client.server().keyspaces().apply(client.port().keyspace());
    }

    void addTo(Routes routes) {
        routes.getPublic("/livez", request -> Response.text(200, "ok\n"));
        routes.addPublic("GET", "/health", request -> health(request, request.query()));
        // A full keyspace is ready, because only its clients can make room.
        routes.addPublic(
                "GET",
                "/readyz",
                request -> client.server().isServing().getAsBoolean()
                        ? health(request, request.query() + "&exclude=NOSPACE")
                        : CompletableFuture.completedFuture(report("ringkv: the server is starting or stopping")));
        routes.addPublic("GET", "/metrics", this::metrics);
    }

    private CompletableFuture<Response> metrics(Request request) {
        if (client.server().hasClusterKey()) {
            client.callerOf(JsonCall.tokenOf(request), client.server().clock().instant())
                    .require(Requirement.USER, "GET /metrics");
        }
        return cluster.metrics(client.port(), ownKeyspace())
                .thenApply(
                        text -> Response.of(200, ProcessMetrics.CONTENT_TYPE, text.getBytes(StandardCharsets.UTF_8)));
    }

    /** The serializable check is a liveness probe, which must not restart a server whose peers have failed. */
    private CompletableFuture<Response> health(Request request, String query) {
        // Request.parameters would refuse a second exclude.
        List<String> parameters = List.of(query.split("&", -1));
        CompletableFuture<List<AlarmType>> read = parameters.contains("serializable=true")
                ? CompletableFuture.completedFuture(List.of())
                : HealthCheckSubject.otherKeyspace(client, JsonCall.tokenOf(request), request.path())
                        .thenCompose(other -> cluster.alarms(
                                other.orElseGet(this::ownKeyspace),
                                other.isEmpty() && client.port().isShared()));
        return read.handle((alarms, failure) -> {
            String reason = failure != null
                    ? String.valueOf(EtcdError.statusOf(failure).getDescription())
                    : alarms.stream()
                            .filter(alarm -> !parameters.contains("exclude=" + alarm))
                            .map(alarm -> "ALARM " + alarm)
                            .findFirst()
                            .orElse("");
            return report(reason);
        });
    }

    private static Response report(String problem) {
        return Response.json(
                problem.isEmpty() ? 200 : 503,
                new TreeMap<>(Map.of("health", String.valueOf(problem.isEmpty()), "reason", problem)));
    }
}
