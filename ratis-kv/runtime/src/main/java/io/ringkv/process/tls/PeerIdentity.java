package io.ringkv.process.tls;

import io.grpc.Grpc;
import io.grpc.ServerCall;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * What the TLS handshake has proved about the other end of an accepted connection.
 *
 * <p>A certificate is a member's if a CA for members has signed it and its name is one of {@code tls.member-names}.
 *
 * @param encrypted whether the connection uses TLS
 * @param member whether the peer is a server or manager of this cluster
 * @param commonName of the peer's verified certificate, or else its alternative name; null unless it has exactly one
 */
public record PeerIdentity(
        boolean encrypted, boolean member, @Nullable String commonName) {
    private static final PeerIdentity PLAINTEXT = new PeerIdentity(false, false, null);
    private static final PeerIdentity ANONYMOUS = new PeerIdentity(true, false, null);
    private static final String SESSION_KEY = PeerIdentity.class.getName();

    /** The peer of a connection whose handshake is complete. The session of a plaintext connection is null. */
    public static PeerIdentity of(@Nullable SSLSession session) {
        if (session == null) {
            return PLAINTEXT;
        }
        return session.getValue(SESSION_KEY) instanceof PeerIdentity known ? known : ANONYMOUS;
    }

    /** The caller. */
    public static PeerIdentity of(ServerCall<?, ?> call) {
        return of(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    }

    /** Makes this the peer of a session. The port does so after the handshake, before it reads a request. */
    public void attachTo(SSLSession session) {
        session.putValue(SESSION_KEY, this);
    }
}
