package io.ringkv.rpc.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.ringkv.common.Sha256;
import io.ringkv.rpc.PasswordHash;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Base64;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** Creates and hashes passwords and tokens, as {@code access.proto} specifies. Thread-safe. */
public final class Secrets {
    public static final int ITERATIONS = 210_000;
    public static final int SALT_BYTES = 16;
    public static final int HASH_BYTES = 64;
    public static final int DIGEST_BYTES = 32;
    public static final String TOKEN_PREFIX = "rkv.";

    private static final SecureRandom RANDOM = new SecureRandom();

    private Secrets() {}

    /** Hashes a password with a new salt. Slow on purpose. */
    public static PasswordHash hash(String password, int iterations) {
        return hash(password, iterations, random(SALT_BYTES));
    }

    /** Slow on purpose. */
    public static PasswordHash hash(String password, int iterations, ByteString salt) {
        PBEKeySpec key = new PBEKeySpec(password.toCharArray(), salt.toByteArray(), iterations, HASH_BYTES * Byte.SIZE);
        try {
            byte[] hash = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512")
                    .generateSecret(key)
                    .getEncoded();
            return PasswordHash.newBuilder()
                    .setIterations(iterations)
                    .setSalt(salt)
                    .setHash(ByteString.copyFrom(hash))
                    .build();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no PBKDF2 with HMAC-SHA-512", e);
        }
    }

    /** A new token. It names its user, and has 256 random bits, so a fast hash protects it. */
    public static String newToken(String user) {
        return TOKEN_PREFIX + user + "."
                + Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString(random(DIGEST_BYTES).toByteArray());
    }

    /** The SHA-256 of a text. */
    public static ByteString digest(String text) {
        return digest(ByteString.copyFrom(text, UTF_8));
    }

    /** Marks what the user with this full name owns in a shard. */
    public static int tag(String user) {
        return digest(user).asReadOnlyByteBuffer().getInt();
    }

    /** The SHA-256. */
    public static ByteString digest(ByteString bytes) {
        return ByteString.copyFrom(Sha256.of(bytes.toByteArray()));
    }

    /** Bytes that cannot be guessed. */
    public static ByteString random(int size) {
        byte[] bytes = new byte[size];
        RANDOM.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}
