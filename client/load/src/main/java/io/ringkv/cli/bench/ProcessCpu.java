package io.ringkv.cli.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/**
 * Reads the CPU time of the server processes of a {@code scripts/cluster} directory from {@code /proc}. Reports nothing
 * on systems other than Linux.
 */
public final class ProcessCpu {
    /** Clock ticks per second in {@code /proc/PID/stat}: 100 on every Linux that Java runs on. */
    private static final double TICKS_PER_SECOND = 100.0;

    private static final int USER_TIME_FIELD = 11;
    private static final int SYSTEM_TIME_FIELD = 12;

    private final List<Long> pids;

    /** @param pids process ids of the servers */
    public ProcessCpu(List<Long> pids) {
        this.pids = List.copyOf(pids);
    }

    public List<Long> pids() {
        return pids;
    }

    /** Nothing to measure. */
    public static ProcessCpu none() {
        return new ProcessCpu(List.of());
    }

    /** The running processes of servers (s1, s2, ..., or p1, p2, ... with several each) of a cluster directory. */
    static ProcessCpu ofServersIn(Path directory) throws IOException {
        List<Long> pids = new ArrayList<>();
        try (Stream<Path> children = Files.list(directory)) {
            children.filter(child -> String.valueOf(child.getFileName()).matches("[nsp]\\d+"))
                    .sorted()
                    .forEach(child -> MemberProcess.running(child).ifPresent(pids::add));
        }
        return new ProcessCpu(pids);
    }

    /** CPU seconds used so far by all processes together; empty without processes, or when one is gone. */
    public OptionalDouble seconds() {
        double sum = 0;
        for (long pid : pids) {
            try {
                String[] fields = MemberProcess.statOf(pid);
                sum += (Long.parseLong(fields[USER_TIME_FIELD]) + Long.parseLong(fields[SYSTEM_TIME_FIELD]))
                        / TICKS_PER_SECOND;
            } catch (IOException gone) {
                return OptionalDouble.empty();
            }
        }
        return pids.isEmpty() ? OptionalDouble.empty() : OptionalDouble.of(sum);
    }
}
