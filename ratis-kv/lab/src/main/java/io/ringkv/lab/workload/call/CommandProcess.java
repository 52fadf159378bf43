package io.ringkv.lab.workload.call;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@code ringkv} command that ran in a separate process of this build.
 *
 * @param exitCode of the process
 * @param out what it has written to standard output
 * @param err what it has written to standard error
 */
public record CommandProcess(int exitCode, String out, String err) {
    private static final String MAIN = "io.ringkv.cli.Main";
    /** Matches an error code in text output and in JSON output. */
    private static final Pattern FAILURE =
            Pattern.compile("(?:^|\"code\":\")([A-Z][A-Z_]+)(?:: |\")", Pattern.MULTILINE);

    private static final int MOST_SHOWN = 2_000;
    /** A higher exit code means that a signal ended the process, such as Ctrl-C or the OOM killer. */
    private static final int SIGNALLED = 128;

    /** A process takes long to start where others get no time. */
    private static final Duration START = Duration.ofSeconds(60);

    /** Runs a command to its end, or for so long that it has hung. */
    public static CommandProcess run(String endpoints, Duration timeout, List<String> words) {
        // A command that Ctrl-C has ended would count as a failure of the store.
        List<String> command = OwnSession.java(MAIN, "96m");
        command.addAll(words);
        command.addAll(List.of("--endpoints", endpoints, "--timeout", timeout.toMillis() + "ms", "--no-color"));
        try {
            Path out = Files.createTempFile("ringkv-command", ".out");
            Path err = Files.createTempFile("ringkv-command", ".err");
            try {
                int code = exitCode(command, out, err, timeout.plus(START));
                return new CommandProcess(code, text(out), text(err));
            } finally {
                Files.delete(out);
                Files.delete(err);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int exitCode(List<String> command, Path out, Path err, Duration longest) throws IOException {
        Process process = new ProcessBuilder(command)
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        process.getOutputStream().close();
        try {
            if (process.waitFor(longest.toMillis(), TimeUnit.MILLISECONDS)) {
                return process.exitValue();
            }
            throw new ContradictionException(
                    "a command ignored its timeout and did not exit within " + longest.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } finally {
            process.destroyForcibly();
        }
    }

    private static String text(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.UTF_8).strip();
    }

    /**
     * Holds the exit code against those that the command has, and against what it says went wrong.
     *
     * @throws RingKvException what went wrong
     * @throws ContradictionException if the exit code says something else
     */
    public void expect(Integer... answers) {
        if (List.of(answers).contains(exitCode)) {
            return;
        }
        if (exitCode > SIGNALLED) {
            throw new RingKvException(
                    ErrorCode.OUTCOME_UNKNOWN, "A command was ended by signal " + (exitCode - SIGNALLED));
        }
        ErrorCode code = failure();
        if (code == null || code.exitCode().value() != exitCode) {
            throw contradiction();
        }
        throw new RingKvException(code, "A command ended with exit code " + exitCode);
    }

    /** Of its exit code and what it has printed. */
    public ContradictionException contradiction() {
        String said = (out + " " + err).strip();
        return new ContradictionException("exit code " + exitCode + " does not match what the command printed: "
                + (said.isEmpty() ? "nothing" : said.substring(0, Math.min(MOST_SHOWN, said.length()))));
    }

    /** The last error that it names. */
    private @Nullable ErrorCode failure() {
        ErrorCode last = null;
        Matcher named = FAILURE.matcher(out + "\n" + err);
        while (named.find()) {
            for (ErrorCode code : ErrorCode.values()) {
                last = code.name().equals(named.group(1)) ? code : last;
            }
        }
        return last;
    }
}
