package io.ringkv.auth.rules;

import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.support.Secrets;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Who a caller says it is, before any check.
 *
 * @param user empty unless the kind names a user
 */
public record Claim(Kind kind, String user, String secret) {
    public static final Claim NONE = new Claim(Kind.NONE, "", "");

    public static final Claim MALFORMED = new Claim(Kind.MALFORMED, "", "");

    /** How the caller wants to prove it. */
    public enum Kind {
        NONE,
        MALFORMED,
        PASSWORD,
        TOKEN,
        /** A {@link SignedToken}, which only the etcd port accepts. */
        SIGNED_TOKEN,
        CERTIFICATE,
        MEMBER_SECRET,
        MEMBER_CERTIFICATE
    }

    /** Reads an {@code authorization} header or, without one, the certificate. */
    public static Claim of(@Nullable String authorization, PeerIdentity peer) {
        if (authorization == null) {
            return ofCertificate(peer);
        }
        int space = authorization.indexOf(' ');
        String value = authorization.substring(space + 1).strip();
        return switch (authorization.substring(0, Math.max(0, space)).toLowerCase(Locale.ROOT)) {
            case "basic" -> ofPassword(value);
            case "bearer" -> ofToken(value);
            // Over TLS only the certificate counts, so a secret that was once sent in plaintext is worthless there.
            case "member" -> peer.encrypted() ? ofCertificate(peer) : new Claim(Kind.MEMBER_SECRET, "", value);
            default -> MALFORMED;
        };
    }

    private static Claim ofCertificate(PeerIdentity peer) {
        String name = peer.unboundName();
        if (peer.member()) {
            return new Claim(Kind.MEMBER_CERTIFICATE, "", "");
        }
        return name == null ? NONE : named(Kind.CERTIFICATE, name, "");
    }

    private static Claim ofPassword(String base64) {
        String pair;
        try {
            pair = new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return MALFORMED;
        }
        int colon = pair.indexOf(':');
        return colon < 0 ? MALFORMED : named(Kind.PASSWORD, pair.substring(0, colon), pair.substring(colon + 1));
    }

    private static Claim ofToken(String token) {
        int start = Secrets.TOKEN_PREFIX.length();
        int end = token.lastIndexOf('.');
        return token.startsWith(Secrets.TOKEN_PREFIX) && end > start
                ? named(Kind.TOKEN, token.substring(start, end), token)
                : MALFORMED;
    }

    static Claim named(Kind kind, String user, String secret) {
        return KeyspaceNames.isOfCluster(user) ? new Claim(kind, user, secret) : MALFORMED;
    }

    /** A claim on the etcd port, which alone accepts the users of keyspaces. */
    public static Claim onEtcdPort(Kind kind, String user, String secret) {
        return KeyspaceNames.isName(user) ? new Claim(kind, user, secret) : named(kind, user, secret);
    }

    /** Whether it is a password or a token. */
    public boolean needsHash() {
        return kind == Kind.PASSWORD || kind == Kind.TOKEN;
    }

    @Override
    public String toString() {
        return "Claim[" + kind + " " + user + "]";
    }
}
