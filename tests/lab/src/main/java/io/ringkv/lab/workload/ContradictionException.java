package io.ringkv.lab.workload;

/**
 * The store said two things of one operation that cannot both be true, such as an exit code and an error. Nobody knows what
 * has become of the operation, and a promise is broken.
 */
public final class ContradictionException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** @param message what was said, for people */
    public ContradictionException(String message) {
        super(message);
    }
}
