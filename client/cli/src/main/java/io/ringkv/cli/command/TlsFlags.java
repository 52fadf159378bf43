package io.ringkv.cli.command;

import io.ringkv.client.TlsOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options that name a command's TLS files. */
public final class TlsFlags {
    /** The environment variables, by the key in a profile. A flag is that key after two dashes. */
    static final Map<String, String> VARIABLES =
            Map.of("tls-ca", "RINGKV_TLS_CA", "tls-cert", "RINGKV_TLS_CERT", "tls-key", "RINGKV_TLS_KEY");

    static final String OFF = "off";

    /** Where the package and the image keep the key of their node, unless {@code RINGKV_DEFAULT_KEY} names others. */
    private static final String LOCAL_KEYS = "/etc/ringkv/cluster.key,/var/lib/ringkv/keys/cluster.key";

    @Option(
            names = "--tls-ca",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "FILE",
            description = "Use TLS, and trust the CAs in this PEM file; off for plaintext. Default: RINGKV_TLS_CA, or"
                    + " the profile's.")
    private String ca = "";

    @Option(
            names = "--tls-cert",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "FILE",
            description = "Present this client certificate. Default: RINGKV_TLS_CERT, or the profile's.")
    private String certificate = "";

    @Option(
            names = "--tls-key",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "FILE",
            description = "Its private key. Default: RINGKV_TLS_KEY, or the profile's.")
    private String key = "";

    @Option(
            names = "--cluster-key",
            order = HelpLayout.ORDER_CONNECTION,
            paramLabel = "FILE",
            description =
                    "Connect as a member, with all rights. Default: RINGKV_KEY or, without other TLS settings, the"
                            + " key of this machine's package or image if it is readable.")
    private String clusterKey = "";

    /** The files that flags name, by the key of the setting that a process has for each. */
    public Map<String, String> asSettings() {
        Map<String, String> files = new HashMap<>(
                Map.of("tls.ca-file", ca, "tls.cert-file", certificate, "tls.key-file", key, "key", clusterKey));
        files.values().removeIf(file -> file.isEmpty() || ca.equals(OFF));
        return files;
    }

    /** The options of a command that has no {@code --profile}. */
    public Optional<TlsOptions> resolve(Map<String, String> environment) {
        String profile = environment.getOrDefault(ConnectionOptions.PROFILE_VARIABLE, "");
        return resolve(environment, Profile.read(profile, environment));
    }

    /**
     * Takes the variables if any is set, and otherwise the profile, so that the files of two clusters are not mixed.
     */
    Optional<TlsOptions> resolve(Map<String, String> environment, Profile profile) {
        Map<String, String> variables = new HashMap<>();
        VARIABLES.forEach((name, variable) -> {
            if (!environment.getOrDefault(variable, "").isBlank()) {
                variables.put(name, environment.get(variable));
            }
        });
        Map<String, String> defaults = defaults(variables, environment, profile);
        String caFile = ca.isEmpty() ? defaults.getOrDefault("tls-ca", "") : ca;
        Optional<Path> certificateFile = file(certificate, defaults, "tls-cert");
        Optional<Path> keyFile = file(key, defaults, "tls-key");
        if (caFile.equals(OFF) || (caFile.isEmpty() && certificateFile.isEmpty() && keyFile.isEmpty())) {
            return Optional.empty();
        }
        if (caFile.isEmpty()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "A client certificate needs --tls-ca, to verify the servers");
        }
        return Optional.of(new TlsOptions(Path.of(caFile), certificateFile, keyFile));
    }

    private Map<String, String> defaults(
            Map<String, String> variables, Map<String, String> environment, Profile profile) {
        String keyVariable = environment.getOrDefault("RINGKV_KEY", "");
        if (!clusterKey.isEmpty()) {
            return asMember(clusterKey);
        } else if (!variables.isEmpty()) {
            return variables;
        } else if (!keyVariable.isBlank() && ca.isEmpty()) {
            return asMember(keyVariable);
        } else if (!ca.isEmpty()
                || !profile.tls().isEmpty()
                || !profile.endpoints().isEmpty()) {
            return profile.tls();
        }
        return Stream.of(environment
                        .getOrDefault("RINGKV_DEFAULT_KEY", LOCAL_KEYS)
                        .split(","))
                .filter(file -> !file.isEmpty() && Files.isReadable(Path.of(file)))
                .findFirst()
                .map(TlsFlags::asMember)
                .orElse(Map.of());
    }

    /** A cluster key has the CA, and a member's certificate with its private key. */
    private static Map<String, String> asMember(String file) {
        return Map.of("tls-ca", file, "tls-cert", file, "tls-key", file);
    }

    private static Optional<Path> file(String flag, Map<String, String> defaults, String name) {
        return Optional.ofNullable(flag.isEmpty() ? defaults.get(name) : flag).map(Path::of);
    }

    /** Changes an environment so that commands use these options, whatever the profile says. */
    public static void export(Optional<TlsOptions> tls, Map<String, String> environment) {
        environment.put("RINGKV_TLS_CA", tls.map(each -> each.ca().toString()).orElse(OFF));
        environment.put(
                "RINGKV_TLS_CERT",
                tls.flatMap(TlsOptions::certificate).map(Path::toString).orElse(""));
        environment.put(
                "RINGKV_TLS_KEY",
                tls.flatMap(TlsOptions::key).map(Path::toString).orElse(""));
    }
}
