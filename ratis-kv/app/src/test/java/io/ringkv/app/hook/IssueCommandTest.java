package io.ringkv.app.hook;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.rpc.tls.PemFile;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class IssueCommandTest {
    private final FakeKubernetes kubernetes = new FakeKubernetes();

    @Test
    void issuesEachCertificateWithItsKeyForAsLongAsTheCaLasts() throws Exception {
        issue();

        X509Certificate ca = certificate("kv-ca", "tls.crt");
        Map<String, String> names = Map.of(
                "kv-member", "ringkv-member",
                "kv-admin", "kv-admin",
                "kv-backup", "kv-backup",
                "kv-prometheus", "kv-prometheus");
        for (Map.Entry<String, String> secret : names.entrySet()) {
            X509Certificate issued = certificate(secret.getKey(), "tls.crt");
            issued.verify(ca.getPublicKey());
            assertThat(issued.getSubjectX500Principal().getName()).isEqualTo("CN=" + secret.getValue());
            assertThat(issued.getNotAfter()).isEqualTo(ca.getNotAfter());
            assertThat(certificate(secret.getKey(), "ca.crt")).isEqualTo(ca);
            assertThat(file(secret.getKey(), "tls.key").privateKeyOf(issued.getPublicKey()))
                    .isPresent();
        }
        assertThat(certificate("kv-member", "tls.crt").getSubjectAlternativeNames())
                .containsExactly(List.of(2, "*.kv-nodes.default.svc"), List.of(7, "127.0.0.1"));
    }

    @Test
    void keepsTheCaThatExistsAndProtectsItFromPruning() throws Exception {
        issue();
        X509Certificate ca = certificate("kv-ca", "tls.crt");
        kubernetes.changes.clear();

        issue();

        assertThat(kubernetes.changes)
                .filteredOn(change -> change.contains("secrets/kv-ca"))
                .containsExactly("merge secrets/kv-ca {\"metadata\": {\"annotations\": {\"keep\":\"yes\"}}}");
        certificate("kv-admin", "tls.crt").verify(ca.getPublicKey());
    }

    @Test
    void createsNoCaUnlessKubernetesSaysThatThereIsNone() {
        kubernetes.failures.put("GET secrets/kv-ca", 500);

        assertThatThrownBy(this::issue).hasMessage("Cannot read the secret kv-ca: HTTP 500, it is refused");
        assertThat(kubernetes.changes).isEmpty();
    }

    @Test
    void issuesNothingWithACaThatItCouldNotStore() {
        kubernetes.failures.put("PATCH secrets/kv-ca", 403);

        assertThatThrownBy(this::issue).hasMessage("Cannot write the secret kv-ca: HTTP 403, it is refused");
        assertThat(kubernetes.changes).isEmpty();
    }

    private void issue() throws Exception {
        kubernetes.run(new IssueCommand(), "--hosts=*.kv-nodes.default.svc,127.0.0.1 --keep={\"keep\":\"yes\"}");
    }

    private X509Certificate certificate(String secret, String key) throws Exception {
        return file(secret, key).certificates().getFirst();
    }

    private PemFile file(String secret, String key) throws Exception {
        String base64 =
                kubernetes.get("api/v1", "secrets/" + secret).object(secret).text("data", key);
        return PemFile.of(Path.of(key), new String(Base64.getDecoder().decode(base64), US_ASCII));
    }
}
