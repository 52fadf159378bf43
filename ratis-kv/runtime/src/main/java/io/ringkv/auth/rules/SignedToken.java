package io.ringkv.auth.rules;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.ringkv.rpc.User;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The token that an etcd client gets for its password: {@code USER.EXPIRY.SIGNATURE}. Every server can check it. It is
 * signed with the user's token secret of the {@code Policy} and the password hash, so it ends when the password
 * changes. Pure.
 */
public final class SignedToken {
    private static final Duration LIFETIME = Duration.ofHours(1);
    private static final Pattern FORM = Pattern.compile("(.{1,2048})\\.([0-9]{1,12})\\.[0-9a-f]{64}");

    private SignedToken() {}

    public static String issue(User user, ByteString secret, Instant now) {
        return signed(inHeader(user.getName()) + "." + now.plus(LIFETIME).getEpochSecond(), user, secret);
    }

    /** What a token claims, and until when. */
    public record Parsed(Claim claim, Instant expiry) {}

    /** Reads a token without checking its signature. A malformed one has always expired. */
    public static Parsed parse(String token) {
        Matcher parts = FORM.matcher(token);
        return parts.matches()
                ? new Parsed(
                        Claim.onEtcdPort(Claim.Kind.SIGNED_TOKEN, nameOf(parts.group(1)), token),
                        Instant.ofEpochSecond(Long.parseLong(parts.group(2))))
                : new Parsed(Claim.MALFORMED, Instant.MIN);
    }

    /**
     * The name of a keyspace's user may have any character. It is sent in Base64, after a mark that no other name has.
     */
    private static String inHeader(String name) {
        return KeyspaceNames.isName(name)
                ? "~" + Base64.getUrlEncoder().withoutPadding().encodeToString(name.getBytes(StandardCharsets.UTF_8))
                : name;
    }

    private static String nameOf(String inHeader) {
        try {
            return inHeader.startsWith("~")
                    ? new String(Base64.getUrlDecoder().decode(inHeader.substring(1)), StandardCharsets.UTF_8)
                    : inHeader;
        } catch (IllegalArgumentException notBase64) {
            return "";
        }
    }

    static boolean isGenuine(String token, User user, ByteString secret) {
        return user.hasPassword()
                && MessageDigest.isEqual(
                        signed(token.substring(0, token.lastIndexOf('.')), user, secret)
                                .getBytes(StandardCharsets.UTF_8),
                        token.getBytes(StandardCharsets.UTF_8));
    }

    private static String signed(String text, User user, ByteString secret) {
        byte[] key = secret.concat(user.getPassword().getHash()).toByteArray();
        return text + "." + Hashing.hmacSha256(key).hashString(text, StandardCharsets.UTF_8);
    }
}
