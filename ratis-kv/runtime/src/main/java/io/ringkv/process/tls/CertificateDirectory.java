package io.ringkv.process.tls;

import io.ringkv.rpc.tls.PemFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The directory of {@code ringkv tls init}, whose CA is in {@code ca.crt} and {@code ca.key}. It writes each
 * certificate there as {@code NAME.crt} and {@code NAME.key}, replacing existing files. Used by one thread.
 *
 * <p>Creating an instance touches no file.
 */
public final class CertificateDirectory {
    private static final Duration CA_LIFETIME = Duration.ofDays(3_650);

    private final Path directory;
    private final Instant now;
    private final SecureRandom random;

    public CertificateDirectory(Path directory, Instant now, SecureRandom random) {
        this.directory = directory;
        this.now = now;
        this.random = random;
    }

    /** Creates the CA. */
    public void create() {
        write(
                "ca",
                CertificateAuthority.create(now, now.plus(CA_LIFETIME), random).own());
    }

    /** Issues a certificate for servers and managers on these hosts, and returns when it expires. */
    public Instant issueMember(String fileName, List<String> hosts, Duration lifetime) {
        return write(fileName, authority().issueMember(hosts, now.plus(lifetime)));
    }

    /** Issues a certificate that only a client can use, and returns when it expires. */
    public Instant issueClient(String fileName, String user, Duration lifetime) {
        return issueClient(fileName, user, null, lifetime);
    }

    /** The same, but unless the id is null, the certificate opens only that keyspace and those that continue it. */
    public Instant issueClient(String fileName, String user, @Nullable String keyspaceId, Duration lifetime) {
        return write(fileName, authority().issueClient(user, keyspaceId, now.plus(lifetime)));
    }

    /** In the directory of {@code ringkv init}, the CA's key is part of the cluster key. */
    private CertificateAuthority authority() {
        Path clusterKey = directory.resolve(ClusterKey.FILE_NAME);
        return CertificateAuthority.read(
                PemFile.read(directory.resolve("ca.crt")),
                PemFile.read(Files.exists(clusterKey) ? clusterKey : directory.resolve("ca.key")),
                now,
                random);
    }

    private Instant write(String fileName, KeyedCertificate issued) {
        PemWriter.writeSecret(directory.resolve(fileName + ".key"), issued.keyPem());
        PemWriter.writePublic(directory.resolve(fileName + ".crt"), issued.certificatePem());
        return issued.expiry();
    }
}
