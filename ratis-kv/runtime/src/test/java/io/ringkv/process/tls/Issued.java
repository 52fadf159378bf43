package io.ringkv.process.tls;

import io.ringkv.rpc.tls.PemFile;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A certificate as a company's CA issues it: for 127.0.0.1, and without restrictions unless a test asks for them.
 *
 * @param chain its PEM text, followed by that of the intermediate CAs
 */
record Issued(X500Name name, KeyPair keys, String chain, boolean isRoot) {

    static Issued root(String name) throws Exception {
        return root(name, "EC");
    }

    static Issued root(String name, String algorithm) throws Exception {
        return make(null, "CN=" + name, algorithm, true, 100);
    }

    Issued intermediate(int days) throws Exception {
        return make(this, "CN=Issuing CA", "EC", true, days);
    }

    Issued issue(String subject, String algorithm, int days, KeyPurposeId... purposes) throws Exception {
        return make(this, subject, algorithm, false, days, purposes);
    }

    private static Issued make(
            @Nullable Issued issuer, String subject, String algorithm, boolean isCa, int days, KeyPurposeId... purposes)
            throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(algorithm.equals("RSA") ? 2048 : algorithm.equals("EC") ? 256 : 255);
        KeyPair keys = generator.generateKeyPair();
        X500Name name = subject.isEmpty() ? new X500Name(new RDN[0]) : new X500Name(subject);
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                        issuer == null ? name : issuer.name,
                        BigInteger.valueOf(keys.getPublic().hashCode()).abs(),
                        Date.from(Instant.now().minus(Duration.ofDays(10))),
                        Date.from(Instant.now().plus(Duration.ofDays(days))),
                        name,
                        keys.getPublic())
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(isCa))
                .addExtension(Extension.subjectAlternativeName, subject.isEmpty(), new GeneralNames(new GeneralName[] {
                    new GeneralName(GeneralName.iPAddress, "127.0.0.1"),
                    new GeneralName(GeneralName.dNSName, "alt.kv.example.com")
                }));
        if (purposes.length > 0) {
            builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
        }
        PrivateKey signer = (issuer == null ? keys : issuer.keys).getPrivate();
        byte[] signed = builder.build(new JcaContentSignerBuilder(PemFile.signatureAlgorithm(signer)).build(signer))
                .getEncoded();
        String rest = issuer == null || issuer.isRoot ? "" : issuer.chain;
        return new Issued(name, keys, pem("CERTIFICATE", signed) + rest, issuer == null);
    }

    static String pem(String type, byte[] der) {
        return "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der) + "\n-----END " + type + "-----\n";
    }

    String pkcs8() {
        return pem("PRIVATE KEY", keys.getPrivate().getEncoded());
    }

    /** PKCS#1 or SEC1. */
    String traditionalKey() throws IOException {
        PrivateKeyInfo info = PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded());
        return pem(
                keys.getPrivate().getAlgorithm() + " PRIVATE KEY",
                info.parsePrivateKey().toASN1Primitive().getEncoded());
    }

    /** Writes one file with the key and the chain. */
    Path writeTo(Path file) throws IOException {
        return Files.writeString(file, pkcs8() + chain);
    }
}
