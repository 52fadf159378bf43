package io.ringkv.testing.record;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;

/**
 * An operation that has no outcome yet. No two of one process are open at a time.
 *
 * @param process who does it
 * @param function what
 * @param key what to
 * @param input with what
 * @param startNanos since when
 */
record OpenOperation(long process, Function function, String key, Datum input, long startNanos) {
    /** The same, if it turns out to have read only. */
    OpenOperation asRead() {
        return new OpenOperation(process, Function.READ, key, Datum.nothing(), startNanos);
    }

    Operation ended(Outcome outcome, Datum output, String error, long endNanos) {
        return Operation.unplaced(process, function, key, input, output, outcome, error, startNanos, endNanos);
    }
}
