package io.ringkv.shard.keys;

/** What an operation does with a key, a range or a lease. */
public enum KeyAccess {
    /** Returns it, or has a condition on it. */
    READ,
    /** Replaces it, whatever it was. */
    REPLACE,
    /** Changes it in a way that depends on what it was, without revealing its value. */
    CHANGE,
    /** Changes it, and reveals what it was. */
    READ_AND_CHANGE;

    public boolean writes() {
        return this != READ;
    }

    /** Whether the sender needs the right to read it. */
    public boolean reveals() {
        return this == READ || this == READ_AND_CHANGE;
    }

    /** Whether the operation may end differently if the record is lost. */
    public boolean dependsOnRecord() {
        return this != REPLACE;
    }
}
