package io.ringkv.bench;

import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.Target;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The generator's clients. Each has written and read before it is handed out, so no window pays for a connection or a
 * session.
 */
final class Clients {
    /** Enough to reach every shard of a default cluster. */
    private static final int PROBED_KEYS = 12;

    private final Client kind;
    private final List<InetSocketAddress> servers;
    private final Path directory;
    private final BenchData data;
    private final List<Target> shared = new ArrayList<>();
    private @Nullable Target single;
    private @Nullable Target tenant;

    Clients(Client kind, List<InetSocketAddress> servers, Path directory, BenchData data) {
        this.kind = kind;
        this.servers = servers;
        this.directory = directory;
        this.data = data;
    }

    Target first() throws Exception {
        return many(1).get(0);
    }

    List<Target> of(Step step) throws Exception {
        if (kind != Client.RHEAKV || step.callers() > 1) {
            return many(step.clients());
        }
        if (single == null) {
            single = open(servers, false);
        }
        return List.of(single);
    }

    /** A further client, at ports that are so much higher. */
    Target tenant(int offset) throws Exception {
        if (tenant == null) {
            tenant = open(
                    servers.stream()
                            .map(server -> new InetSocketAddress(server.getHostString(), server.getPort() + offset))
                            .toList(),
                    true);
        }
        return tenant;
    }

    private List<Target> many(int count) throws Exception {
        while (shared.size() < count) {
            shared.add(open(servers, true));
        }
        return List.copyOf(shared.subList(0, count));
    }

    private Target open(List<InetSocketAddress> addresses, boolean isShared) throws Exception {
        Target target = Retries.untilStarted(() -> kind.connect(addresses, directory, isShared));
        probe(PROBED_KEYS, number -> target.put(data.keyNumber(number), data.value(number)));
        probe(PROBED_KEYS, number -> target.get(data.keyNumber(number)));
        return target;
    }

    /** Returns when so many keys from the whole range have been read. They must have been loaded. */
    void awaitReads(int keys) throws Exception {
        Target target = first();
        probe(keys, number -> target.get(data.keyNumber(number)));
    }

    private void probe(int keys, LongFunction<CompletableFuture<?>> operation) throws Exception {
        var unused = Retries.untilStarted(() -> CompletableFuture.allOf(LongStream.range(0, keys)
                        .mapToObj(i -> operation.apply(i * data.keys() / keys))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> true)
                .get(1, TimeUnit.MINUTES));
    }
}
