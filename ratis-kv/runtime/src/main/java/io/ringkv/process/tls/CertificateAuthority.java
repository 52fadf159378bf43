package io.ringkv.process.tls;

import io.netty.util.NetUtil;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.rpc.tls.OwnCertificate;
import io.ringkv.rpc.tls.PemFile;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A CA in a directory, as the files {@code ca.crt} and {@code ca.key}. It writes each certificate there as
 * {@code NAME.crt} and {@code NAME.key}, replacing existing files. Keys are ECDSA P-256. Used by one thread.
 *
 * <p>Creating an instance touches no file.
 */
public final class CertificateAuthority {
    private static final Duration CA_LIFETIME = Duration.ofDays(3_650);

    /** Certificates are valid from this long ago, for machines whose clock is behind. */
    private static final Duration BACKDATING = Duration.ofHours(1);

    private static final Pattern HOST_NAME =
            Pattern.compile("(\\*\\.)?([A-Za-z0-9-]{1,63}\\.){0,20}[A-Za-z0-9-]{1,63}");
    private static final int SERIAL_BITS = 127;

    private final Path directory;
    private final Instant now;
    private final SecureRandom random;

    public CertificateAuthority(Path directory, Instant now, SecureRandom random) {
        this.directory = directory;
        this.now = now;
        this.random = random;
    }

    /** Throws {@code INVALID_ARGUMENT} unless there are hosts and each is a DNS name or an IP address. */
    public static void checkHosts(List<String> hosts) {
        for (String host : hosts.isEmpty() ? List.of("") : hosts) {
            if (!isAddress(host) && (!HOST_NAME.matcher(host).matches() || host.matches("[0-9.]+"))) {
                throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                        .sentence("\"" + host + "\" is neither a host name nor an IP address")
                        .advice("List the hosts without ports, such as kv1.example.com,*.kv.example.com,10.0.0.1,::1")
                        .build();
            }
        }
    }

    private static boolean isAddress(String host) {
        return NetUtil.isValidIpV4Address(host) || (NetUtil.isValidIpV6Address(host) && host.matches("[^\\[%]+"));
    }

    /** Creates the CA. Its name is unique, so that it can be trusted beside its predecessor. */
    public void create() {
        try {
            Files.createDirectories(directory);
            KeyPair keys = newKeys();
            X500Name name = nameOf("RingKV CA " + new BigInteger(32, random).toString(16));
            X509v3CertificateBuilder certificate = begin(name, name, keys, now.plus(CA_LIFETIME))
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            write("ca", keys, certificate, keys.getPrivate());
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw notWritten("ca", e);
        }
    }

    /** Issues a certificate for servers and managers on these hosts, and returns when it expires. */
    public Instant issueMember(String fileName, List<String> hosts, Duration lifetime) {
        checkHosts(hosts);
        return issue(fileName, TlsConfig.MEMBER_NAME, hosts, null, lifetime);
    }

    /** Issues a certificate that only a client can use, and returns when it expires. */
    public Instant issueClient(String fileName, String user, Duration lifetime) {
        return issueClient(fileName, user, null, lifetime);
    }

    /** The same, but unless the id is null, the certificate opens only that keyspace and those that continue it. */
    public Instant issueClient(String fileName, String user, @Nullable String keyspaceId, Duration lifetime) {
        return issue(fileName, user, List.of(), keyspaceId, lifetime);
    }

    private Instant issue(
            String fileName, String commonName, List<String> hosts, @Nullable String keyspaceId, Duration lifetime) {
        Path caFile = directory.resolve("ca.crt");
        PemFile keyFile = PemFile.read(directory.resolve("ca.key"));
        // During a rotation the file also holds another CA.
        for (X509Certificate ca : PemFile.read(caFile).certificates()) {
            Optional<PrivateKey> key = keyFile.privateKeyOf(ca.getPublicKey());
            if (key.isPresent()) {
                OwnCertificate.checkDates(caFile, ca);
                Instant caExpiry = ca.getNotAfter().toInstant();
                Instant expiry = caExpiry.isBefore(now.plus(lifetime)) ? caExpiry : now.plus(lifetime);
                try {
                    KeyPair keys = newKeys();
                    X500Name issuer =
                            X500Name.getInstance(ca.getSubjectX500Principal().getEncoded());
                    X509v3CertificateBuilder certificate = begin(issuer, nameOf(commonName), keys, expiry);
                    restrict(certificate, ca, hosts);
                    if (hosts.isEmpty()) {
                        certificate.addExtension(
                                new ASN1ObjectIdentifier(IssueTime.EXTENSION), false, IssueTime.encode(now));
                    }
                    if (keyspaceId != null) {
                        GeneralName urn = new GeneralName(
                                GeneralName.uniformResourceIdentifier, CertificateNames.KEYSPACE_URN + keyspaceId);
                        certificate.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(urn));
                    }
                    write(fileName, keys, certificate, key.get());
                    return expiry.truncatedTo(ChronoUnit.SECONDS);
                } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
                    throw notWritten(fileName, e);
                }
            }
        }
        throw PemFile.invalid(caFile, "has no certificate that belongs to " + keyFile, "Restore the CA's two files");
    }

    private static void restrict(X509v3CertificateBuilder certificate, X509Certificate ca, List<String> hosts)
            throws IOException, GeneralSecurityException {
        KeyPurposeId[] purposes = hosts.isEmpty()
                ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
                : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        certificate
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
                .addExtension(
                        Extension.authorityKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(ca.getPublicKey()));
        if (!hosts.isEmpty()) {
            GeneralName[] names = hosts.stream()
                    .map(host -> new GeneralName(isAddress(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
                    .toArray(GeneralName[]::new);
            certificate.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        }
    }

    private X509v3CertificateBuilder begin(X500Name issuer, X500Name subject, KeyPair keys, Instant expiry)
            throws IOException, GeneralSecurityException {
        return new JcaX509v3CertificateBuilder(
                        issuer,
                        new BigInteger(SERIAL_BITS, random).add(BigInteger.ONE),
                        Date.from(now.minus(BACKDATING)),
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

    private KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), random);
        return generator.generateKeyPair();
    }

    private void write(String fileName, KeyPair keys, X509v3CertificateBuilder certificate, PrivateKey signer)
            throws IOException, OperatorCreationException {
        byte[] signed = certificate
                .build(new JcaContentSignerBuilder(PemFile.signatureAlgorithm(signer)).build(signer))
                .getEncoded();
        writePem(fileName + ".key", "PRIVATE KEY", keys.getPrivate().getEncoded(), "rw-------");
        writePem(fileName + ".crt", "CERTIFICATE", signed, "rw-r--r--");
    }

    /** A temporary file is readable only by its owner from the start. */
    private void writePem(String name, String type, byte[] der, String permissions) throws IOException {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        Path temporary = Files.createTempFile(directory, "." + name, ".new");
        try {
            Files.writeString(
                    temporary,
                    "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n",
                    StandardCharsets.US_ASCII,
                    StandardOpenOption.SYNC);
            PosixFileAttributeView posix = Files.getFileAttributeView(temporary, PosixFileAttributeView.class);
            if (posix != null) {
                posix.setPermissions(PosixFilePermissions.fromString(permissions));
            }
            DurableFiles.publish(temporary, directory.resolve(name));
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private RingKvException notWritten(String fileName, Exception cause) {
        return RingKvException.builder(ErrorCode.TLS_FILE_INVALID)
                .sentence("The certificate " + directory.resolve(fileName + ".crt") + " cannot be written")
                .reason(cause.toString())
                .advice("Check that the directory may be written")
                .build();
    }
}
