package io.ringkv.cli.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Finds processes that {@code scripts/cluster} has started. Threading: stateless. */
public final class MemberProcess {
    /** Index among the fields of {@code /proc/PID/stat} that follow the command name. */
    private static final int START_TIME_FIELD = 19;

    private MemberProcess() {}

    /**
     * Returns the pid of a cluster member, or empty if it is not running. Like the script, compares the start time to
     * detect a reused pid.
     *
     * @param directory the member's directory
     */
    public static OptionalLong running(Path directory) {
        try {
            String[] words = Files.readString(directory.resolve("pid")).strip().split(" ", 2);
            long pid = Long.parseLong(words[0]);
            boolean runs = ProcessHandle.of(pid).map(ProcessHandle::isAlive).orElse(false);
            boolean isSame = words.length < 2
                    || !Files.exists(Path.of("/proc/self"))
                    || startOf(pid).equals(words[1]);
            return runs && isSame ? OptionalLong.of(pid) : OptionalLong.empty();
        } catch (IOException | NumberFormatException never) {
            return OptionalLong.empty();
        }
    }

    private static String startOf(long pid) throws IOException {
        return statOf(pid)[START_TIME_FIELD];
    }

    /**
     * Returns the fields of {@code /proc/PID/stat} that follow the pid and the command name.
     *
     * @throws IOException if it is gone
     */
    public static String[] statOf(long pid) throws IOException {
        String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
        // The command may hold anything, so fields are counted from behind it.
        return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    }
}
