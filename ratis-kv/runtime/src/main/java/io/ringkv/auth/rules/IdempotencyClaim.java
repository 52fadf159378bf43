package io.ringkv.auth.rules;

import com.google.protobuf.ByteString;

/**
 * The conditional write with which a gateway binds an idempotency key in the whole cluster. Every user may send it: its
 * condition never holds, and its reply reveals only a key with a reserved prefix.
 */
public final class IdempotencyClaim {
    public static final String KEY_PREFIX = "\0ringkv-claim:";

    /** A revision that no key reaches. */
    public static final long REVISION_MIN = 1L << 62;

    private static final ByteString PREFIX_BYTES = ByteString.copyFromUtf8(KEY_PREFIX);

    private IdempotencyClaim() {}

    /** Whether a write of this key that expects this revision is such a claim. */
    public static boolean matches(ByteString key, long expectedRevision) {
        return expectedRevision >= REVISION_MIN && key.startsWith(PREFIX_BYTES);
    }
}
