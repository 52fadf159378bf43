package io.ringkv.process;

import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;

/** Finds the name that a new node takes if it has no label. */
public final class HostName {
    /** Leaves room for the number that tells nodes with the same host name apart. */
    private static final int CHARACTERS_MAX = Limits.MAX_LABEL_CHARACTERS - 8;

    private static final Path KERNEL_NAME = Path.of("/proc/sys/kernel/hostname");

    private HostName() {}

    /**
     * The advertised name without its domain, or this machine's name if the address has none. May block on the first
     * call.
     */
    public static String of(String clientAddress) {
        return of(HostPort.parse(clientAddress).host(), () -> Machine.NAME);
    }

    /** This machine's name, which may be empty. May block on the first call. */
    public static String ofMachine() {
        return Machine.NAME.strip();
    }

    static String of(String advertised, Supplier<String> machine) {
        boolean isName = !advertised.matches("(?i)[0-9.]+|.*:.*|localhost");
        String name = (isName ? advertised : machine.get()).split("\\.", 2)[0].replaceAll("[^\\w-]", "");
        return name.isEmpty() ? "node" : name.substring(0, Math.min(name.length(), CHARACTERS_MAX));
    }

    private static final class Machine {
        static final String NAME = read();

        private static String read() {
            try {
                // Java's own lookup fails if the name does not resolve.
                return Files.isReadable(KERNEL_NAME)
                        ? Files.readString(KERNEL_NAME)
                        : InetAddress.getLocalHost().getHostName();
            } catch (IOException unknown) {
                return "";
            }
        }
    }
}
