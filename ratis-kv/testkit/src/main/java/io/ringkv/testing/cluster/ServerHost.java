package io.ringkv.testing.cluster;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs several KV servers in one process, each with its own data directory and ports, for large clusters on small
 * machines. A server that fails, for example because it was removed from the cluster, is closed while the others keep
 * running.
 *
 * <p>Threading: created and closed by one thread.
 */
public final class ServerHost implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerHost.class);

    private final List<ServerProcess> servers;
    private final CompletableFuture<RingKvException> failure = new CompletableFuture<>();
    private int running;

    private ServerHost(List<ServerProcess> servers) {
        this.servers = servers;
        this.running = servers.size();
        for (ServerProcess server : servers) {
            // Not on the notifying thread: it belongs to the server and cannot wait for its own termination.
            CompletableFuture<Void> unused =
                    server.failure().thenAcceptAsync(reason -> end(server, reason), Threads.perTask("server-host"));
        }
    }

    /**
     * Starts one server per configuration, in parallel, because each spends most of its startup time waiting.
     *
     * @throws RingKvException if a server fails to start; the others are then closed
     */
    public static ServerHost start(List<ServerConfig> configs) {
        List<CompletableFuture<ServerProcess>> starting = configs.stream()
                .map(config -> CompletableFuture.supplyAsync(
                        () -> ServerProcess.start(config), Threads.perTask("server-host")))
                .toList();
        List<ServerProcess> started = new ArrayList<>();
        RuntimeException refusal = null;
        for (CompletableFuture<ServerProcess> server : starting) {
            try {
                started.add(server.join());
            } catch (CompletionException e) {
                refusal = e.getCause() instanceof RingKvException reason ? reason : e;
            }
        }
        if (refusal != null) {
            together(started, ServerProcess::closeQuickly);
            throw refusal;
        }
        return new ServerHost(started);
    }

    /** All servers that were started. */
    public List<ServerProcess> servers() {
        return List.copyOf(servers);
    }

    /** Completes when the last server has failed, with that server's failure. */
    public CompletableFuture<RingKvException> failure() {
        return failure;
    }

    private void end(ServerProcess server, RingKvException reason) {
        LOG.error("event=hosted-server-ended label={} reason=\"{}\"", server.label(), reason.getMessage());
        server.closeQuickly();
        synchronized (this) {
            running--;
            if (running == 0) {
                failure.complete(reason);
            }
        }
    }

    /** Stops all servers gracefully, in parallel. */
    @Override
    public void close() {
        together(servers, ServerProcess::close);
    }

    private static void together(List<ServerProcess> servers, Consumer<ServerProcess> action) {
        CompletableFuture.allOf(servers.stream()
                        .map(server ->
                                CompletableFuture.runAsync(() -> action.accept(server), Threads.perTask("server-host")))
                        .toArray(CompletableFuture[]::new))
                .join();
    }
}
