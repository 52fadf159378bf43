package io.ringkv.lab.workload.call;

/**
 * Thrown when the store's reply to an operation contradicts itself, for example an exit code that does not match the
 * error. The outcome of the operation is unknown, and the reply is a violation.
 */
public final class ContradictionException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** @param message a human-readable description of the reply */
    public ContradictionException(String message) {
        super(message);
    }
}
