package io.ringkv.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.tls.PemFile;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CertificateCommandTest {
    private final Path directory;

    CertificateCommandTest(@TempDir Path parent) {
        this.directory = parent.resolve("tls");
    }

    @Test
    void issuesMemberAndClientCertificatesOfOneCa() throws Exception {
        assertThat(tls("init --hosts kv1,10.0.0.1,::1")).contains("member.crt", "client.key", "Valid until");
        assertThat(tls("issue --user alice --days 2 -o json")).contains("alice.crt", "\"expires\"");

        certificate("alice").verify(certificate("ca").getPublicKey());
        assertThat(certificate("alice").getSubjectX500Principal().getName()).isEqualTo("CN=alice");
        assertThat(certificate("alice").getExtendedKeyUsage()).containsExactly("1.3.6.1.5.5.7.3.2");
        assertThat(certificate("member").getSubjectAlternativeNames())
                .contains(List.of(2, "kv1"), List.of(7, "10.0.0.1"));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("ca.key"))))
                .isEqualTo("rw-------");
    }

    @Test
    void issuesTheCertificateOfAKeyspacesUser() {
        String kamaji = "orders/" + "n".repeat(100);
        tls("init --hosts kv1");

        assertThat(tls("issue --user orders/shop")).contains("orders_shop.crt");
        assertThat(tls("issue --user " + kamaji)).contains("--name is");
        tls("issue --user " + kamaji + " --name long");

        assertThat(certificate("orders_shop").getSubjectX500Principal().getName())
                .isEqualTo("CN=orders/shop");
        assertThat(certificate("long").getSubjectX500Principal().getName()).isEqualTo("CN=" + kamaji);
    }

    @Test
    void replacesFilesOnlyWhenForcedAndNeverTheCa() {
        tls("init --hosts kv1");
        X509Certificate ca = certificate("ca");
        X509Certificate member = certificate("member");

        assertThat(tls("init --hosts kv1")).contains("ca.crt exists");
        assertThat(tls("issue --hosts kv1")).contains("member.crt exists", "--force");
        assertThat(tls("issue --user ca --force")).contains("the CA's");
        assertThat(certificate("member")).isEqualTo(member);
        tls("issue --hosts kv1 --force");

        assertThat(certificate("member")).isNotEqualTo(member);
        assertThat(certificate("ca")).isEqualTo(ca);
    }

    @Test
    void refusesBadArgumentsBeforeItWritesAnything() {
        assertThat(tls("init --hosts kv1:7400")).contains("without ports");
        assertThat(tls("init --hosts 10.0.0.300")).contains("neither a host name");
        assertThat(tls("init --hosts kv1 --days 0")).contains("--days is 0");
        assertThat(tls("init --hosts kv1 --user RingKV-Member")).contains("reserved");
        assertThat(tls("issue --user ../alice")).contains("--user is");
        assertThat(tls("issue")).contains("either --user or --hosts");
        assertThat(tls("issue --user alice")).contains("ca.crt does not exist");
        assertThat(directory).doesNotExist();
    }

    private X509Certificate certificate(String name) {
        return PemFile.read(directory.resolve(name + ".crt")).certificates().get(0);
    }

    private String tls(String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CliContext context = new CliContext(
                InputStream.nullInputStream(), out, out, Map.of(), false, false, RingKvClient::connect, false);
        int unused = Main.run(context, ("tls " + command + " --dir " + directory).split(" ", -1));
        return out.toString(StandardCharsets.UTF_8);
    }
}
