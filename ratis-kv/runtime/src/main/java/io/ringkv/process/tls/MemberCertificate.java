package io.ringkv.process.tls;

import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.tls.OwnCertificate;
import io.ringkv.rpc.tls.PemFile;
import io.ringkv.rpc.tls.TlsMaterial;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the certificate of this process as its peers and clients will, so that a wrong one is never put to use. */
final class MemberCertificate {
    private MemberCertificate() {}

    /**
     * Returns when the first certificate between this process and its CA expires.
     *
     * @param host to which clients connect; null if none does
     * @throws RingKvException {@code TLS_FILE_INVALID}
     */
    static Instant check(TlsMaterial material, TlsConfig config, @Nullable String host) {
        List<X509Certificate> chain =
                new ArrayList<>(Objects.requireNonNull(material.own()).chain());
        X509Certificate own = chain.get(0);
        try {
            material.trust().checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
            material.trust().checkClientTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
            checkHost(config.certificateFile(), own, config.hasPublicCertificate() ? null : host);
        } catch (CertificateException e) {
            throw PemFile.invalid(
                    config.certificateFile(),
                    "has a certificate that cannot be verified with the CAs in " + config.memberCaFile() + ": "
                            + e.getMessage(),
                    "A member's certificate must allow both serverAuth and clientAuth, and be followed by those of"
                            + " intermediate CAs. One for clients alone belongs in tls.public-cert-file");
        }
        if (!CertificateNames.isMember(own, config.memberNames())) {
            throw PemFile.invalid(
                    config.certificateFile(),
                    "has a certificate for " + own.getSubjectX500Principal() + ", but tls.member-names is "
                            + config.memberNames(),
                    "Set tls.member-names to the common names (CN) of all servers' and managers' certificates,"
                            + " or to the alternative names of those that have none");
        }
        Stream.of(material.trust().getAcceptedIssuers())
                .filter(authority -> chain.stream().anyMatch(each -> isSignedBy(each, authority)))
                .max(Comparator.comparing(MemberCertificate::expiry))
                .ifPresent(authority -> {
                    // The JDK trusts an expired CA, but other clients do not.
                    OwnCertificate.checkDates(config.memberCaFile(), authority);
                    chain.add(authority);
                });
        return chain.stream()
                .map(MemberCertificate::expiry)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** Checks the certificate that clients see, whose CA this process need not know, and returns when it expires. */
    static Instant checkPublic(OwnCertificate shown, Path file, @Nullable String host) {
        X509Certificate own = shown.chain().get(0);
        try {
            if (!CertificateNames.allowsServer(own)) {
                throw PemFile.invalid(
                        file,
                        "has a certificate that a server may not use",
                        "Issue one that allows serverAuth and digitalSignature");
            }
            checkHost(file, own, host);
        } catch (CertificateException e) {
            throw TlsMaterial.unusable(e);
        }
        return shown.chain().stream()
                .map(MemberCertificate::expiry)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    private static void checkHost(Path file, X509Certificate own, @Nullable String host) throws CertificateException {
        if (host != null && !CertificateNames.covers(own, host)) {
            throw PemFile.invalid(
                    file,
                    "has a certificate whose subject alternative names lack " + host
                            + ", the host to which clients connect",
                    "Issue a certificate for that host, or set advertise-host to one of its names");
        }
    }

    private static Instant expiry(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    private static boolean isSignedBy(X509Certificate certificate, X509Certificate authority) {
        if (!certificate.getIssuerX500Principal().equals(authority.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
