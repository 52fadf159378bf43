package io.ringkv.gateway;

import io.ringkv.gateway.net.Acceptor;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The ports that stay closed until their server can serve. The clients of etcd and Redis ask no readiness probe, and
 * use any port that accepts a connection. Thread-safe.
 */
public final class HeldPorts implements AutoCloseable {
    private final Map<Socket, Runnable> held = new LinkedHashMap<>();
    private final List<Supplier<CompletableFuture<?>>> warmUps = new ArrayList<>();

    /** Reserves a port, so that a conflict stops the start, and returns its number. */
    synchronized int add(String name, String setting, InetSocketAddress address, Consumer<InetSocketAddress> listen) {
        // The system lets sockets share a port as long as none of them listens.
        if (holds(address.getPort())) {
            throw Acceptor.portInUse(
                    name, setting, address, new BindException("Another port of this process has that number"));
        }
        Socket reserved = Acceptor.reserve(name, setting, address);
        int port = reserved.getLocalPort();
        held.put(reserved, () -> listen.accept(new InetSocketAddress(address.getAddress(), port)));
        return port;
    }

    private boolean holds(int port) {
        return held.keySet().stream().anyMatch(socket -> socket.getLocalPort() == port);
    }

    /** Adds a request that loads the classes and opens the connections that the first real one would wait for. */
    public synchronized void addWarmUp(Supplier<CompletableFuture<?>> request) {
        warmUps.add(request);
    }

    /** Sends those requests, and completes when all have succeeded or failed. */
    public synchronized CompletableFuture<?> warmUp() {
        return CompletableFuture.allOf(warmUps.stream().map(Supplier::get).toArray(CompletableFuture[]::new));
    }

    public synchronized boolean isEmpty() {
        return held.isEmpty();
    }

    /**
     * Starts to listen on the ports, unless they have been opened or closed.
     *
     * @throws io.ringkv.common.error.RingKvException PORT_IN_USE
     */
    public synchronized void open() {
        List<Runnable> listens = List.copyOf(held.values());
        close();
        listens.forEach(Runnable::run);
    }

    @Override
    public synchronized void close() {
        held.keySet().forEach(Acceptor::release);
        held.clear();
    }
}
