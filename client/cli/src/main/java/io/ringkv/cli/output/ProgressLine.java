package io.ringkv.cli.output;

import io.ringkv.support.time.TimeLeft;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Shows the progress of a long task. On a terminal one line is redrawn in place; elsewhere a new line is printed every
 * ten seconds. Used by one thread.
 */
public final class ProgressLine {
    private static final int WIDTH = 24;
    private static final long TERMINAL_INTERVAL_NANOS = 200_000_000L;
    private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;

    private final String verb;
    private final long totalBytes;
    private final boolean terminal;
    private final long startedNanos;
    private final Consumer<String> print;
    private final TimeLeft left = new TimeLeft();
    private long shownNanos;
    private boolean drawn;

    /**
     * Creates a line for a task with countable parts, to be drawn with {@link #show}.
     *
     * @param print prints text verbatim
     */
    public ProgressLine(boolean terminal, Consumer<String> print) {
        this("", 0, terminal, 0, print);
    }

    /**
     * Creates a line for a transfer of records that starts now, to be drawn with {@link #update}.
     *
     * @param totalBytes size of the whole transfer, or 0 if it is unknown
     * @param print prints text verbatim
     */
    public ProgressLine(String verb, long totalBytes, boolean terminal, long nowNanos, Consumer<String> print) {
        this.verb = verb;
        this.totalBytes = totalBytes;
        this.terminal = terminal;
        this.startedNanos = nowNanos;
        this.shownNanos = nowNanos;
        this.print = print;
    }

    /** Shows how many parts are done. The first call always prints, and so does every call on a terminal. */
    public void show(long done, long total, String text, long nowNanos) {
        if (terminal || !drawn || nowNanos - shownNanos >= LOG_INTERVAL_NANOS) {
            draw(bar(done, total, WIDTH) + "  " + text, nowNanos);
        }
    }

    /** Shows the amount, rate and remaining time of a transfer. Cheap enough to be called for every record. */
    public void update(long records, long bytes, long nowNanos) {
        left.note(bytes, nowNanos - startedNanos);
        if (nowNanos - shownNanos >= (terminal ? TERMINAL_INTERVAL_NANOS : LOG_INTERVAL_NANOS)) {
            draw(transferText(records, bytes, nowNanos - startedNanos), nowNanos);
        }
    }

    /** Erases the line, so that later output starts on a clean one. */
    public void end() {
        if (drawn && terminal) {
            print.accept("\r\u001b[K");
        }
    }

    /** Returns a bar such as {@code [######------] 50 %}. */
    public static String bar(long done, long total, int width) {
        double part = total <= 0 ? 1 : Math.min(1.0, Math.max(0, (double) done / total));
        int full = (int) (part * width);
        return String.format(
                Locale.ROOT, "[%s%s] %3d %%", "#".repeat(full), "-".repeat(width - full), (int) (part * 100));
    }

    String transferText(long records, long bytes, long elapsedNanos) {
        double seconds = Math.max(1e-3, elapsedNanos / 1e9);
        StringBuilder text = new StringBuilder(verb).append("  ");
        if (totalBytes > 0) {
            text.append(bar(bytes, totalBytes, WIDTH)).append("  ");
        }
        text.append(Sizes.count(records)).append(" records  ");
        text.append(Sizes.bytes(bytes)).append("  ");
        text.append(Sizes.count(Math.round(records / seconds))).append("/s");
        left.millis(bytes, totalBytes, elapsedNanos)
                .ifPresent(
                        millis -> text.append("  ").append(Sizes.millis(millis)).append(" left"));
        return text.toString();
    }

    private void draw(String line, long nowNanos) {
        shownNanos = nowNanos;
        drawn = true;
        print.accept(terminal ? "\r" + line + "\u001b[K" : line + "\n");
    }
}
