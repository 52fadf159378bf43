package io.ringkv.testing.lab.history;

/** The kind of data that a function acts on; it selects the checker. */
public enum Subject {
    /** One value per key; must be linearizable. */
    REGISTER("register"),
    /** One increasing number per key; reads must be within bounds, and the final read exact. */
    COUNTER("counter"),
    /** A grow-only set of unique elements; no element may be lost or appear without being added. */
    SET("set"),
    /** Keys that are written together; must be atomic, and linearizable as one register. */
    BATCH("batch"),
    /** Keys that are inserted and removed during scans; no missing or phantom keys, in order. */
    SCAN("scan"),
    /** Accounts between which money moves; every read must find the same total. */
    BANK("bank"),
    /** Lists that transactions read and append to; must be strictly serializable. */
    APPEND("append"),
    /** Keys that are watched; each watcher must receive every change of a key once and in order. */
    WATCH("watch"),
    /** Locks and leases; fencing tokens must rise and exclude former holders, and a live lease must keep its keys. */
    LOCK("lock"),
    /** Keys that many callers compete for; outside faults, every call must be served and expiry must be on time. */
    CONTENTION("contention"),
    /** No operations of its own: how those of other subjects fare under faults that must not affect them. */
    SERVICE("service"),
    /** Groups of keys that transactions and snapshots scan; each group must be linearizable as one object. */
    RANGES("ranges"),
    /** The points of a continuous backup; each must equal the cluster at its cut. */
    ARCHIVE("archive");

    private final String text;

    Subject(String text) {
        this.text = text;
    }

    /** Returns the human-readable name, which is also the name of the workload. */
    public String text() {
        return text;
    }
}
