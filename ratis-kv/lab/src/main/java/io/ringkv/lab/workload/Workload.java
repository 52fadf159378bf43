package io.ringkv.lab.workload;

import io.ringkv.client.Bytes;
import io.ringkv.client.TlsOptions;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;

/** Defines the operations of a run. One object per run; safe for use by any thread. */
public interface Workload extends AutoCloseable {
    /** Generates the operations of one caller. Used by one thread. */
    @FunctionalInterface
    interface Operator {
        /** The next operation. */
        WorkloadCall next();
    }

    /** The values of all keys of a run at one instant. */
    record State(NavigableMap<String, Datum> values) {
        Datum get(Bytes key) {
            return values.getOrDefault(key.toUtf8(), Datum.nothing());
        }

        Map<String, Datum> under(Bytes prefix) {
            return values.subMap(prefix.toUtf8(), prefix.toUtf8() + Character.MAX_VALUE);
        }
    }

    /** A read with its result. */
    record Read(Function function, String key, Datum input, Datum output) {
        Read(Function function, String key, Datum output) {
            this(function, key, Datum.nothing(), output);
        }
    }

    /** Operations that must have happened before the run begins. */
    default List<WorkloadCall> firstCalls() {
        return List.of();
    }

    /**
     * A new caller.
     *
     * @param number of the caller, from 0; decides with the number of callers which values are its own
     * @param random its own source
     */
    Operator operator(int number, SplittableRandom random);

    /** Reads after the end, when all is healed: what they find decides whether anything was lost. */
    List<WorkloadCall> lastCalls();

    /**
     * After the load: what reads of all its keys would have found in this state. None if its checker takes no such
     * reads.
     */
    default List<Read> readsOf(State state) {
        return List.of();
    }

    /** Closes the connections that the workload has opened itself. */
    @Override
    default void close() {}

    /** Gives the TLS files of the run to a workload that opens connections of its own. */
    default void useTls(TlsOptions files) {}
}
