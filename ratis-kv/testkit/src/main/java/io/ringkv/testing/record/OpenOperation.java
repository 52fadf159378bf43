package io.ringkv.testing.record;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;

/**
 * A recorded operation that is still in flight. A process has at most one at a time.
 *
 * @param process the process that performs it
 * @param function the kind of operation
 * @param key the key that it acts on
 * @param input the input
 * @param startNanos time of the invocation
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
