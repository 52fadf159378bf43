package io.ringkv.cli.command;

import io.ringkv.cli.output.OutputFormat;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.output.TerminalText;
import io.ringkv.support.json.JsonTree;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The output of a command: data goes to standard output in the requested format, and messages go to standard error. If
 * data cannot be written, the command ends with an {@link OutputFailure}. If the reader has closed the pipe, further
 * data is dropped instead, so that the command still reaches its exit code. Control characters are escaped in messages,
 * and in data that goes to a terminal. Used by one thread.
 */
public final class Console {
    /** Schema version of all JSON documents. Within a version, fields are only added. */
    public static final String SCHEMA = "v1";

    private final OutputStream out;
    private final OutputStream err;
    private final OutputOptions options;
    private final boolean terminal;
    private final boolean colored;
    private final boolean toPipe;
    private @Nullable OutputFailure closedPipe;

    Console(CliContext context, OutputOptions options) {
        this.out = context.out();
        this.err = context.err();
        this.options = options;
        this.toPipe = context.environment().containsKey("RINGKV_OUT_PIPE");
        this.terminal = context.outTerminal();
        this.colored = terminal
                && !options.noColor()
                && context.environment().getOrDefault("NO_COLOR", "").isEmpty();
    }

    /** Whether standard output is a terminal. */
    public boolean isTerminal() {
        return terminal;
    }

    public OutputFormat format() {
        return options.format();
    }

    public boolean json() {
        return format() == OutputFormat.JSON || format() == OutputFormat.JSONL;
    }

    /** Whether colours are shown. */
    public boolean colored() {
        return colored;
    }

    public boolean quiet() {
        return options.quiet();
    }

    public boolean verbose() {
        return options.verbose();
    }

    /** An object with the schema field, to be filled. */
    public static Map<String, @Nullable Object> document() {
        Map<String, @Nullable Object> document = new LinkedHashMap<>();
        document.put("schema", SCHEMA);
        return document;
    }

    /** Prints a JSON document: indented as JSON, on one line as JSON lines. */
    public void document(Map<String, @Nullable Object> document) {
        line(format() == OutputFormat.JSON ? JsonTree.pretty(document) : JsonTree.compact(document));
    }

    /** Prints a JSON document that has one field besides the schema. */
    public void document(String field, @Nullable Object value) {
        Map<String, @Nullable Object> document = document();
        document.put(field, value);
        document(document);
    }

    /** Prints an indented JSON document with lists that need not fit into memory; see {@link JsonTree#prettyTo}. */
    public void largeDocument(Map<String, @Nullable Object> document) {
        try {
            JsonTree.prettyTo(stream(), document);
        } catch (IOException e) {
            throw new OutputFailure(e, toPipe);
        } catch (OutputFailure e) {
            if (!readerGone()) {
                throw e;
            }
        }
        line("");
    }

    /** Prints one object of a stream on a line of its own. */
    public void jsonLine(Map<String, @Nullable Object> object) {
        line(JsonTree.compact(object));
    }

    /** Prints a table, titles first. */
    public void table(Table table) {
        table.lines().forEach(this::line);
    }

    /** Prints a line of data. */
    public void line(String text) {
        writeText((terminal ? escape(text) : text) + "\n");
    }

    /** Prints bytes as they are, except to a terminal. */
    public void bytes(byte[] data) {
        if (terminal) {
            writeText(TerminalText.escape(ByteBuffer.wrap(data)));
        } else {
            writeData(data, 0, data.length);
        }
    }

    private String escape(String line) {
        return colored ? TerminalText.escapeExceptColors(line) : TerminalText.escape(line);
    }

    private void writeText(String text) {
        byte[] data = text.getBytes(StandardCharsets.UTF_8);
        writeData(data, 0, data.length);
    }

    private void writeData(byte[] data, int offset, int length) {
        if (closedPipe != null) {
            return;
        }
        try {
            out.write(data, offset, length);
        } catch (IOException e) {
            failed(e);
        }
    }

    private void failed(IOException cause) {
        OutputFailure failure = new OutputFailure(cause, toPipe);
        if (!failure.closedPipe()) {
            throw failure;
        }
        closedPipe = failure;
    }

    /** Whether the reader has closed the pipe. A command whose output has no bound should then stop. */
    public boolean readerGone() {
        return closedPipe != null;
    }

    /**
     * Standard output as a stream, for bulk data. The caller must buffer it. A write throws {@link OutputFailure} for a
     * closed pipe too; unless the command catches it, it ends with exit code 0.
     */
    public OutputStream stream() {
        return new OutputStream() {
            @Override
            public void write(int b) {
                write(new byte[] {(byte) b}, 0, 1);
            }

            @Override
            public void write(byte[] data, int offset, int length) {
                if (terminal) {
                    // The lines of CSV end with a carriage return.
                    String latin = new String(data, offset, length, StandardCharsets.ISO_8859_1);
                    bytes(latin.replace("\r\n", "\n").getBytes(StandardCharsets.ISO_8859_1));
                } else {
                    writeData(data, offset, length);
                }
                if (closedPipe != null) {
                    throw closedPipe;
                }
            }
        };
    }

    /** Prints a message to standard error, unless {@code --quiet} is set. */
    public void say(String text) {
        if (!quiet()) {
            writeError(escape(text) + "\n");
        }
    }

    /** Prints a message to standard error, even with {@code --quiet}. */
    public void warn(String text) {
        writeError(TerminalText.escape(text) + "\n");
    }

    /** Draws on standard error, without a line end; not with {@code --quiet}. */
    public void draw(String text) {
        if (!quiet()) {
            writeError(text);
        }
    }

    /** Flushes standard output. */
    public void flush() {
        try {
            out.flush();
        } catch (IOException e) {
            failed(e);
        }
    }

    public String green(String text) {
        return color("32", text);
    }

    public String yellow(String text) {
        return color("33", text);
    }

    public String red(String text) {
        return color("31", text);
    }

    public String bold(String text) {
        return color("1", text);
    }

    private String color(String code, String text) {
        return colored ? "\u001b[" + code + "m" + text + "\u001b[0m" : text;
    }

    private void writeError(String text) {
        try {
            err.write(text.getBytes(StandardCharsets.UTF_8));
            err.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
