package io.ringkv.cli.bench;

import io.ringkv.cli.Words;
import io.ringkv.common.error.RingKvException;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine;

/** Runs commands in order and stops at the first failure, since later ones may depend on it. Used by one thread. */
public final class CommandScript {
    private final CommandLine line;
    private final Consumer<String> warn;

    /**
     * Creates a runner for the given command line.
     *
     * @param warn receives the error message for a line that cannot be split into commands
     */
    public CommandScript(CommandLine line, Consumer<String> warn) {
        this.line = line;
        this.warn = warn;
    }

    /** The exit code of the first command that fails, which is the last to run; 0 if none does. */
    public int run(List<List<String>> commands) {
        for (List<String> words : commands) {
            int exitCode = line.execute(words.toArray(String[]::new));
            if (exitCode != 0) {
                return exitCode;
            }
        }
        return 0;
    }

    /** The same for a line of commands that are separated by semicolons. */
    public int runLine(String text) {
        try {
            return run(Words.ofCommands(text));
        } catch (RingKvException e) {
            warn.accept(String.valueOf(e.getMessage()));
            return e.code().exitCode().value();
        }
    }

    /** The same for all lines, up to the end of the input or a line {@code exit} or {@code quit}. */
    public int runLines(BufferedReader lines) throws IOException {
        String text = lines.readLine();
        while (text != null && !isEnd(text)) {
            int exitCode = runLine(text);
            if (exitCode != 0) {
                return exitCode;
            }
            text = lines.readLine();
        }
        return 0;
    }

    public static boolean isEnd(String text) {
        return text.strip().equals("exit") || text.strip().equals("quit");
    }
}
