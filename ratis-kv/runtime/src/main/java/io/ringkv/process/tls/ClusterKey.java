package io.ringkv.process.tls;

import io.ringkv.rpc.tls.PemFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The one secret of a cluster: a PEM file with a member's certificate and key, followed by those of the CA. A process
 * issues its own certificate with the CA. A client takes the whole file as its CA, certificate and key, and is then a
 * member. Nothing in it expires.
 */
public final class ClusterKey {
    public static final String FILE_NAME = "cluster.key";
    public static final String CA_FILE_NAME = "ca.crt";
    public static final String ADMIN_FILE_NAME = "admin.pem";

    private ClusterKey() {}

    /**
     * Writes those of the key, {@code ca.crt} and {@code admin.pem} that are missing, and returns them. It never
     * replaces a key.
     *
     * @throws io.ringkv.common.error.RingKvException {@code TLS_FILE_INVALID}
     */
    public static List<Path> complete(Path key, Instant now, SecureRandom random) {
        List<Path> written = new ArrayList<>();
        Path ca = key.resolveSibling(CA_FILE_NAME);
        Path admin = key.resolveSibling(ADMIN_FILE_NAME);
        if (!Files.exists(key)) {
            for (Path other : List.of(ca, admin)) {
                if (Files.exists(other)) {
                    throw PemFile.invalid(
                            other,
                            "belongs to a key that is not beside it, and would not fit a new one",
                            "Put that key back as " + key + ", or choose another directory");
                }
            }
            CertificateAuthority created = CertificateAuthority.create(now, CertificateAuthority.NEVER, random);
            KeyedCertificate holder = created.issueMember(List.of("localhost"), CertificateAuthority.NEVER);
            PemWriter.writeSecret(key, holder.bothPem() + created.own().bothPem());
            written.add(key);
        }
        PemFile content = PemFile.read(key);
        CertificateAuthority authority = CertificateAuthority.read(content, content, now, random);
        if (!Files.exists(ca)) {
            PemWriter.writePublic(ca, authority.own().certificatePem());
            written.add(ca);
        }
        if (!Files.exists(admin)) {
            KeyedCertificate issued = authority.issueClient(AuthConfig.FIRST_ADMIN, null, CertificateAuthority.NEVER);
            PemWriter.writeSecret(admin, issued.bothPem());
            written.add(admin);
        }
        return written;
    }
}
