package io.ringkv.cli.shell;

import io.ringkv.cli.command.CliContext;
import io.ringkv.cli.command.CommandTree;
import io.ringkv.cli.command.Console;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.TextEncoding;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;

/** Runs commands from an argument, a script or a terminal on one connection. Used by one thread. */
public final class Shell {
    /** Room for the largest value, also in base64. */
    static final int LINE_CHARS_MAX = 4 << 20;

    private final CommandTree tree;
    private final CliContext context;
    private final ShellConnection connection;
    private final List<String> defaults;
    private boolean afterCarriageReturn;

    /** @param defaults options, such as {@code --output=json}, for every command that has them */
    public Shell(CommandTree tree, CliContext context, ShellConnection connection, List<String> defaults) {
        this.tree = tree;
        this.context = context;
        this.connection = connection;
        this.defaults = List.copyOf(defaults);
    }

    /** Runs commands until one fails, and returns its exit code. They may read standard input. */
    public int run(String commands, Syntax syntax) {
        return endScript(interpreter(true).run(commands, syntax));
    }

    /**
     * Opens the prompt on a terminal. Otherwise runs standard input as a script until a command fails.
     *
     * @param syntax that of a script
     */
    public int runInput(Console console, Syntax syntax) throws IOException, InterruptedException {
        if (!context.inTerminal() || !context.outTerminal()) {
            return endScript(runScript(console, syntax));
        }
        try (Terminal terminal = TerminalBuilder.builder()
                .system(true)
                .encoding(StandardCharsets.UTF_8)
                .build()) {
            console.say("Using " + connection.endpoints() + ". Type help for the commands, and quit to leave.");
            prompt(terminal).run();
            dropTransaction();
            return 0;
        }
    }

    /** A script that forgets to commit must not look as if it had written. */
    private int endScript(int exitCode) {
        return dropTransaction() && exitCode == 0 ? ExitCode.USAGE.value() : exitCode;
    }

    /** Returns whether one was open. */
    private boolean dropTransaction() {
        if (connection.endTransaction() == null) {
            return false;
        }
        new PrintStream(context.err(), true, StandardCharsets.UTF_8)
                .println("The open transaction was dropped without a commit. None of its writes were applied.");
        return true;
    }

    Prompt prompt(Terminal terminal) {
        return new Prompt(terminal, () -> interpreter(false), connection, context.environment());
    }

    private Interpreter interpreter(boolean inputIsFree) {
        return new Interpreter(
                tree.model(), new CommandRunner(tree, context, connection, defaults, inputIsFree), connection);
    }

    private int runScript(Console console, Syntax syntax) throws IOException {
        Reader in = new BufferedReader(TextEncoding.utf8Reader(context.in()));
        Interpreter interpreter = interpreter(false);
        for (long number = 1; !interpreter.hasQuit(); number++) {
            String line = readLine(in, number);
            if (line == null) {
                break;
            }
            int exitCode = interpreter.run(line, syntax);
            if (exitCode != 0) {
                if (!console.json()) {
                    console.say("The script stopped at line " + number + ".");
                }
                return exitCode;
            }
        }
        return 0;
    }

    /** Lines end in LF, CRLF or CR. */
    private @Nullable String readLine(Reader in, long number) throws IOException {
        StringBuilder line = new StringBuilder();
        int c = in.read();
        if (afterCarriageReturn && c == '\n') {
            c = in.read();
        }
        for (; c >= 0 && c != '\n' && c != '\r'; c = in.read()) {
            if (line.append((char) c).length() > LINE_CHARS_MAX) {
                throw RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                        .sentence("Line " + number + " is longer than " + LINE_CHARS_MAX + " characters")
                        .advice("To load a data file, use ringkv import")
                        .build();
            }
        }
        afterCarriageReturn = c == '\r';
        return c < 0 && line.isEmpty() ? null : line.toString();
    }
}
