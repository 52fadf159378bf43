package io.ringkv.lab.nemesis;

import java.util.Locale;

/** What a cluster of processes must be made with for some faults; not every machine permits all of it. */
public enum Capability {
    /** A network namespace per process: Linux, root. */
    NETWORKS,
    /** A file system per process: Linux, root. */
    DISKS,
    /** A wall clock per process: libfaketime. */
    CLOCKS,
    /** A say in what is written through to the disk: Linux, a C compiler. */
    SYNCS,
    /** Servers that the test kit starts, with a say in when instructions reach them: any machine. */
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
