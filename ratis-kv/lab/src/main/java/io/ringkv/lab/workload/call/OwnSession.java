package io.ringkv.lab.workload.call;

import java.lang.management.ManagementFactory;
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

    /** Likewise for a main class of this build, with a heap such as {@code 96m}. */
    public static List<String> java(String main, String heap) {
        List<String> command = command();
        // The agents, ports, log files and collector in these variables are for this process.
        command.addAll(List.of("env", "-u", "JAVA_TOOL_OPTIONS", "-u", "JDK_JAVA_OPTIONS", "-u", "_JAVA_OPTIONS"));
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // How classes are found quickly, and where logs go, is for a child as for this process.
        for (String argument : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            if (argument.startsWith("-Xshare")
                    || argument.startsWith("-XX:SharedArchiveFile")
                    || argument.matches("-Xlog:(disable|all=warning,.*:stderr)")
                    || argument.startsWith("-Dlogback")
                    || argument.startsWith("-Djava.util.logging")) {
                command.add(argument);
            }
        }
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx" + heap));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main));
        return command;
    }
}
