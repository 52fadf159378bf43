package io.ringkv.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.common.concurrent.Threads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests the queue through which servers and managers log to standard error. */
final class StalledLogReaderIT {
    private static final String GOES_ON = "goes on";
    private static final String LAST = "event=last-words";

    /** A stalled log collector must not block the server threads that log. */
    @Test
    void aStalledReaderDoesNotBlockLogging() throws Exception {
        Process process = talker(10_000);
        try (var said = process.inputReader()) {
            assertThat(CompletableFuture.supplyAsync(() -> said.lines().findFirst(), Threads.perTask("test-task"))
                            .get(60, TimeUnit.SECONDS))
                    .contains(GOES_ON);
        } finally {
            process.destroyForcibly();
        }
    }

    /** The reason why a process exits must not be lost in the queue. */
    @Test
    void theQueueIsFlushedAtExit() throws Exception {
        Process process = talker(10);
        try (var logged = process.errorReader()) {
            assertThat(logged.lines()).last().asString().contains(LAST);
        } finally {
            process.destroyForcibly();
        }
    }

    private static Process talker(int lines) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Dlogback.configurationFile="
                                + SourceTree.ROOT.resolve("conf").resolve("logback.xml"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Talker.class.getName(),
                        Integer.toString(lines))
                .start();
    }

    /** Logs so many lines, more than a pipe holds or less, and ends. */
    static final class Talker {
        private static final Logger log = LoggerFactory.getLogger(Talker.class);

        private Talker() {}

        public static void main(String[] arguments) {
            for (int i = 0; i < Integer.parseInt(arguments[0]); i++) {
                log.info("event=said number={} {}", i, "x".repeat(100));
            }
            System.out.println(GOES_ON);
            log.info(LAST);
        }
    }
}
