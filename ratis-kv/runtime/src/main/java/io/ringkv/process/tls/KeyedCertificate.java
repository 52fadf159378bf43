package io.ringkv.process.tls;

import io.ringkv.rpc.tls.TlsMaterial;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;

/** A certificate with its private key. */
public record KeyedCertificate(X509Certificate certificate, PrivateKey key) {

    public Instant expiry() {
        return certificate.getNotAfter().toInstant();
    }

    public String certificatePem() {
        try {
            return pem("CERTIFICATE", certificate.getEncoded());
        } catch (CertificateEncodingException e) {
            throw TlsMaterial.unusable(e);
        }
    }

    public String keyPem() {
        return pem("PRIVATE KEY", key.getEncoded());
    }

    /** The certificate and then the key, as one file. */
    String bothPem() {
        return certificatePem() + keyPem();
    }

    private static String pem(String type, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n";
    }

    /** Leaves out the key. */
    @Override
    public String toString() {
        return certificate.getSubjectX500Principal().getName();
    }
}
