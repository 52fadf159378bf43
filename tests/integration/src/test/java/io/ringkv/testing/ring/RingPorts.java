package io.ringkv.testing.ring;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The ports of a {@link TestRing}: ten for each member, free when the ring was made. Used by one thread. */
final class RingPorts {
    private static final int MANAGERS_OFFSET = 1_000;
    private static final int LOWEST_PORT = 20_000;
    private static final int HIGHEST_PORT = 30_000;
    private static final int PORT_STEP = 100;

    private final int managers;
    private final int base = findFree();
    /** Of servers that have not the ports of their number. */
    private final Map<String, Integer> taken = new TreeMap<>();

    /** Finds ports for so many managers, and for servers. */
    RingPorts(int managers) {
        this.managers = managers;
    }

    int serverPort(int number) {
        return base + 10 * (number - 1);
    }

    /** Where the member's ports begin. */
    int of(String name) {
        int number = Integer.parseInt(name.substring(1));
        return name.startsWith("m")
                ? managerPort(number)
                : Objects.requireNonNull(taken.getOrDefault(name, serverPort(number)));
    }

    int managerPort(int number) {
        return base + MANAGERS_OFFSET + 10 * (number - 1);
    }

    /** As servers and managers are told them. */
    String managerAddresses() {
        return IntStream.rangeClosed(1, managers)
                .mapToObj(number -> GateKeeper.ADVERTISED + ":" + managerPort(number))
                .collect(Collectors.joining(","));
    }

    /** Gives a member the ports of one that does not run. */
    void takeOver(String former, String name) {
        taken.put(name, of(former));
    }

    private static int findFree() {
        // Not always the same ones, so that builds beside each other seldom try the same.
        int steps = (HIGHEST_PORT - LOWEST_PORT) / PORT_STEP;
        int first = (int) (ProcessHandle.current().pid() % steps);
        for (int i = 0; i < steps; i++) {
            int candidate = LOWEST_PORT + (first + i) % steps * PORT_STEP;
            if (areFree(GateKeeper.REAL, candidate)
                    && areFree(GateKeeper.REAL, candidate + MANAGERS_OFFSET)
                    && areFree(GateKeeper.ADVERTISED, candidate + MANAGERS_OFFSET)) {
                return candidate;
            }
        }
        throw new AssertionError("no free ports from " + LOWEST_PORT + " to " + HIGHEST_PORT);
    }

    private static boolean areFree(String host, int base) {
        for (int port = base; port < base + PORT_STEP; port++) {
            try (ServerSocket socket = new ServerSocket()) {
                socket.bind(new InetSocketAddress(host, port));
            } catch (IOException e) {
                return false;
            }
        }
        return true;
    }
}
