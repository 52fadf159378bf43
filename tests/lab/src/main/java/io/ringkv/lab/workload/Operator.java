package io.ringkv.lab.workload;

/** Generates the operations of one caller. Used by one thread. */
@FunctionalInterface
public interface Operator {
    /** The next operation. */
    WorkloadCall next();
}
