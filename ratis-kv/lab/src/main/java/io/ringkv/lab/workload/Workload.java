package io.ringkv.lab.workload;

import io.ringkv.client.TlsOptions;
import java.util.List;
import java.util.SplittableRandom;

/** Defines the operations of a run. One object per run; safe for use by any thread. */
public interface Workload extends AutoCloseable {
    /** Generates the operations of one caller. Used by one thread. */
    @FunctionalInterface
    interface Operator {
        /** The next operation. */
        WorkloadCall next();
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

    /** Closes the connections that the workload has opened itself. */
    @Override
    default void close() {}

    /** Gives the TLS files of the run to a workload that opens connections of its own. */
    default void useTls(TlsOptions files) {}
}
