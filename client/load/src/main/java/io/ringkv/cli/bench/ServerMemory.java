package io.ringkv.cli.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads the peak memory use and liveness of server processes from {@code /proc}. */
final class ServerMemory {
    private static final String HIGH_WATER = "VmHWM:";
    private static final long BYTES_PER_KIB = 1024;

    private final List<Long> pids;

    /** @param pids their process ids; none elsewhere, or when they are not known */
    ServerMemory(List<Long> pids) {
        this.pids = List.copyOf(pids);
    }

    /** Most memory that any of them ever had resident, in bytes; 0 when that is not known. */
    long residentBytesMax() {
        return pids.stream().mapToLong(ServerMemory::residentBytesMaxOf).max().orElse(0);
    }

    /** How many of them have ended. */
    long ended() {
        return pids.stream()
                .filter(pid -> !Files.exists(Path.of("/proc/" + pid)))
                .count();
    }

    private static long residentBytesMaxOf(long pid) {
        try (Stream<String> lines = Files.lines(Path.of("/proc/" + pid + "/status"), StandardCharsets.UTF_8)) {
            return lines.filter(line -> line.startsWith(HIGH_WATER))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * BYTES_PER_KIB)
                    .findFirst()
                    .orElse(0);
        } catch (IOException | UncheckedIOException gone) {
            return 0;
        }
    }
}
