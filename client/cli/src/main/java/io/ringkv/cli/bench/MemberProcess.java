package io.ringkv.cli.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Finds processes that {@code scripts/cluster} has started. Threading: stateless. */
public final class MemberProcess {
    /** Of the fields of {@code /proc/PID/stat} behind the command. */
    private static final int START_TIME_FIELD = 19;

    private MemberProcess() {}

    /**
     * The process of a member, as the script tells it from a later one with the same number; empty if it does not run.
     *
     * @param directory of the member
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
     * What Linux says of a process, without its number and command.
     *
     * @throws IOException if it is gone
     */
    public static String[] statOf(long pid) throws IOException {
        String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
        // The command may hold anything, so fields are counted from behind it.
        return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    }
}
