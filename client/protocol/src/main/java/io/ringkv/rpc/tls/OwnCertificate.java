package io.ringkv.rpc.tls;

import java.net.Socket;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * A certificate chain with its private key. Unlike the JDK's key managers, it presents the certificate whichever CAs
 * the peer asks for, so that a wrong one is refused instead of being left out. Immutable.
 */
public final class OwnCertificate extends X509ExtendedKeyManager {
    private static final String ALIAS = "own";

    private final List<X509Certificate> chain;
    private final PrivateKey key;

    private OwnCertificate(List<X509Certificate> chain, PrivateKey key) {
        this.chain = chain;
        this.key = key;
    }

    /** Checks that the chain is valid now and that the key belongs to its first certificate. */
    public static OwnCertificate of(Path path, PemFile certificates, PemFile key) {
        List<X509Certificate> chain = certificates.certificates();
        chain.forEach(certificate -> checkDates(path, certificate));
        PublicKey owner = chain.get(0).getPublicKey();
        // BoringSSL accepts only RSA and these curves. A peer avoids it if it trusts an Ed25519 CA; see TlsMaterial.
        boolean isEd25519 = isEd25519(owner)
                && chain.stream().allMatch(each -> each.getSigAlgName().equals("Ed25519"));
        if (!(owner instanceof ECPublicKey ec
                ? Set.of(256, 384).contains(ec.getParams().getOrder().bitLength())
                : owner.getAlgorithm().equals("RSA") || isEd25519)) {
            throw PemFile.invalid(
                    path,
                    "has a certificate for an unsupported kind of " + owner.getAlgorithm() + " key",
                    "Use an RSA key, an EC key on the curve P-256 or P-384, or an Ed25519 key whose CAs all have"
                            + " Ed25519 keys");
        }
        return new OwnCertificate(
                chain,
                key.privateKeyOf(owner)
                        .orElseThrow(() -> PemFile.invalid(
                                path,
                                "begins with a certificate that does not belong to the private key in " + key,
                                "Use the matching key, and put the certificate before those of intermediate CAs")));
    }

    static boolean isEd25519(PublicKey key) {
        return key instanceof EdECPublicKey edwards
                && edwards.getParams().getName().equals("Ed25519");
    }

    /** Throws {@code TLS_FILE_INVALID} for a certificate that is not valid now. */
    public static void checkDates(Path path, X509Certificate certificate) {
        try {
            certificate.checkValidity();
        } catch (CertificateException e) {
            throw PemFile.invalid(
                    path,
                    "has a certificate that has expired or is not yet valid: " + certificate.getSubjectX500Principal()
                            + " is valid from " + certificate.getNotBefore().toInstant() + " to "
                            + certificate.getNotAfter().toInstant(),
                    "Renew it, or correct this machine's clock");
        }
    }

    /** The own certificate, then those of intermediate CAs. */
    public List<X509Certificate> chain() {
        return chain;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return chain.toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return key;
    }

    @Override
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
        return ALIAS;
    }

    @Override
    public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
        return ALIAS;
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
        return ALIAS;
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
        return ALIAS;
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
        return new String[] {ALIAS};
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
        return new String[] {ALIAS};
    }
}
