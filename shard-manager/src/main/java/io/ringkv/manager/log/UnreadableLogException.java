package io.ringkv.manager.log;

/**
 * Signals that the manager's log or snapshot is damaged, or has a format, level or type that this version does not
 * know. The member must stop, because skipping the data would make it diverge from the others.
 */
public final class UnreadableLogException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** The message says what cannot be read, and what was expected. */
    public UnreadableLogException(String message) {
        super(message);
    }

    /** The message says what cannot be read; that of the cause is added. */
    public UnreadableLogException(String message, Throwable cause) {
        super(message + ": " + cause.getMessage(), cause);
    }
}
