package io.ringkv.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The limit on the number of files that a process may have open.
 *
 * @param pid of the server or manager whose limit it is; 0 = of this process, and of what is started from the same
 *     shell
 * @param files the limit; 0 = not known
 */
record OpenFileLimit(long pid, long files) {
    private static final Pattern PID = Pattern.compile("\"pid\":(\\d{1,18})");
    private static final String LINE = "Max open files";

    /**
     * Finds the relevant limit. A service has its own limit, so this is the lowest among the processes whose data
     * directory is the given directory or a direct child. If there are none, it is the limit of this process.
     *
     * @param processes the process file system, normally {@code /proc}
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

    /** Returns the pid in the {@code run.json} of a data directory, or 0 if there is none. */
    private static long processOf(Path data) {
        try {
            Matcher pid = PID.matcher(Files.readString(data.resolve("run.json")));
            return pid.find() ? Long.parseLong(pid.group(1)) : 0;
        } catch (IOException noRunFile) {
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
