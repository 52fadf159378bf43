package io.ringkv.server.replica.instruction;

/** Thrown when an instruction is rejected. The message gives a human-readable reason. */
final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean stale;
    private boolean repeated;

    /** @param stale whether the instruction was merely superseded by a newer one, which need not be reported */
    RefusedException(String message, boolean stale) {
        super(message);
        this.stale = stale;
    }

    RefusedException(String message) {
        this(message, false);
    }

    boolean stale() {
        return stale;
    }

    /** Marks this refusal as one that was logged before. The manager repeats an instruction with every heartbeat. */
    RefusedException repeated() {
        repeated = true;
        return this;
    }

    boolean isRepeated() {
        return repeated;
    }
}
