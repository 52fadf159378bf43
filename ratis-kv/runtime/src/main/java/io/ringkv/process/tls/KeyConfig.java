package io.ringkv.process.tls;

import io.ringkv.process.HostName;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a process that issues its own certificate with the {@link ClusterKey}, and their values.
 *
 * @param hosts further names in that certificate
 */
public record KeyConfig(List<String> hosts, Duration lifetime) {
    static final Setting<String> KEY = Setting.of(
            "key",
            SettingTypes.text(),
            "",
            "The file cluster.key of ringkv init; the same on all nodes. It turns on TLS and authentication for all"
                    + " ports. The process issues its own certificate, and renews it while it runs.");
    static final Setting<List<Path>> DEFAULT_KEY = Setting.of(
            "default-key",
            SettingTypes.listOf(SettingTypes.path()),
            List.of(),
            "Files of which the first that exists is the key, unless key, a TLS file or tls.mode off is set. The"
                    + " package and the image set it. A new node without peers or join creates the last one.");
    private static final Setting<List<String>> HOSTS = Setting.of(
            "tls.hosts",
            SettingTypes.listOf(SettingTypes.text()),
            List.of(),
            "With a key: names and IP addresses under which clients reach this process, such as that of a load"
                    + " balancer. Its advertised host, the name of its machine and loopback are always included.");
    private static final Setting<Duration> LIFETIME = Setting.of(
                    "tls.lifetime",
                    SettingTypes.duration(Duration.ofSeconds(10), Duration.ofDays(3_650)),
                    Duration.ofDays(365),
                    "With a key: how long the certificate of this process is valid. It is renewed after half of that.")
            .withEffects("peers whose clock is ahead refuse it", "browsers refuse it");

    static final Settings SETTINGS = Settings.of(KEY, DEFAULT_KEY, HOSTS, LIFETIME);

    /** Copies the list. */
    public KeyConfig {
        hosts = List.copyOf(hosts);
    }

    static KeyConfig of(Config config) {
        return new KeyConfig(config.get(HOSTS), config.get(LIFETIME));
    }

    /** All names of the certificate. The advertised host is null for a command that does not listen. */
    List<String> hostsWith(@Nullable String advertised) {
        return Stream.of(
                        Stream.ofNullable(advertised),
                        hosts.stream(),
                        Stream.of(HostName.ofMachine()).filter(CertificateAuthority::isHost),
                        Stream.of("localhost", "127.0.0.1", "::1"))
                .flatMap(names -> names)
                .distinct()
                .toList();
    }

    /** The first of the default keys that exists. One that may exist but cannot be seen counts, and fails later. */
    static Optional<Path> existingDefault(Config config) {
        return config.get(DEFAULT_KEY).stream()
                .filter(file -> !Files.notExists(file))
                .findFirst();
    }
}
