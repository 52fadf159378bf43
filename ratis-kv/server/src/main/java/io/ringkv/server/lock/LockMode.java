package io.ringkv.server.lock;

import org.jspecify.annotations.Nullable;

/** How a request uses a key. */
public enum LockMode {
    /** Reads the key in one step. */
    READ(false, false),
    /** Writes the key in one log entry. */
    WRITE(true, false),
    /** Needs the key to stay unchanged for a while. */
    SHARED(false, true),
    /** Needs the key to itself for a while. */
    EXCLUSIVE(true, true);

    private final boolean writes;
    private final boolean lasts;

    LockMode(boolean writes, boolean lasts) {
        this.writes = writes;
        this.lasts = lasts;
    }

    public boolean writes() {
        return writes;
    }

    boolean isCoveredBy(@Nullable LockMode held) {
        return held != null && (held.writes || !writes);
    }

    boolean lasts() {
        return lasts;
    }

    /**
     * Requests that take one step never conflict, because the log orders them. So writes of one key still share an
     * entry.
     */
    boolean conflictsWith(LockMode other) {
        return (writes || other.writes) && (lasts || other.lasts);
    }
}
