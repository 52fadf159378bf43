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
 * @param writtenBytes bytes that any process has written to the device, including the file system's journal
 * @param readBytes likewise
 */
record ProcessCosts(double cpuSeconds, long contextSwitches, double writtenBytes, double readBytes) {
    private static final int SECTORS_READ = 2;
    private static final int SECTORS_WRITTEN = 6;

    static ProcessCosts of(ProcessCpu processes, Path deviceStatistics) throws IOException {
        long switches = 0;

        for (long pid : processes.pids()) {
            Path process = Path.of("/proc", Long.toString(pid));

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
        return new ProcessCosts(
                processes.seconds().orElseThrow(),
                switches,
                deviceBytes(deviceStatistics, SECTORS_WRITTEN),
                deviceBytes(deviceStatistics, SECTORS_READ));
    }

    /** Not from {@code /proc/PID/io}, which charges a whole large folio of the page cache for each write to it. */
    private static double deviceBytes(Path deviceStatistics, int field) throws IOException {
        return Files.exists(deviceStatistics)
                ? 512.0
                        * Long.parseLong(
                                Files.readString(deviceStatistics).strip().split(" +", -1)[field])
                : Double.NaN;
    }

    private static long sum(Path file, String names) throws IOException {
        return Files.readAllLines(file).stream()
                .map(line -> line.split(":", 2))
                .filter(field -> field[0].matches(names))
                .mapToLong(field -> Long.parseLong(field[1].strip()))
                .sum();
    }
}
