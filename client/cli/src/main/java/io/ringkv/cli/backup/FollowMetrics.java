package io.ringkv.cli.backup;

import com.sun.net.httpserver.HttpServer;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Serves {@code /metrics} for {@code ringkv backup follow}. It uses the JDK's server, because the command line lacks
 * the libraries of a node.
 */
public final class FollowMetrics implements AutoCloseable {
    private static final int THREADS = 4;

    @SuppressWarnings("InlineFormatString")
    private static final String TEXT = """
        # HELP ringkv_backup_point_timestamp_seconds The time of the newest restorable point; 0 if there is none.
        # TYPE ringkv_backup_point_timestamp_seconds gauge
        ringkv_backup_point_timestamp_seconds %s
        # HELP ringkv_backup_gaps_total How often keys had to be copied again because changes or files were lost.
        # TYPE ringkv_backup_gaps_total counter
        ringkv_backup_gaps_total %s
        """;

    private final HttpServer server;
    private final ExecutorService threads = Threads.elasticPool(THREADS, "metrics");

    public FollowMetrics(HostPort address, Supplier<Optional<Instant>> newestPoint, LongSupplier gaps) {
        try {
            server = HttpServer.create(address.resolve(), 0);
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("Cannot listen on " + address)
                    .cause(e)
                    .advice("Give --metrics a free port of this machine")
                    .build();
        }
        server.createContext("/metrics", exchange -> {
            try (exchange) {
                byte[] body = TEXT.formatted(
                                newestPoint.get().orElse(Instant.EPOCH).getEpochSecond(), gaps.getAsLong())
                        .getBytes(StandardCharsets.UTF_8);
                exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
                exchange.sendResponseHeaders(200, body.length);
                exchange.getResponseBody().write(body);
            }
        });
        server.setExecutor(threads);
        server.start();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
