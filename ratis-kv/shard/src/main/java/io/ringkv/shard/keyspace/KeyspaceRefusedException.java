package io.ringkv.shard.keyspace;

import io.ringkv.common.error.ErrorCode;

/** Ends an operation on a keyspace before it has changed anything. */
public final class KeyspaceRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;

    public KeyspaceRefusedException(ErrorCode code) {
        super(code.meaning(), null, false, false);
        this.code = code;
    }

    /** Throws unless the condition holds. */
    public static void unless(boolean condition, ErrorCode code) {
        if (!condition) {
            throw new KeyspaceRefusedException(code);
        }
    }

    public ErrorCode code() {
        return code;
    }
}
