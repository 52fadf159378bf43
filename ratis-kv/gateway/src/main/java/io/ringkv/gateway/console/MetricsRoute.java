package io.ringkv.gateway.console;

import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.metrics.ProcessMetrics;
import java.nio.charset.StandardCharsets;

/** Serves {@code /metrics} to any user. */
public final class MetricsRoute {

    private MetricsRoute() {}

    public static void add(Routes routes, ProcessMetrics metrics) {
        routes.add(
                "GET",
                "/metrics",
                request -> metrics.scrape()
                        .thenApply(text ->
                                Response.of(200, ProcessMetrics.CONTENT_TYPE, text.getBytes(StandardCharsets.UTF_8)))
                        .toCompletableFuture());
    }
}
