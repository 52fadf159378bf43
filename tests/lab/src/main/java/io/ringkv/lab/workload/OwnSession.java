package io.ringkv.lab.workload;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Keeps the terminal's Ctrl-C away from programs that the lab starts: it is for the lab alone. Threading: stateless. */
public final class OwnSession {
    private static final List<String> PROGRAM = Stream.of("/usr/bin/setsid", "/bin/setsid")
            .filter(program -> Files.isExecutable(Path.of(program)))
            .limit(1)
            .toList();

    private OwnSession() {}

    /** Begin of a command line that gives the program a session of its own, where that is possible; to be added to. */
    public static List<String> command() {
        return new ArrayList<>(PROGRAM);
    }
}
