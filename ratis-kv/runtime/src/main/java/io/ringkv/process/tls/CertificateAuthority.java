package io.ringkv.process.tls;

import com.google.common.collect.Comparators;
import io.netty.util.NetUtil;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.tls.OwnCertificate;
import io.ringkv.rpc.tls.PemFile;
import io.ringkv.rpc.tls.TlsMaterial;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** Issues certificates in memory. Their keys are ECDSA P-256, and none outlasts the CA. Used by one thread. */
public final class CertificateAuthority {
    /** The expiry of a certificate that does not expire (RFC 5280, section 4.1.2.5). */
    public static final Instant NEVER = Instant.parse("9999-12-31T23:59:59Z");

    /** Certificates are valid from this long ago, for machines whose clock is behind. */
    private static final Duration BACKDATING = Duration.ofHours(1);

    private static final Pattern HOST_NAME =
            Pattern.compile("(\\*\\.)?([A-Za-z0-9-]{1,63}\\.){0,20}[A-Za-z0-9-]{1,63}");
    private static final String NAME_PREFIX = "RingKV CA ";
    private static final int SERIAL_BITS = 127;

    private final KeyedCertificate own;
    private final Instant now;
    private final SecureRandom random;

    private CertificateAuthority(KeyedCertificate own, Instant now, SecureRandom random) {
        this.own = own;
        this.now = now;
        this.random = random;
    }

    /** Creates a CA. Its name is unique, so that it can be trusted beside its predecessor. */
    public static CertificateAuthority create(Instant now, Instant expiry, SecureRandom random) {
        X500Name name = nameOf(NAME_PREFIX + new BigInteger(32, random).toString(16));
        try {
            KeyPair keys = newKeys(random);
            X509v3CertificateBuilder certificate = begin(name, name, keys, now.minus(BACKDATING), expiry, random)
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            return new CertificateAuthority(sign(certificate, keys, keys.getPrivate()), now, random);
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw TlsMaterial.unusable(e);
        }
    }

    /**
     * Takes the first CA whose private key is at hand. During a rotation, the certificates include that of another CA.
     *
     * @throws RingKvException {@code TLS_FILE_INVALID} if there is none, or it is not valid now
     */
    public static CertificateAuthority read(PemFile certificates, PemFile key, Instant now, SecureRandom random) {
        for (X509Certificate ca : certificates.certificates()) {
            Optional<PrivateKey> signer =
                    ca.getBasicConstraints() < 0 ? Optional.empty() : key.privateKeyOf(ca.getPublicKey());
            if (signer.isPresent()) {
                OwnCertificate.checkDates(certificates.path(), ca);
                return new CertificateAuthority(new KeyedCertificate(ca, signer.get()), now, random);
            }
        }
        throw PemFile.invalid(
                certificates.path(),
                "has no certificate of a CA whose private key is in " + key,
                "Use the cluster.key of ringkv init, or the two files of one CA");
    }

    /**
     * Whether a trusted certificate is, or was issued by, a CA from {@link #create}, which signs for no other service.
     */
    static boolean isOfOwnCa(X509Certificate certificate) {
        return certificate.getIssuerX500Principal().getName().startsWith("CN=" + NAME_PREFIX);
    }

    /** Throws {@code INVALID_ARGUMENT} unless there are hosts and each is a DNS name or an IP address. */
    public static void checkHosts(List<String> hosts) {
        for (String host : hosts.isEmpty() ? List.of("") : hosts) {
            if (!isHost(host)) {
                throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                        .sentence("\"" + host + "\" is neither a host name nor an IP address")
                        .advice("List the hosts without ports, such as kv1.example.com,*.kv.example.com,10.0.0.1,::1")
                        .build();
            }
        }
    }

    static boolean isHost(String host) {
        return isAddress(host) || (HOST_NAME.matcher(host).matches() && !host.matches("[0-9.]+"));
    }

    private static boolean isAddress(String host) {
        return NetUtil.isValidIpV4Address(host) || (NetUtil.isValidIpV6Address(host) && host.matches("[^\\[%]+"));
    }

    /** The CA's certificate and key. */
    public KeyedCertificate own() {
        return own;
    }

    /** Issues a certificate for servers and managers on these hosts. */
    public KeyedCertificate issueMember(List<String> hosts, Instant expiry) {
        checkHosts(hosts);
        return issue(TlsMaterial.MEMBER_NAME, hosts, null, expiry);
    }

    /**
     * Issues a certificate that only a client can use.
     *
     * @param keyspaceId unless it is null, the certificate opens only that keyspace and those that continue it
     */
    public KeyedCertificate issueClient(String user, @Nullable String keyspaceId, Instant expiry) {
        return issue(user, List.of(), keyspaceId, expiry);
    }

    private KeyedCertificate issue(String commonName, List<String> hosts, @Nullable String keyspaceId, Instant expiry) {
        X509Certificate ca = own.certificate();
        X500Name issuer = X500Name.getInstance(ca.getSubjectX500Principal().getEncoded());
        // A node whose clock is ahead must not issue itself a certificate that its peers take as not yet valid.
        Instant start =
                hosts.isEmpty() ? now.minus(BACKDATING) : ca.getNotBefore().toInstant();
        try {
            KeyPair keys = newKeys(random);
            X509v3CertificateBuilder certificate =
                    begin(issuer, nameOf(commonName), keys, start, Comparators.min(expiry, own.expiry()), random);
            restrict(certificate, ca, hosts);
            if (hosts.isEmpty()) {
                certificate.addExtension(new ASN1ObjectIdentifier(IssueTime.EXTENSION), false, IssueTime.encode(now));
            }
            if (keyspaceId != null) {
                GeneralName urn = new GeneralName(
                        GeneralName.uniformResourceIdentifier, CertificateNames.KEYSPACE_URN + keyspaceId);
                certificate.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(urn));
            }
            return sign(certificate, keys, own.key());
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw TlsMaterial.unusable(e);
        }
    }

    private static void restrict(X509v3CertificateBuilder certificate, X509Certificate ca, List<String> hosts)
            throws IOException, GeneralSecurityException {
        KeyPurposeId[] purposes = hosts.isEmpty()
                ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
                : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        certificate
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
        // Verifiers compare it with the identifier in the CA's certificate, which each program computes in its own way.
        SubjectKeyIdentifier signer =
                SubjectKeyIdentifier.fromExtensions(new JcaX509CertificateHolder(ca).getExtensions());
        if (signer != null) {
            certificate.addExtension(
                    Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(signer.getKeyIdentifier()));
        }
        if (!hosts.isEmpty()) {
            GeneralName[] names = hosts.stream()
                    .map(host -> new GeneralName(isAddress(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
                    .toArray(GeneralName[]::new);
            certificate.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        }
    }

    private static X509v3CertificateBuilder begin(
            X500Name issuer, X500Name subject, KeyPair keys, Instant start, Instant expiry, SecureRandom random)
            throws IOException, GeneralSecurityException {
        return new JcaX509v3CertificateBuilder(
                        issuer,
                        new BigInteger(SERIAL_BITS, random).add(BigInteger.ONE),
                        Date.from(start),
                        Date.from(expiry),
                        subject,
                        keys.getPublic())
                .addExtension(
                        Extension.subjectKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
    }

    private static X500Name nameOf(String commonName) {
        return new X500NameBuilder()
                .addRDN(BCStyle.CN, new DERUTF8String(commonName))
                .build();
    }

    private static KeyPair newKeys(SecureRandom random) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), random);
        return generator.generateKeyPair();
    }

    private static KeyedCertificate sign(X509v3CertificateBuilder certificate, KeyPair keys, PrivateKey signer)
            throws GeneralSecurityException, OperatorCreationException {
        ContentSigner signature = new JcaContentSignerBuilder(PemFile.signatureAlgorithm(signer)).build(signer);
        return new KeyedCertificate(
                new JcaX509CertificateConverter().getCertificate(certificate.build(signature)), keys.getPrivate());
    }
}
