package io.ringkv.process.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.rpc.tls.TlsFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which files a server or manager accepts, and what it says about the others. */
final class CertificateFilesTest {
    private static final String MEMBER = "O=Example,CN=ringkv-member";

    private final Issued root = Issued.root("Company");
    private final Issued member = root.issue(MEMBER, "EC", 50);
    private final TlsConfig config;

    CertificateFilesTest(@TempDir Path directory) throws Exception {
        config = configOf(Map.of(
                "tls.ca-file",
                        Files.writeString(directory.resolve("ca"), root.chain()).toString(),
                "tls.cert-file",
                        Files.writeString(directory.resolve("cert"), member.chain())
                                .toString(),
                "tls.key-file",
                        Files.writeString(directory.resolve("key"), member.pkcs8())
                                .toString()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "EC"})
    void readsKeysAndChainsHoweverTheyWereSaved(String algorithm) throws Exception {
        Issued own = root.intermediate(20).issue(MEMBER, algorithm, 50);
        List<UnaryOperator<String>> forms = List.of(
                text -> text,
                text -> "\ufeff" + text.replace("\n", "\r\n"),
                text -> "Bag Attributes\n  localKeyID: 01\n" + text.replace("\n", " \n    ") + "the end",
                text -> Issued.pem("EC PARAMETERS", new byte[3]) + text.replace("\n", "\\n"));
        for (String key : List.of(own.pkcs8(), own.traditionalKey())) {
            for (UnaryOperator<String> form : forms) {
                Files.writeString(config.certificateFile(), form.apply(own.chain()));
                Files.writeString(config.keyFile(), form.apply(key));
                assertThat(load().current()).as("the intermediate CA's expiry").isBetween(inDays(19), inDays(21));
            }
        }
        Files.writeString(config.certificateFile(), own.chain(), UTF_16);
        assertThat(load().current()).isBefore(inDays(21));
        // Windows PowerShell appends UTF-16 to a file in ASCII.
        String chain = own.chain();
        int second = chain.indexOf("-----BEGIN", 1);
        Files.writeString(config.certificateFile(), chain.substring(0, second));
        Files.writeString(config.certificateFile(), chain.substring(second), UTF_16LE, StandardOpenOption.APPEND);
        assertThat(load().current()).isBefore(inDays(21));
    }

    @Test
    void reportsTheExpiryOfTheCaIfThatComesFirst() throws Exception {
        use(root.issue(MEMBER, "EC", 500));

        assertThat(load().current()).isBetween(inDays(99), inDays(101));
    }

    @Test
    void namesWhatIsWrongWithAKey() throws Exception {
        Map<String, String> problems = Map.of(
                Issued.pem("ENCRYPTED PRIVATE KEY", new byte[9]), "encrypted with a passphrase",
                member.traditionalKey().replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\n"), "encrypted with a passphrase",
                root.pkcs8(), "does not belong to the private key",
                Issued.pem("RSA PRIVATE KEY", new byte[9]), "does not belong to the private key",
                Issued.pem("OPENSSH PRIVATE KEY", new byte[9]), "a key of the type OPENSSH",
                member.pkcs8().substring(0, 60), "ends in the middle",
                member.pkcs8().replaceFirst("\n", "\n?"), "damaged",
                member.chain(), "no private key");
        for (Map.Entry<String, String> problem : problems.entrySet()) {
            Files.writeString(config.keyFile(), problem.getKey());
            assertRefused(problem.getValue());
        }
        Files.delete(config.keyFile());
        assertRefused("does not exist");
    }

    @Test
    void refusesACertificateThatPeersOrClientsWouldRefuse() throws Exception {
        assertThatThrownBy(() -> ProcessTls.open(config, "0.0.0.0", "kv1")).hasMessageContaining("names lack kv1");
        use(root.issue(MEMBER, "EC", -1));
        assertRefused("has expired");
        use(Issued.root("Other").issue(MEMBER, "EC", 50));
        assertRefused("cannot be verified with the CAs");
        use(root.issue(MEMBER, "EC", 50, KeyPurposeId.id_kp_serverAuth));
        assertRefused("both serverAuth and clientAuth");
        use(root.issue("CN=kv1", "EC", 50));
        assertRefused("CN=kv1, but tls.member-names is [ringkv-member]");
        use(root.issue(MEMBER, "Ed25519", 50));
        assertRefused("P-256");
    }

    @Test
    void keepsTheFormerFilesUntilAllNewOnesAreValid() throws Exception {
        TlsFiles<Instant> files = load();
        Instant before = files.current();
        Issued renewed = root.issue(MEMBER, "EC", 80);

        Files.writeString(config.certificateFile(), renewed.chain());
        files.reload();
        assertThat(files.current()).isEqualTo(before);
        assertThat(files.problem()).contains("does not belong");

        Files.writeString(config.keyFile(), renewed.pkcs8());
        files.reload();
        assertThat(files.current()).isAfter(before);
        assertThat(files.problem()).isEmpty();
    }

    @Test
    void neverFallsBackToPlaintextWhenASettingIsMissing() {
        assertThat(configOf(Map.of())).isEqualTo(TlsConfig.OFF);
        for (String setting :
                List.of("tls.mode=allow", "tls.key-file=k", "tls.client-cert=required", "auth.mode=required")) {
            String[] parts = setting.split("=", 2);
            assertThatThrownBy(() -> configOf(Map.of(parts[0], parts[1]))).hasMessageContaining("tls.ca-file");
        }
    }

    static TlsConfig configOf(Map<String, String> flags) {
        return TlsConfig.of(new ConfigLoader(TlsConfig.SETTINGS).flags(flags).load());
    }

    private void use(Issued certificate) throws Exception {
        certificate.writeTo(config.certificateFile());
        certificate.writeTo(config.keyFile());
    }

    private TlsFiles<Instant> load() {
        return new TlsFiles<>(
                config.caFile(),
                config.certificateFile(),
                config.keyFile(),
                material -> MemberCertificate.check(material, config, "127.0.0.1"));
    }

    private void assertRefused(String cause) {
        assertThatThrownBy(this::load)
                .hasMessageContaining(cause)
                .isInstanceOfSatisfying(
                        RingKvException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.TLS_FILE_INVALID));
    }

    private static Instant inDays(int days) {
        return Instant.now().plus(Duration.ofDays(days));
    }
}
