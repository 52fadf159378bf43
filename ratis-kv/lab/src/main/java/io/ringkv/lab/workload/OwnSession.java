package io.ringkv.lab.workload;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts child processes in their own session, so that the terminal's Ctrl-C reaches only the lab. Threading:
 * stateless.
 */
public final class OwnSession {
    private static final List<String> PROGRAM = Stream.of("/usr/bin/setsid", "/bin/setsid")
            .filter(program -> Files.isExecutable(Path.of(program)))
            .limit(1)
            .toList();

    private OwnSession() {}

    /** Returns a mutable command line prefix that runs a program in its own session, where that is possible. */
    public static List<String> command() {
        return new ArrayList<>(PROGRAM);
    }
}
