package io.ringkv.cli.lease;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A shell process that kills the job if this process dies, which it notices by the end of its input. It also sends the
 * signals that Java cannot send. Thread-safe.
 */
final class JobWatchdog implements AutoCloseable {
    private static final String SCRIPT = """
            trap '' HUP INT QUIT TERM USR1 USR2 ALRM TSTP TTIN TTOU
            job=
            while read -r order targets; do
              case $order in
                guard) job=$targets ;;
                exit) exit ;;
                *) kill -s "$order" -- $targets ;;
              esac
            done
            kill -s KILL -- $job
            kill -s KILL -- $(grep -lzxF "$1" /proc/[0-9]*/environ | cut -d/ -f3)
            """;

    private final PrintStream orders;

    /**
     * @param detach the words that start a program in a new session, where a SIGKILL for this process group misses it
     * @param marker a NAME=VALUE that is in the environment of the job only
     */
    JobWatchdog(List<String> detach, String marker) throws IOException {
        List<String> words = new ArrayList<>(detach);
        words.addAll(List.of("/bin/sh", "-c", SCRIPT, "ringkv-watchdog", marker));
        Process shell = new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        orders = new PrintStream(shell.getOutputStream(), true, StandardCharsets.US_ASCII);
    }

    /** Sets what to kill: these processes, and the command's process group if it has one. */
    void guard(long command, List<ProcessHandle> processes) {
        orders.println("guard -" + command + " " + ids(processes));
    }

    /** @param signal its name without SIG */
    void send(String signal, List<ProcessHandle> processes) {
        orders.println(signal + " " + ids(processes));
    }

    private static String ids(List<ProcessHandle> processes) {
        return processes.stream()
                .filter(ProcessHandle::isAlive)
                .map(process -> Long.toString(process.pid()))
                .collect(Collectors.joining(" "));
    }

    /** Ends the watchdog without killing anything. */
    @Override
    public void close() {
        orders.println("exit");
        orders.close();
    }
}
