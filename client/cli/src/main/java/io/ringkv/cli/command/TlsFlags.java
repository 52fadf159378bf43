package io.ringkv.cli.command;

import io.ringkv.client.TlsOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options that name a command's TLS files. */
public final class TlsFlags {
    /** The environment variables, by the key in a profile. A flag is that key after two dashes. */
    static final Map<String, String> VARIABLES =
            Map.of("tls-ca", "RINGKV_TLS_CA", "tls-cert", "RINGKV_TLS_CERT", "tls-key", "RINGKV_TLS_KEY");

    static final String OFF = "off";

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

    /** The files that flags name, by the key in a profile. */
    public Map<String, String> given() {
        Map<String, String> files = new HashMap<>(Map.of("tls-ca", ca, "tls-cert", certificate, "tls-key", key));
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
        Map<String, String> defaults = variables.isEmpty() ? profile.tls() : variables;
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
