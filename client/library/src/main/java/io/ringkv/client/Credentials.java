package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * What a client signs in with; see {@link ClientOptions.Builder#credentials}. A client certificate needs none.
 * Immutable. {@link #toString} shows no secret.
 */
public final class Credentials {
    /** The longest password, in characters. */
    public static final int PASSWORD_CHARS_MAX = 1_024;

    private final String description;
    private final String authorization;

    private Credentials(String description, String authorization) {
        this.description = description;
        this.authorization = authorization;
    }

    /**
     * Signs in with a password.
     *
     * @throws RingKvException INVALID_ARGUMENT if the name is empty or has a colon, or the password is empty or too
     *     long
     */
    public static Credentials password(String user, String password) {
        if (user.isEmpty() || user.contains(":")) {
            throw invalid("A user name must not be empty or contain a colon");
        }
        if (password.isEmpty() || password.length() > PASSWORD_CHARS_MAX) {
            throw invalid("A password must have 1 to " + PASSWORD_CHARS_MAX + " characters");
        }
        byte[] pair = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        return new Credentials(
                "password of " + user, "Basic " + Base64.getEncoder().encodeToString(pair));
    }

    /**
     * Signs in with a token, which names its user.
     *
     * @throws RingKvException INVALID_ARGUMENT unless the text has the form of a token
     */
    public static Credentials token(String token) {
        if (!token.matches("rkv\\.[!-~]{1,200}")) {
            throw invalid("The token is not one that ringkv user token has printed");
        }
        return new Credentials("token", "Bearer " + token);
    }

    /**
     * Takes the value of an {@code authorization} header as it is.
     *
     * @throws RingKvException INVALID_ARGUMENT unless it is printable ASCII
     */
    public static Credentials header(String authorization) {
        if (!authorization.matches("[ -~]+")) {
            throw invalid("An authorization header must be printable ASCII");
        }
        return new Credentials("header", authorization);
    }

    private static RingKvException invalid(String sentence) {
        return new RingKvException(ErrorCode.INVALID_ARGUMENT, sentence);
    }

    /** The value of the {@code authorization} header, which contains the secret. */
    public String authorization() {
        return authorization;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Credentials that && authorization.equals(that.authorization);
    }

    @Override
    public int hashCode() {
        return description.hashCode();
    }

    @Override
    public String toString() {
        return "Credentials[" + description + "]";
    }
}
