package io.ringkv.bench.driver;

import io.ringkv.cli.bench.ProcessCpu;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads from Linux' {@code /proc} what processes have used so far. Stateless. */
final class Usage {
    private Usage() {}

    static double cpuSeconds(List<Long> pids) {
        return new ProcessCpu(pids).seconds().orElse(Double.NaN);
    }

    /** Adds up a field of a file such as {@code status} or {@code io}. */
    static long sum(List<Long> pids, String file, String field) throws IOException {
        long sum = 0;
        for (long pid : pids) {
            sum += Files.readAllLines(Path.of("/proc/" + pid, file)).stream()
                    .filter(line -> line.startsWith(field + ":"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .sum();
        }
        return sum;
    }

    static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
