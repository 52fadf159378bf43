package io.ringkv.rpc.tls;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * What one end of a connection presents and whom it trusts.
 *
 * <p>Its contexts use BoringSSL if netty-tcnative is on the class path. The JDK's AES-GCM uses the processor's
 * instructions only in code from the C2 compiler, which short-lived and small processes do not run.
 *
 * @param own null for a client without a certificate
 */
public record TlsMaterial(@Nullable OwnCertificate own, X509ExtendedTrustManager trust) {
    /** The first byte that a TLS client sends. No request of HTTP, JSON lines or Redis begins with it. */
    public static final byte HANDSHAKE_RECORD = 22;

    /** The common name of the member certificates that RingKV issues. */
    public static final String MEMBER_NAME = "ringkv-member";

    /**
     * An ALPN protocol that is never selected. A member offers it to ask for the member certificate; it proves nothing.
     */
    public static final String MEMBER_PROTOCOL = "ringkv-member/1";

    /** The versions of TLS. */
    public static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

    /** Only those with forward secrecy and authenticated encryption. */
    public static final List<String> CIPHERS = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384");

    /** Trusts these CAs. */
    public static X509ExtendedTrustManager trusting(List<X509Certificate> authorities) {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (X509Certificate authority : authorities) {
                store.setCertificateEntry("ca-" + store.size(), authority);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException | IOException e) {
            throw unusable(e);
        }
    }

    /** The error for certificates or keys that the TLS library rejects. */
    public static RingKvException unusable(Exception cause) {
        return new RingKvException(ErrorCode.TLS_FILE_INVALID, "The certificates cannot be used for TLS", cause);
    }

    /** A context for outgoing gRPC connections. */
    public SslContext clientContext() {
        return clientContext(List.of("h2"));
    }

    /** The same, but a port that has a separate certificate for clients shows that of its member. */
    public SslContext memberContext() {
        return clientContext(List.of("h2", MEMBER_PROTOCOL));
    }

    /** Whether the own certificate has the name that RingKV gives to members. */
    public boolean hasMemberName() {
        return own != null
                && own.chain().getFirst().getSubjectX500Principal().getName().equals("CN=" + MEMBER_NAME);
    }

    private SslContext clientContext(List<String> protocols) {
        SslContextBuilder builder = SslContextBuilder.forClient();
        return build(own == null ? builder : builder.keyManager(own), protocols);
    }

    /** A context for the HTTP clients of the JDK. */
    public SSLContext jdkContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(own == null ? null : new KeyManager[] {own}, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw unusable(e);
        }
    }

    /** A context for accepted connections, of gRPC or of another protocol. */
    public SslContext serverContext(ClientAuth clientAuth, boolean grpc) {
        return build(
                SslContextBuilder.forServer(Objects.requireNonNull(own)).clientAuth(clientAuth),
                // The etcd port also takes gRPC clients, which offer only HTTP/2.
                grpc ? List.of("h2") : List.of("http/1.1", "h2"));
    }

    /**
     * Whether BoringSSL cannot run here, or either end may sign with Ed25519, which Netty's BoringSSL can neither do
     * nor verify.
     */
    public boolean needsJdk() {
        return Libc.IS_MUSL
                || Stream.concat(
                                Stream.of(trust.getAcceptedIssuers()),
                                own == null ? Stream.empty() : own.chain().stream())
                        .anyMatch(certificate -> OwnCertificate.isEd25519(certificate.getPublicKey()));
    }

    private SslContext build(SslContextBuilder builder, List<String> protocols) {
        if (!protocols.isEmpty()) {
            builder.applicationProtocolConfig(new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    protocols));
        }
        try {
            return builder.sslProvider(!needsJdk() && OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
                    .protocols(PROTOCOLS)
                    .ciphers(CIPHERS)
                    .trustManager(trust)
                    .build();
        } catch (SSLException e) {
            throw unusable(e);
        }
    }
}
