package io.ringkv.bench;

import io.ringkv.cli.bench.ProcessCpu;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The pipes between {@code scripts/bench} and a load generator. One per process, used by its main thread. */
final class Requests {
    private static final double QUIET_CORES = 0.25;
    private static final int QUIET_PROBE_MILLIS = 500;
    private static final int QUIET_PROBES = 6;

    private final PrintStream replies = System.out;

    /** One system's turn in a round. */
    interface Turn {
        void run(List<String> words, ProcessCpu others) throws Exception;
    }

    /** Reserves standard output for replies. */
    Requests() {
        // The clients' threads would keep the process alive, and the script waiting.
        Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace(System.err);
            System.exit(1);
        });
        System.setOut(System.err);
    }

    /**
     * Prints {@code done}, and again after the turn for each line of standard input. Then ends the process.
     *
     * @param firstPid the position in a line from which its words are the processes of the other systems
     */
    void serve(int firstPid, Turn turn) throws Exception {
        replies.println("done");
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = requests.readLine(); line != null; line = requests.readLine()) {
            List<String> words = List.of(line.strip().split(" +", -1));
            ProcessCpu others = new ProcessCpu(
                    words.stream().skip(firstPid).map(Long::valueOf).toList());
            awaitQuiet(others);
            turn.run(words, others);
            replies.println("done");
        }
        System.exit(0);
    }

    /** The system before this one may still be compiling, compacting or writing a snapshot. */
    private static void awaitQuiet(ProcessCpu others) throws InterruptedException {
        for (int probe = 0; probe < QUIET_PROBES; probe++) {
            double before = others.seconds().orElse(0);
            TimeUnit.MILLISECONDS.sleep(QUIET_PROBE_MILLIS);
            if (others.seconds().orElse(0) - before < QUIET_CORES * QUIET_PROBE_MILLIS / 1000) {
                break;
            }
        }
    }
}
