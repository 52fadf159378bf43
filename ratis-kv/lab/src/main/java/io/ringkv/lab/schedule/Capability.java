package io.ringkv.lab.schedule;

import java.util.Locale;

/**
 * A feature that a process cluster must be created with to support certain faults. Not every machine supports all of
 * them.
 */
public enum Capability {
    /** A network namespace per process: Linux, root. */
    NETWORKS,
    /** A file system per process: Linux, root. */
    DISKS,
    /** A wall clock per process: libfaketime. */
    CLOCKS,
    /** Control over fsync: Linux, a C compiler. */
    SYNCS,
    /** Control over when the manager's instructions reach the servers: any machine. */
    INSTRUCTIONS;

    /** Flag of {@code scripts/cluster up} that makes a cluster with it. */
    public String flag() {
        return "--" + this;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
