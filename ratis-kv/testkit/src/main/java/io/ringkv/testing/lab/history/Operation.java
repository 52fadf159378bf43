package io.ringkv.testing.lab.history;

import java.util.List;
import java.util.Objects;

/**
 * One operation of one process, from invocation to completion. Immutable.
 *
 * <p>Two operations are ordered if one completed before the other was invoked, according to {@link #completed} and
 * {@link #invoked}; the timestamps are only for reports. An operation of unknown outcome never completes.
 *
 * @param process the process; it runs one operation at a time, and none after an unknown outcome
 * @param function the kind of operation
 * @param key the key that it acts on; empty if the history has no keys
 * @param input the input
 * @param output the result
 * @param outcome how it ended
 * @param error a short word for why it failed; empty if it did not
 * @param startNanos time of the invocation, on the clock of the history
 * @param endNanos time when the caller got the outcome or stopped waiting
 * @param invoked position of the invocation among all events of the history
 * @param completed position of the completion; {@link #NEVER} if the outcome is unknown
 */
public record Operation(
        long process,
        Function function,
        String key,
        Datum input,
        Datum output,
        Outcome outcome,
        String error,
        long startNanos,
        long endNanos,
        int invoked,
        int completed) {

    private static final int SHOWN_ITEMS = 20;

    /** The position of an unknown outcome: after all other events. */
    public static final int NEVER = Integer.MAX_VALUE;

    /** The error of a conditional write whose condition did not hold; the output is the current value. */
    public static final String REFUSED = "refused";

    /** Like {@link #REFUSED}, but the current value is not known. */
    public static final String REFUSED_UNSEEN = "refused-unseen";

    /** Prefix of the error of an operation whose reply contradicted itself; the reply follows the prefix. */
    public static final String CONTRADICTION = "contradiction";

    /** @throws IllegalArgumentException if it ends before it starts */
    public Operation {
        Objects.requireNonNull(function, "function");
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(input, "input");
        Objects.requireNonNull(output, "output");
        Objects.requireNonNull(outcome, "outcome");
        Objects.requireNonNull(error, "error");
        if (endNanos < startNanos) {
            throw new IllegalArgumentException(function.text() + " from " + startNanos + " to " + endNanos);
        }
    }

    /** Creates an operation whose position in the history is not known yet. */
    public static Operation unplaced(
            long process,
            Function function,
            String key,
            Datum input,
            Datum output,
            Outcome outcome,
            String error,
            long startNanos,
            long endNanos) {
        return new Operation(process, function, key, input, output, outcome, error, startNanos, endNanos, 0, NEVER);
    }

    /** Returns a copy at the given positions. */
    public Operation at(int newInvoked, int newCompleted) {
        return new Operation(
                process, function, key, input, output, outcome, error, startNanos, endNanos, newInvoked, newCompleted);
    }

    /** Returns whether the operation certainly took effect. */
    public boolean isOk() {
        return outcome == Outcome.OK;
    }

    /** Returns whether the operation took effect or has an unknown outcome. */
    public boolean mayHaveHappened() {
        return outcome != Outcome.FAIL;
    }

    /** Returns whether this is a conditional write whose condition did not hold. That is a valid reply. */
    public boolean isRefused() {
        return outcome == Outcome.FAIL && (error.equals(REFUSED) || error.equals(REFUSED_UNSEEN));
    }

    /** Returns whether the reply contradicted itself, which is a violation whatever the outcome was. */
    public boolean isContradiction() {
        return error.startsWith(CONTRADICTION);
    }

    /** Returns whether the store gave a valid reply: the operation took effect, or its condition did not hold. */
    public boolean succeeded() {
        return isOk() || isRefused();
    }

    /** Returns whether this operation completed before the other was invoked. */
    public boolean precedes(Operation other) {
        return completed < other.invoked;
    }

    /** Returns a human-readable line such as {@code process 3: cas a [1, 2] -> ok}. */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public String toString() {
        String result = outcome == Outcome.INFO
                ? "unknown"
                : outcome.text() + (output == Datum.nothing() && !function.isRead() ? "" : " " + shown(output));
        return "process " + process + ": " + function.text() + (key.isEmpty() ? "" : " " + key)
                + (input == Datum.nothing() ? "" : " " + shown(input)) + " -> " + result
                + (error.isEmpty() ? "" : " (" + error + ")");
    }

    /** A read of a whole set may have a million items. */
    private static String shown(Datum datum) {
        List<Datum> items = datum.items();
        return items.size() <= SHOWN_ITEMS
                ? datum.toString()
                : items.subList(0, SHOWN_ITEMS) + " and " + (items.size() - SHOWN_ITEMS) + " more, " + items.size()
                        + " in all";
    }
}
