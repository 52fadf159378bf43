package io.ringkv.cli.bench;

import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.support.EventLoops;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The clients that benchmark callers share: the command's own client, plus others that share one event loop. */
final class Connections implements AutoCloseable {
    private final EventLoops loops;
    private final List<RingKvClient> clients = new ArrayList<>();

    private Connections(RingKvClient first, EventLoops loops) {
        this.loops = loops;
        clients.add(first);
    }

    /**
     * Opens additional clients until there are {@code count}.
     *
     * @param first the existing client, which {@link #close} leaves open
     * @param count total number of clients, at least 1
     * @param opening creates another client
     */
    static Connections open(RingKvClient first, int count, Function<EventLoops, RingKvClient> opening) {
        Connections all = new Connections(first, EventLoops.start(1, "bench-loop"));
        while (all.clients.size() < count) {
            all.clients.add(opening.apply(all.loops));
        }
        return all;
    }

    List<RingKvClient> clients() {
        return clients;
    }

    @Override
    public void close() {
        RingKvClient first = clients.get(0);
        // Where commands share a client, all of these are the same one.
        clients.stream().filter(client -> client != first).forEach(RingKvClient::close);
        loops.close();
    }
}
