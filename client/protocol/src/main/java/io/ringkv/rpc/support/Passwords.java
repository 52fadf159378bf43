package io.ringkv.rpc.support;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.protobuf.ByteString;
import io.ringkv.rpc.PasswordHash;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.regex.Pattern;

/**
 * Chooses and checks password hashes. The users of keyspaces get bcrypt, so that etcd can check their passwords too.
 * For RingKV's own servers and tools; not API. Thread-safe.
 */
public final class Passwords {
    /** The default of etcd. */
    private static final int COST = 10;

    /** The highest cost keeps one check near a second, because all users of a server wait for the same thread. */
    private static final Pattern BCRYPT = Pattern.compile("\\$2[aby]\\$(0[4-9]|1[0-4])\\$[./A-Za-z0-9]{53}");

    /** Describes what {@link #isBcrypt} accepts. */
    public static final String BCRYPT_FORM = "a bcrypt hash of version 2a, 2b or 2y with a cost from 4 to 14";

    /** bcrypt ignores all further bytes. */
    private static final int BCRYPT_BYTES_MAX = 72;

    private Passwords() {}

    /** Hashes the password of a keyspace's user: with bcrypt, unless it is too long for that. Slow. */
    public static PasswordHash hashInKeyspace(String password) {
        return fitsBcrypt(password) ? bcrypt(password) : Secrets.hash(password, Secrets.ITERATIONS);
    }

    public static boolean fitsBcrypt(String password) {
        return password.getBytes(StandardCharsets.UTF_8).length <= BCRYPT_BYTES_MAX;
    }

    /** Hashes a password that {@linkplain #fitsBcrypt fits}. Slow. */
    public static PasswordHash bcrypt(String password) {
        byte[] hash = BCrypt.withDefaults().hash(COST, password.getBytes(StandardCharsets.UTF_8));
        return ofBcrypt(ByteString.copyFrom(hash)).toBuilder()
                .setNotEmpty(!isEmpty(password))
                .build();
    }

    /** Both algorithms take a password of only NUL characters for the empty one. */
    public static boolean isEmpty(String password) {
        return password.chars().allMatch(each -> each == 0);
    }

    /** Wraps a hash as etcd stores it. */
    public static PasswordHash ofBcrypt(ByteString hash) {
        return PasswordHash.newBuilder().setBcrypt(true).setHash(hash).build();
    }

    /** The managers apply their log by this rule, so a change needs a new feature level. */
    public static boolean isBcrypt(ByteString hash) {
        return BCRYPT.matcher(hash.toStringUtf8()).matches();
    }

    /** Checks a password. Like etcd, it compares only the first 72 bytes with a bcrypt hash. Slow. */
    public static boolean matches(String password, PasswordHash stored) {
        byte[] hash = stored.getHash().toByteArray();
        return stored.getBcrypt()
                ? BCrypt.verifyer(null, LongPasswordStrategies.truncate(BCrypt.Version.VERSION_2A))
                        .verify(password.getBytes(StandardCharsets.UTF_8), hash)
                        .verified
                : MessageDigest.isEqual(
                        Secrets.hash(password, stored.getIterations(), stored.getSalt())
                                .getHash()
                                .toByteArray(),
                        hash);
    }
}
