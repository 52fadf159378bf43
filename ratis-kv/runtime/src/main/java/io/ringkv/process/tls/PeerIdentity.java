package io.ringkv.process.tls;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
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
 * @param issuedMillis when that certificate was issued; 0 if that is not known
 * @param keyspaceIds the keyspaces to which that certificate is bound, as it spells their ids; empty if it carries only
 *     a name
 */
public record PeerIdentity(
        boolean encrypted, boolean member, @Nullable String commonName, long issuedMillis, List<String> keyspaceIds) {
    public PeerIdentity {
        keyspaceIds = List.copyOf(keyspaceIds);
    }

    public PeerIdentity(boolean encrypted, boolean member, @Nullable String commonName) {
        this(encrypted, member, commonName, 0, List.of());
    }

    /** The caller of a call that never leaves this process, which is as good as a member over TLS. */
    public static final PeerIdentity THIS_PROCESS = new PeerIdentity(true, true, null);

    private static final PeerIdentity PLAINTEXT = new PeerIdentity(false, false, null);
    private static final PeerIdentity ANONYMOUS = new PeerIdentity(true, false, null);
    private static final Attributes.Key<PeerIdentity> LOCAL = Attributes.Key.create("ringkv-local-peer");
    private static final String SESSION_KEY = PeerIdentity.class.getName();
    private static final Metadata.Key<byte[]> FORWARDED_NAME =
            Metadata.Key.of("ringkv-forwarded-name-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** The peer of a connection whose handshake is complete. The session of a plaintext connection is null. */
    public static PeerIdentity of(@Nullable SSLSession session) {
        if (session == null) {
            return PLAINTEXT;
        }
        return session.getValue(SESSION_KEY) instanceof PeerIdentity known ? known : ANONYMOUS;
    }

    /** The caller. */
    public static PeerIdentity of(ServerCall<?, ?> call) {
        PeerIdentity local = call.getAttributes().get(LOCAL);
        return local != null ? local : of(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    }

    /** The attributes of a call from {@link #THIS_PROCESS}. */
    public static Attributes.Builder ofThisProcess() {
        return Attributes.newBuilder().set(LOCAL, THIS_PROCESS);
    }

    /** The name, unless the certificate is bound to a keyspace, which only the etcd ports can check. */
    public @Nullable String unboundName() {
        return keyspaceIds.isEmpty() ? commonName : null;
    }

    /** Adds what makes the receiver of a forwarded call see this peer in place of the member that forwards. */
    public void forwardIn(Metadata headers) {
        if (!member) {
            headers.put(
                    FORWARDED_NAME,
                    Objects.requireNonNullElse(unboundName(), "").getBytes(StandardCharsets.UTF_8));
        }
    }

    /** The original peer of a call that this peer has sent. Only a member is believed. */
    public PeerIdentity originOf(Metadata headers) {
        byte[] name = member ? headers.get(FORWARDED_NAME) : null;
        return name == null
                ? this
                : new PeerIdentity(
                        encrypted, false, name.length == 0 ? null : new String(name, StandardCharsets.UTF_8));
    }

    /** Makes this the peer of a session. The port does so after the handshake, before it reads a request. */
    public void attachTo(SSLSession session) {
        session.putValue(SESSION_KEY, this);
    }
}
