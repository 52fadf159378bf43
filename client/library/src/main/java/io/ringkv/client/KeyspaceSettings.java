package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.support.Passwords;
import org.jspecify.annotations.Nullable;

/**
 * The limits and the root user that {@link Keyspaces} gives a keyspace. What is not set stays as it is, or gets its
 * default. Immutable. A value out of range throws {@code INVALID_ARGUMENT}.
 */
public final class KeyspaceSettings {
    private static final KeyspaceSettings DEFAULTS = new KeyspaceSettings(KeyspaceLimits.getDefaultInstance(), null);

    final KeyspaceLimits limits;

    /** Null to leave the users alone. */
    final @Nullable Root root;

    /** @param password null if the hash is given */
    record Root(@Nullable String password, PasswordHash hash) {
        @Override
        public String toString() {
            return "Root";
        }
    }

    private KeyspaceSettings(KeyspaceLimits limits, @Nullable Root root) {
        this.limits = limits;
        this.root = root;
    }

    /** Sets nothing. */
    public static KeyspaceSettings defaults() {
        return DEFAULTS;
    }

    /** Refuses puts above this size of keys and values. At first 1 GiB. */
    public KeyspaceSettings withQuotaBytes(long bytes) {
        return with(limits.toBuilder().setQuotaBytes(within("quotaBytes", bytes, 1, Long.MAX_VALUE)));
    }

    /** Compacts above this size of the history. At first 512 MiB. */
    public KeyspaceSettings withHistoryLimitBytes(long bytes) {
        return with(limits.toBuilder().setHistoryBytes(within("historyLimitBytes", bytes, 1, Long.MAX_VALUE)));
    }

    /** Refuses a transaction with more operations; from 4 to 16 384. At first 128. */
    public KeyspaceSettings withMaxTxnOps(long operations) {
        return with(limits.toBuilder().setTxnOperations((int) within(
                "maxTxnOps",
                operations,
                KeyspaceMessages.SMALLEST_TXN_OPERATIONS,
                KeyspaceMessages.LARGEST_TXN_OPERATIONS)));
    }

    /** Refuses a larger request; from 1 KiB to 10 MiB. At first 1536 KiB. */
    public KeyspaceSettings withMaxRequestBytes(long bytes) {
        return with(limits.toBuilder().setRequestBytes((int) within(
                "maxRequestBytes",
                bytes,
                KeyspaceMessages.SMALLEST_REQUEST_BYTES,
                KeyspaceMessages.LARGEST_REQUEST_BYTES)));
    }

    /** Delays or refuses requests above this number per second, on all nodes together. At first 0, for no limit. */
    public KeyspaceSettings withMaxRate(long perSecond) {
        return with(limits.toBuilder().setRequestsPerSecond((int) within("maxRate", perSecond, 0, Integer.MAX_VALUE)));
    }

    /** Gives the keyspace the user {@code root} with this password, and enables authentication in it. */
    public KeyspaceSettings withRootPassword(String password) {
        if (Passwords.isEmpty(password) || password.length() > Credentials.PASSWORD_CHARS_MAX) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "rootPassword must have 1 to " + Credentials.PASSWORD_CHARS_MAX + " characters");
        }
        return new KeyspaceSettings(limits, new Root(password, PasswordHash.getDefaultInstance()));
    }

    /** Like {@link #withRootPassword}, with the 60 characters of a bcrypt hash. */
    public KeyspaceSettings withRootPasswordHash(String bcrypt) {
        ByteString hash = ByteString.copyFromUtf8(bcrypt);
        if (!Passwords.isBcrypt(hash)) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "rootPasswordHash must be " + Passwords.BCRYPT_FORM);
        }
        return new KeyspaceSettings(limits, new Root(null, Passwords.ofBcrypt(hash)));
    }

    private KeyspaceSettings with(KeyspaceLimits.Builder changed) {
        return new KeyspaceSettings(changed.build(), root);
    }

    private static long within(String name, long value, long lowest, long highest) {
        if (value < lowest || value > highest) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, name + " is " + value + "; expected " + lowest + " to " + highest);
        }
        return value;
    }
}
