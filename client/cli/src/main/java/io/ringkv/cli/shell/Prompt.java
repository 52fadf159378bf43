package io.ringkv.cli.shell;

import io.ringkv.common.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.DefaultParser;
import org.jline.terminal.Terminal;

/** Reads lines from a terminal and runs them, also after one has failed or was cancelled. Used by one thread. */
final class Prompt {
    private static final int HISTORY_LINES = 10_000;

    /** How long a cancelled command may clean up before the prompt returns without it. */
    private static final long CANCEL_MILLIS = 2_000;

    private final Terminal terminal;
    private final Supplier<Interpreter> interpreters;
    private final ShellConnection connection;
    private final LineReader reader;
    private Interpreter interpreter;
    private volatile CountDownLatch endOrInterrupt = new CountDownLatch(0);

    Prompt(
            Terminal terminal,
            Supplier<Interpreter> interpreters,
            ShellConnection connection,
            Map<String, String> environment) {
        this.terminal = terminal;
        this.interpreters = interpreters;
        this.connection = connection;
        this.interpreter = interpreters.get();
        // JLine's own escapes, quotes and history expansion would change what is typed.
        this.reader = LineReaderBuilder.builder()
                .terminal(terminal)
                .appName("ringkv")
                .parser(new DefaultParser().escapeChars(null).quoteChars(new char[0]))
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .completer(new ShellCompleter(interpreter.model(), connection))
                .variable(LineReader.HISTORY_SIZE, HISTORY_LINES)
                .variable(LineReader.HISTORY_FILE_SIZE, HISTORY_LINES)
                .build();
        keepHistory(environment);
    }

    /** The history holds values, so only its owner may read it. */
    private void keepHistory(Map<String, String> environment) {
        String state = environment.getOrDefault("XDG_STATE_HOME", "");
        String home = environment.getOrDefault("HOME", "");
        if (state.isEmpty() && home.isEmpty()) {
            return;
        }
        Path directory = (state.isEmpty() ? Path.of(home, ".local", "state") : Path.of(state)).resolve("ringkv");
        Path file = directory.resolve("history");
        try {
            PrivateFiles.createDirectories(directory);
            PrivateFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)
                    .close();
            reader.setVariable(LineReader.HISTORY_FILE, file);
            reader.getHistory().attach(reader);
        } catch (IOException e) {
            say("The history is not saved, because " + file + " cannot be written.");
        } catch (RuntimeException unreadable) {
            reader.getVariables().remove(LineReader.HISTORY_FILE);
            say("The history is not saved, because " + file + " is damaged. Delete it to start a new one.");
        }
    }

    void run() throws InterruptedException {
        // JLine replaces this handler while it reads a line.
        terminal.handle(Terminal.Signal.INT, signal -> endOrInterrupt.countDown());
        while (!interpreter.hasQuit()) {
            try {
                run(reader.readLine(text()));
            } catch (UserInterruptException lineDiscarded) {
                // JLine ends the read by interrupting this thread.
                boolean unused = Thread.interrupted();
            } catch (EndOfFileException end) {
                return;
            }
        }
    }

    private String text() {
        if (connection.transaction() != null) {
            return "ringkv (transaction)> ";
        }
        return connection.isOpen() ? "ringkv> " : "ringkv (not connected)> ";
    }

    /** Runs the line on another thread, because not every wait can be interrupted, such as one for a named pipe. */
    private void run(String line) throws InterruptedException {
        Interpreter current = interpreter;
        CountDownLatch over = new CountDownLatch(1);
        AtomicBoolean hasEnded = new AtomicBoolean();
        Thread command = new Thread(
                () -> {
                    try {
                        int unusedExitCode = current.run(line, Syntax.LINES);
                    } finally {
                        hasEnded.set(true);
                        over.countDown();
                    }
                },
                "ringkv-shell-command");
        command.setDaemon(true);
        endOrInterrupt = over;
        command.start();
        over.await();
        if (!hasEnded.get()) {
            current.cancel();
            command.interrupt();
            command.join(CANCEL_MILLIS);
            interpreter = interpreters.get();
            say("\nCancelled. A write or change that the command has sent may still take effect.");
        }
    }

    private void say(String text) {
        terminal.writer().println(text);
        terminal.flush();
    }
}
