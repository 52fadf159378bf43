package io.ringkv.testing.cluster;

import com.google.common.collect.Maps;
import io.ringkv.client.TlsOptions;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.tls.CertificateDirectory;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.process.tls.TlsMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The certificates of an embedded cluster, and the TLS mode of each member. Thread-safe. */
final class ClusterTls {
    private static final Duration LIFETIME = Duration.ofDays(3_650);

    private final Path directory;
    private final TlsMode usual;
    private final Map<String, TlsMode> modes = new ConcurrentHashMap<>();

    ClusterTls(Path directory, boolean required) {
        this.directory = directory;
        this.usual = required ? TlsMode.REQUIRE : TlsMode.OFF;
    }

    /** The directory with the files of {@code ringkv tls init}, which are created when they are first needed. */
    synchronized Path files() {
        if (!Files.exists(directory.resolve("client.crt"))) {
            CertificateDirectory authority = new CertificateDirectory(directory, Instant.now(), new SecureRandom());
            authority.create();
            authority.issueMember("member", List.of("127.0.0.1", "::1", "localhost"), LIFETIME);
            authority.issueClient("client", "admin", LIFETIME);
        }
        return directory;
    }

    void setMode(String member, TlsMode mode) {
        modes.put(member, mode);
    }

    Map<String, String> settingsOf(String member) {
        TlsMode mode = modes.getOrDefault(member, usual);
        return mode == TlsMode.OFF
                ? Map.of()
                : Map.of(
                        "tls.mode", mode.text(),
                        "auth.mode", "optional",
                        "tls.ca-file", files().resolve("ca.crt").toString(),
                        "tls.cert-file", files().resolve("member.crt").toString(),
                        "tls.key-file", files().resolve("member.key").toString());
    }

    /** The configuration of a separate manager, which shares the TLS settings that the options give the servers. */
    TlsConfig configOf(String member, Map<String, String> ofServers) {
        return TlsConfig.of(new ConfigLoader(TlsConfig.SETTINGS)
                .flags(settingsOf(member))
                .flags(Maps.filterKeys(ofServers, key -> TlsConfig.SETTINGS.byKey(key) != null))
                .load());
    }

    Optional<TlsOptions> client() {
        return usual == TlsMode.OFF
                ? Optional.empty()
                : Optional.of(TlsOptions.trusting(files().resolve("ca.crt"))
                        .withCertificate(files().resolve("client.crt"), files().resolve("client.key")));
    }
}
