package io.ringkv.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How many files a process may have open.
 *
 * @param pid of the server or manager whose limit it is; 0 = of this process, and of what is started from the same shell
 * @param files the limit; 0 = not known
 */
record OpenFileLimit(long pid, long files) {
    private static final Pattern PID = Pattern.compile("\"pid\":(\\d{1,18})");
    private static final String LINE = "Max open files";

    /**
     * Finds the limit that counts. A service has one of its own: the lowest of those that run with their data in the
     * directory, or right below it. That of this process is only the next best.
     *
     * @param processes where the system tells of its processes: {@code /proc}
     */
    static OpenFileLimit find(Path directory, Path processes) throws IOException {
        try (Stream<Path> below = Files.list(directory)) {
            return Stream.concat(Stream.of(directory), below)
                    .map(OpenFileLimit::processOf)
                    .filter(pid -> pid != 0)
                    .map(pid -> new OpenFileLimit(pid, read(processes.resolve(Long.toString(pid)))))
                    .filter(limit -> limit.files() != 0)
                    .min(Comparator.comparingLong(OpenFileLimit::files))
                    .orElseGet(() -> new OpenFileLimit(0, read(processes.resolve("self"))));
        }
    }

    /** Who has written into a data directory that it runs there; 0 if nobody has. */
    private static long processOf(Path data) {
        try {
            Matcher pid = PID.matcher(Files.readString(data.resolve("run.json")));
            return pid.find() ? Long.parseLong(pid.group(1)) : 0;
        } catch (IOException nobody) {
            return 0;
        }
    }

    private static long read(Path process) {
        try {
            return Files.readAllLines(process.resolve("limits")).stream()
                    .filter(line -> line.startsWith(LINE))
                    .map(line -> line.substring(LINE.length()).trim().split("\\s+", 2)[0])
                    .mapToLong(limit -> limit.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(limit))
                    .findFirst()
                    .orElse(0);
        } catch (IOException | NumberFormatException notLinux) {
            return 0;
        }
    }
}
