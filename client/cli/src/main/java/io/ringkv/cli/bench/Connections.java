package io.ringkv.cli.bench;

import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.support.EventLoops;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The clients that the callers of a bench share: one that is somebody else's, and others on one thread of their own. */
final class Connections implements AutoCloseable {
    private final EventLoops loops;
    private final List<RingKvClient> clients = new ArrayList<>();

    private Connections(RingKvClient first, EventLoops loops) {
        this.loops = loops;
        clients.add(first);
    }

    /**
     * Opens as many as are wanted.
     *
     * @param first the one that is there; it stays open
     * @param count of all, 1 or more
     * @param opening makes another one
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
