package io.ringkv.process.tls;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * The TLS settings, which servers and managers share, and their values.
 *
 * @param mode with {@code OFF}, the other values are not used
 * @param memberNames the names of members' certificates
 * @param requiresClientCertificate whether the ports for clients refuse a handshake without a certificate
 * @param memberCaFile the CAs of members, which may be {@code caFile}
 * @param publicCertificateFile the certificate that clients see, which may be {@code certificateFile}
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
        Path publicKeyFile) {

    /** The common name of the member certificates of {@code ringkv tls}. */
    public static final String MEMBER_NAME = "ringkv-member";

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
            "PEM file with the CAs that sign the certificates of clients and, without tls.member-ca-file, of members.");
    private static final Setting<String> MEMBER_CA_FILE = Setting.of(
            "tls.member-ca-file",
            SettingTypes.text(),
            "",
            "PEM file with the only CAs that may sign the certificates of members. The default is tls.ca-file.");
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
                    + " require. With auto, it is require if a TLS file is set, and otherwise off.");

    private static final Setting<List<String>> MEMBER_NAMES = Setting.of(
            "tls.member-names",
            SettingTypes.listOf(SettingTypes.text()),
            List.of(MEMBER_NAME),
            "Common names (CN) of the certificates of servers and managers, such as kv1.example.com or"
                    + " *.kv.example.com. Whoever has a server certificate with such a name has full access."
                    + " A certificate without a common name is matched by its subject alternative names.");

    private static final Setting<String> CLIENT_CERTIFICATE = Setting.of(
            "tls.client-cert",
            SettingTypes.oneOf("optional", "required"),
            "optional",
            "Whether clients that use TLS must present a certificate. One that is presented must always be valid.");

    /** All TLS settings. */
    public static final Settings SETTINGS = Settings.of(
            CERTIFICATE_FILE,
            KEY_FILE,
            CA_FILE,
            MEMBER_CA_FILE,
            PUBLIC_CERTIFICATE_FILE,
            PUBLIC_KEY_FILE,
            MODE,
            MEMBER_NAMES,
            CLIENT_CERTIFICATE);

    /** Plaintext. */
    public static final TlsConfig OFF =
            new TlsConfig(TlsMode.OFF, Path.of(""), Path.of(""), Path.of(""), List.of(), false);

    /** Copies the list. */
    public TlsConfig {
        memberNames = List.copyOf(memberNames);
    }

    /** One CA file and one certificate for both members and clients. */
    public TlsConfig(
            TlsMode mode,
            Path caFile,
            Path certificateFile,
            Path keyFile,
            List<String> memberNames,
            boolean requiresClientCertificate) {
        this(
                mode,
                caFile,
                certificateFile,
                keyFile,
                memberNames,
                requiresClientCertificate,
                caFile,
                certificateFile,
                keyFile);
    }

    List<Path> files() {
        return List.of(caFile, certificateFile, keyFile, memberCaFile, publicCertificateFile, publicKeyFile);
    }

    boolean hasPublicCertificate() {
        return !publicCertificateFile.equals(certificateFile);
    }

    /**
     * Reads the values from a configuration that includes {@link #SETTINGS}.
     *
     * @throws RingKvException {@code INVALID_CONFIG_VALUE} if TLS is asked for and a file is not set
     */
    public static TlsConfig of(Config config) {
        boolean required = config.get(CLIENT_CERTIFICATE).equals("required");
        String publicFiles = config.get(PUBLIC_CERTIFICATE_FILE) + config.get(PUBLIC_KEY_FILE);
        String files = config.get(CERTIFICATE_FILE)
                + config.get(KEY_FILE)
                + config.get(CA_FILE)
                + config.get(MEMBER_CA_FILE)
                + publicFiles;
        TlsMode automatic = files.isEmpty() && !required ? TlsMode.OFF : TlsMode.REQUIRE;
        TlsMode mode = config.get(MODE).equals("auto")
                ? automatic
                : TlsMode.valueOf(config.get(MODE).toUpperCase(Locale.ROOT));
        return mode == TlsMode.OFF
                ? OFF
                : new TlsConfig(
                        mode,
                        file(config, CA_FILE),
                        file(config, CERTIFICATE_FILE),
                        file(config, KEY_FILE),
                        config.get(MEMBER_NAMES),
                        required,
                        file(config, config.get(MEMBER_CA_FILE).isEmpty() ? CA_FILE : MEMBER_CA_FILE),
                        file(config, publicFiles.isEmpty() ? CERTIFICATE_FILE : PUBLIC_CERTIFICATE_FILE),
                        file(config, publicFiles.isEmpty() ? KEY_FILE : PUBLIC_KEY_FILE));
    }

    private static Path file(Config config, Setting<String> setting) {
        try {
            return SettingTypes.path().parse(config.get(setting));
        } catch (IllegalArgumentException e) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("TLS needs a path in " + setting.key() + ", but " + e.getMessage())
                    .advice("Set tls.cert-file, tls.key-file and tls.ca-file; ringkv tls init creates such files")
                    .build();
        }
    }
}
