package io.ringkv.process.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the certificates that a server or manager is shown. Between members it checks the member name instead of the
 * host name: a company's CA signs many hosts that are no members, and a member may change its address.
 */
final class PeerTrust extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager authorities;
    private final @Nullable List<String> memberNames;
    private final BiConsumer<X509Certificate, CertificateException> onRefusal;

    /** @param memberNames null to accept clients as well */
    PeerTrust(
            X509ExtendedTrustManager authorities,
            @Nullable List<String> memberNames,
            BiConsumer<X509Certificate, CertificateException> onRefusal) {
        this.authorities = authorities;
        this.memberNames = memberNames;
        this.onRefusal = onRefusal;
    }

    private void check(X509Certificate[] chain, String authType, boolean isServer) throws CertificateException {
        try {
            if (isServer) {
                authorities.checkServerTrusted(chain, authType);
            } else {
                authorities.checkClientTrusted(chain, authType);
            }
            if (memberNames != null && !CertificateNames.isMember(chain[0], memberNames)) {
                throw new CertificateException(
                        "it is not a server certificate with a name in tls.member-names " + memberNames);
            }
        } catch (CertificateException e) {
            onRefusal.accept(chain[0], e);
            throw e;
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, authType, false);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, authType, false);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, authType, false);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, authType, true);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, authType, true);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, authType, true);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
    }
}
