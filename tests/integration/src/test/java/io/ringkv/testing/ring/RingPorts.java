package io.ringkv.testing.ring;

import io.ringkv.testing.process.ClusterPorts;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The ports of a {@link TestRing}: ten for each member, free when the ring was made. Used by one thread. */
final class RingPorts {

    private final int managers;
    private final int base = ClusterPorts.freeBase(GateKeeper.REAL, GateKeeper.ADVERTISED);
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
        return base + ClusterPorts.MANAGERS_OFFSET + 10 * (number - 1);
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
}
