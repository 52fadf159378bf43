package io.ringkv.manager.control;

import java.util.Objects;

/**
 * Signals that a proposed entry was not applied here. Either it was never appended, or its outcome is unknown. Carries
 * no stack trace.
 */
public final class ProposalFailedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean notAppended;

    /**
     * Creates the exception.
     *
     * @param notAppended the entry is in no log and never will be; otherwise it may still take effect
     * @param message why
     */
    public ProposalFailedException(boolean notAppended, String message) {
        super(Objects.requireNonNull(message, "message"), null, false, false);
        this.notAppended = notAppended;
    }

    /** Whether the entry was certainly not appended, and so has no effect. */
    public boolean notAppended() {
        return notAppended;
    }
}
