package io.ringkv.testing.process;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds ports for a cluster whose members must keep their addresses over restarts. Test JVMs that run in parallel have
 * separate ranges, so none takes the port of another's stopped member.
 */
public final class ClusterPorts {
    /** Distance from a server's ports to those of the manager with the same number, as in {@code scripts/cluster}. */
    public static final int MANAGERS_OFFSET = 1_000;

    private static final int PORTS = 100;
    private static final int PLACES = MANAGERS_OFFSET / PORTS;
    private static final int FORK = Integer.getInteger("test.first-port", 20_000) / 1_000 % 4;

    /** The gap is for the fixed addresses in the data of earlier releases. */
    private static final int FIRST = List.of(10_000, 12_000, 16_000, 18_000).get(FORK);

    private static final AtomicInteger NEXT = new AtomicInteger();

    private ClusterPorts() {}

    /** A base port from which the ports of ten servers and ten managers are free on all these hosts. */
    public static int freeBase(String... hosts) {
        for (int i = 0; i < PLACES; i++) {
            int base = FIRST + NEXT.getAndIncrement() % PLACES * PORTS;
            if (Stream.of(hosts).allMatch(host -> areFree(host, base) && areFree(host, base + MANAGERS_OFFSET))) {
                return base;
            }
        }
        throw new AssertionError("no free ports from " + FIRST + " to " + (FIRST + 2 * MANAGERS_OFFSET));
    }

    private static boolean areFree(String host, int base) {
        return IntStream.range(base, base + PORTS).allMatch(port -> {
            try (ServerSocket socket = new ServerSocket()) {
                socket.bind(new InetSocketAddress(host, port));
                return true;
            } catch (IOException e) {
                return false;
            }
        });
    }
}
