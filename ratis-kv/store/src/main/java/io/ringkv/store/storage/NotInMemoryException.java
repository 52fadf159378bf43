package io.ringkv.store.storage;

/** A read needs a slower {@link Tier} than it was allowed. It is a normal outcome, so it has no stack trace. */
public final class NotInMemoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NotInMemoryException() {
        super("The read would have to wait.", null, false, false);
    }
}
