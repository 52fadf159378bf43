package io.ringkv.shardlog;

/**
 * Thrown when bytes do not match their format. The caller, which knows where the bytes came from, turns it into a
 * rejection (a client's operation) or a failure (the server's own entry, record or file). Has no stack trace, because a
 * client can cause it at will.
 */
public final class MalformedBytesException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** @param message what was expected where */
    public MalformedBytesException(String message) {
        super(message, null, false, false);
    }
}
