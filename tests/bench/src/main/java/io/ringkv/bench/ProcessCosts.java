package io.ringkv.bench;

import io.ringkv.cli.bench.ProcessCpu;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What some processes have used so far, from Linux' {@code /proc}.
 *
 * @param contextSwitches those of the threads that still exist
 * @param writtenBytes bytes that they have caused to be written to the device, also through mapped files
 */
record ProcessCosts(double cpuSeconds, long contextSwitches, long writtenBytes) {
    static ProcessCosts of(ProcessCpu processes) throws IOException {
        long switches = 0;
        long written = 0;
        for (long pid : processes.pids()) {
            Path process = Path.of("/proc", Long.toString(pid));
            written += sum(process.resolve("io"), "write_bytes") - sum(process.resolve("io"), "cancelled_write_bytes");
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
                for (Path thread : threads) {
                    try {
                        switches += sum(thread.resolve("status"), "(non)?voluntary_ctxt_switches");
                    } catch (IOException ended) {
                        // The thread has just ended.
                    }
                }
            }
        }
        return new ProcessCosts(processes.seconds().orElseThrow(), switches, written);
    }

    private static long sum(Path file, String names) throws IOException {
        return Files.readAllLines(file).stream()
                .map(line -> line.split(":", 2))
                .filter(field -> field[0].matches(names))
                .mapToLong(field -> Long.parseLong(field[1].strip()))
                .sum();
    }
}
