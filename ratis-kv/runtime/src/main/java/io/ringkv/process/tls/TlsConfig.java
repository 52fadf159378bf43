package io.ringkv.process.tls;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import io.ringkv.rpc.tls.PemFile;
import io.ringkv.rpc.tls.TlsMaterial;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings, which servers and managers share, and their values.
 *
 * @param mode with {@code OFF}, the other values are not used
 * @param memberNames the names of members' certificates
 * @param requiresClientCertificate whether the ports for clients refuse a handshake without a certificate
 * @param memberCaFile the CAs of members, which may be {@code caFile}
 * @param publicCertificateFile the certificate that clients see, which may be {@code certificateFile}
 * @param key null unless the process issues its own certificate. {@code certificateFile} and {@code keyFile} are then
 *     the cluster key
 * @param isModeWritten whether the operator has chosen the mode. Only that makes a plaintext process serve everybody
 */
public record TlsConfig(
        TlsMode mode,
        Path caFile,
        Path certificateFile,
        Path keyFile,
        List<String> memberNames,
        boolean requiresClientCertificate,
        Path memberCaFile,
        Path publicCertificateFile,
        Path publicKeyFile,
        @Nullable KeyConfig key,
        boolean isModeWritten,
        AuthConfig auth) {

    private static final Setting<String> CERTIFICATE_FILE = Setting.of(
            "tls.cert-file",
            SettingTypes.text(),
            "",
            "PEM file with the certificate of this process, followed by those of intermediate CAs. Setting it turns on"
                    + " TLS for all ports. This file, the key and the CA file are reloaded when they change.");

    private static final Setting<String> KEY_FILE =
            Setting.of("tls.key-file", SettingTypes.text(), "", "PEM file with the private key, not encrypted.");

    private static final Setting<String> CA_FILE = Setting.of(
            "tls.ca-file",
            SettingTypes.text(),
            "",
            "PEM file with the CAs that sign the certificates of clients and, without tls.member-ca-file or a key, of members.");
    private static final Setting<String> MEMBER_CA_FILE = Setting.of(
            "tls.member-ca-file",
            SettingTypes.text(),
            "",
            "PEM file with the only CAs that may sign the certificates of members. The default is the key, or else tls.ca-file.");
    private static final Setting<String> PUBLIC_CERTIFICATE_FILE = Setting.of(
            "tls.public-cert-file",
            SettingTypes.text(),
            "",
            "PEM file with the certificate that clients see instead of tls.cert-file. It needs only serverAuth.");
    private static final Setting<String> PUBLIC_KEY_FILE = Setting.of(
            "tls.public-key-file", SettingTypes.text(), "", "PEM file with the private key of tls.public-cert-file.");

    private static final Setting<String> MODE = Setting.of(
            "tls.mode",
            SettingTypes.oneOf("auto", "off", "allow", "prefer", "require"),
            "auto",
            "With require, all connections use TLS. With prefer, the ports also accept plaintext. With allow, the"
                    + " process also connects in plaintext. A running cluster moves to TLS through allow, prefer and"
                    + " require. With off, whoever reaches a port has all rights. With auto, it is require if a key"
                    + " or a TLS file is set; otherwise the process must listen on loopback, and serves only its own"
                    + " account and root.");

    private static final Setting<List<String>> MEMBER_NAMES = Setting.of(
            "tls.member-names",
            SettingTypes.listOf(SettingTypes.text()),
            List.of(TlsMaterial.MEMBER_NAME),
            "Common names (CN) of the certificates of servers and managers, such as kv1.example.com or"
                    + " *.kv.example.com. Whoever has a server certificate with such a name has full access."
                    + " A certificate without a common name is matched by its subject alternative names.");

    private static final Setting<String> CLIENT_CERTIFICATE = Setting.of(
            "tls.client-cert",
            SettingTypes.oneOf("optional", "required"),
            "optional",
            "Whether clients that use TLS must present a certificate. One that is presented must always be valid.");

    /** All TLS settings. */
    public static final Settings SETTINGS = KeyConfig.SETTINGS
            .plus(Settings.of(
                    CERTIFICATE_FILE,
                    KEY_FILE,
                    CA_FILE,
                    MEMBER_CA_FILE,
                    PUBLIC_CERTIFICATE_FILE,
                    PUBLIC_KEY_FILE,
                    MODE,
                    MEMBER_NAMES,
                    CLIENT_CERTIFICATE))
            .plus(AuthConfig.SETTINGS);

    /** Plaintext for the process' own account and root. */
    public static final TlsConfig OFF = plaintext(false);

    /** Copies the list. */
    public TlsConfig {
        memberNames = List.copyOf(memberNames);
    }

    private static TlsConfig plaintext(boolean isModeWritten) {
        Path none = Path.of("");
        return new TlsConfig(
                TlsMode.OFF,
                none,
                none,
                none,
                List.of(),
                false,
                none,
                none,
                none,
                null,
                isModeWritten,
                AuthConfig.DEFAULTS);
    }

    /** Whether the process checks rights even while the cluster's authentication is disabled. */
    public boolean requiresAuthentication() {
        return mode == TlsMode.REQUIRE
                && switch (auth.mode()) {
                    case AUTO -> key != null || !requiresClientCertificate;
                    case REQUIRED -> true;
                    case OPTIONAL -> false;
                };
    }

    /** Whether the cluster gets its first users. With a key, it does so while it still moves to TLS. */
    public boolean addsFirstUsers() {
        return requiresAuthentication() || (key != null && auth.mode() != AuthConfig.Mode.OPTIONAL);
    }

    /**
     * The first admins that the cluster may add. Reads the CA file.
     *
     * @param isTaken whether a user of a keyspace signs in with a certificate for this name
     */
    public List<String> firstAdmins(Predicate<String> isTaken) {
        boolean applies = auth.areAdminsWritten()
                || (auth.firstAdmins().stream().noneMatch(isTaken)
                        && PemFile.read(caFile).certificates().stream().allMatch(CertificateAuthority::isOfOwnCa));
        return applies ? auth.firstAdmins() : List.of();
    }

    List<Path> files() {
        return List.of(caFile, certificateFile, keyFile, memberCaFile, publicCertificateFile, publicKeyFile);
    }

    boolean hasPublicCertificate() {
        return !publicCertificateFile.equals(certificateFile);
    }

    /** The default key that a process would use if it existed. */
    public static Optional<Path> missingDefaultKey(Config config) {
        boolean applies = !config.get(MODE).equals("off")
                && config.get(KeyConfig.KEY).isEmpty()
                && !hasFiles(config)
                && !config.get(KeyConfig.DEFAULT_KEY).isEmpty();
        return applies && KeyConfig.existingDefault(config).isEmpty()
                ? Optional.of(config.get(KeyConfig.DEFAULT_KEY).getLast())
                : Optional.empty();
    }

    private static boolean hasFiles(Config config) {
        return !(config.get(CERTIFICATE_FILE) + config.get(KEY_FILE)).isEmpty();
    }

    /**
     * Reads the values from a configuration that includes {@link #SETTINGS}.
     *
     * @throws RingKvException {@code INVALID_CONFIG_VALUE} if TLS is asked for and a file is not set
     */
    public static TlsConfig of(Config config) {
        boolean isModeWritten = !config.get(MODE).equals("auto");
        AuthConfig auth = AuthConfig.of(config);
        if (config.get(MODE).equals("off")) {
            if (auth.mode() == AuthConfig.Mode.REQUIRED) {
                throw invalid("auth.mode required needs TLS, but tls.mode is off", "Remove one of the two");
            }
            return plaintext(true);
        }
        Path key = keyOf(config);
        boolean requiresCertificate = config.get(CLIENT_CERTIFICATE).equals("required");
        String publicFiles = config.get(PUBLIC_CERTIFICATE_FILE) + config.get(PUBLIC_KEY_FILE);
        boolean asksForTls = isModeWritten
                || key != null
                || hasFiles(config)
                || !(config.get(CA_FILE) + config.get(MEMBER_CA_FILE) + publicFiles).isEmpty()
                || requiresCertificate
                || auth.mode() == AuthConfig.Mode.REQUIRED;
        if (!asksForTls) {
            return OFF;
        }
        Path memberCa = fileOr(config, MEMBER_CA_FILE, key != null ? key : file(config, CA_FILE));
        Path certificate = key != null ? key : file(config, CERTIFICATE_FILE);
        Path privateKey = key != null ? key : file(config, KEY_FILE);
        return new TlsConfig(
                isModeWritten ? TlsMode.valueOf(config.get(MODE).toUpperCase(Locale.ROOT)) : TlsMode.REQUIRE,
                fileOr(config, CA_FILE, memberCa),
                certificate,
                privateKey,
                config.get(MEMBER_NAMES),
                requiresCertificate,
                memberCa,
                publicFiles.isEmpty() ? certificate : file(config, PUBLIC_CERTIFICATE_FILE),
                publicFiles.isEmpty() ? privateKey : file(config, PUBLIC_KEY_FILE),
                key == null ? null : KeyConfig.of(config),
                isModeWritten,
                auth);
    }

    private static @Nullable Path keyOf(Config config) {
        if (config.get(KeyConfig.KEY).isEmpty()) {
            if (missingDefaultKey(config).isPresent()) {
                throw Undecided.withoutKey(
                        "This service has no key, and its applications run under other accounts or on other hosts",
                        "copy its cluster.key to "
                                + config.get(KeyConfig.DEFAULT_KEY).getFirst());
            }
            return hasFiles(config) ? null : KeyConfig.existingDefault(config).orElse(null);
        }
        if (hasFiles(config)) {
            throw invalid(
                    "A process with a key issues its own certificate, but tls.cert-file or tls.key-file is set too",
                    "Remove those, or the key. A certificate for clients alone belongs in tls.public-cert-file");
        }
        return file(config, KeyConfig.KEY);
    }

    private static Path fileOr(Config config, Setting<String> setting, Path otherwise) {
        return config.get(setting).isEmpty() ? otherwise : file(config, setting);
    }

    private static Path file(Config config, Setting<String> setting) {
        try {
            return SettingTypes.path().parse(config.get(setting));
        } catch (IllegalArgumentException e) {
            throw invalid(
                    "TLS needs a path in " + setting.key() + ", but " + e.getMessage(),
                    "Run ringkv init and set key, or set tls.cert-file, tls.key-file and tls.ca-file");
        }
    }

    private static RingKvException invalid(String sentence, String advice) {
        return RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                .sentence(sentence)
                .advice(advice)
                .build();
    }
}
