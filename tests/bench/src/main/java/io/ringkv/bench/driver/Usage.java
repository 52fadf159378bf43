package io.ringkv.bench.driver;

import io.ringkv.cli.bench.ProcessCpu;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads from Linux' {@code /proc} what processes have used so far. Stateless. */
final class Usage {
    private static final double TICKS_PER_SECOND = 100;
    private static final int USER_TIME_FIELD = 11;

    private Usage() {}

    static double cpuSeconds(List<Long> pids) {
        return new ProcessCpu(pids).seconds().orElse(Double.NaN);
    }

    /** The CPU time of the JIT compilers' threads. */
    static double compilerSeconds(List<Long> pids) throws IOException {
        long ticks = 0;
        for (long pid : pids) {
            try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
                ticks += threads.mapToLong(Usage::compilerTicks).sum();
            }
        }
        return ticks / TICKS_PER_SECOND;
    }

    private static long compilerTicks(Path thread) {
        try {
            String[] parts = Files.readString(thread.resolve("stat")).split("\\(C[12] CompilerThre\\) ", 2);
            if (parts.length == 1) {
                return 0;
            }
            String[] fields = parts[1].split(" ", -1);
            return Long.parseLong(fields[USER_TIME_FIELD]) + Long.parseLong(fields[USER_TIME_FIELD + 1]);
        } catch (IOException ended) {
            return 0;
        }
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
