package io.ringkv.app.hook;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ringkv.app.kubernetes.Kubernetes;
import io.ringkv.app.kubernetes.KubernetesObject;
import io.ringkv.process.tls.CertificateAuthority;
import io.ringkv.process.tls.KeyedCertificate;
import io.ringkv.rpc.tls.PemFile;
import io.ringkv.support.json.JsonTree;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv hook issue}. */
@Command(
        name = "issue",
        description = {
            "Write the secrets NAME-member, NAME-admin, NAME-backup and NAME-prometheus.",
            "Their certificates last as long as the CA in the secret NAME-ca, which is created if it is missing."
        },
        footer = {"", "Example:", "  ringkv hook issue ringkv --hosts localhost,ringkv.default.svc"})
final class IssueCommand extends KubernetesHook {
    private static final List<String> USERS = List.of("admin", "backup", "prometheus");

    @Option(
            names = "--hosts",
            required = true,
            split = ",",
            paramLabel = "HOST",
            description = "The names in the certificate of NAME-member.")
    private List<String> hosts = new ArrayList<>();

    @Option(names = "--keep", paramLabel = "JSON", description = "Add these annotations to each secret.")
    private String keep = "{}";

    @Override
    String run(Kubernetes kubernetes, String name) throws IOException, InterruptedException {
        Instant now = Instant.now();
        SecureRandom random = new SecureRandom();
        String caName = name + "-ca";
        Kubernetes.Reply stored = kubernetes.get("api/v1", "secrets/" + caName);
        CertificateAuthority authority;
        String caPem;
        if (stored.isNotFound()) {
            authority = CertificateAuthority.create(now, CertificateAuthority.NEVER, random);
            caPem = authority.own().certificatePem();
            save(kubernetes, caName, authority.own(), Map.of());
        } else {
            KubernetesObject secret = stored.object("the secret " + caName);
            caPem = decode(secret.text("data", "tls.crt"));
            authority = CertificateAuthority.read(
                    PemFile.of(Path.of(caName, "tls.crt"), caPem),
                    PemFile.of(Path.of(caName, "tls.key"), decode(secret.text("data", "tls.key"))),
                    now,
                    random);
            protect(kubernetes, caName);
        }
        Map<String, String> trust = Map.of("ca.crt", encode(caPem));
        save(kubernetes, name + "-member", authority.issueMember(hosts, CertificateAuthority.NEVER), trust);
        for (String role : USERS) {
            String user = name + "-" + role;
            save(kubernetes, user, authority.issueClient(user, null, CertificateAuthority.NEVER), trust);
        }
        return "Issued the certificates with the CA of the secret " + caName + ".";
    }

    private void save(Kubernetes kubernetes, String name, KeyedCertificate certificate, Map<String, String> further)
            throws IOException, InterruptedException {
        Map<String, String> data = new TreeMap<>(further);
        data.put("tls.crt", encode(certificate.certificatePem()));
        data.put("tls.key", encode(certificate.keyPem()));
        Map<String, Object> secret = new TreeMap<>(Map.of("apiVersion", "v1", "kind", "Secret"));
        secret.put("type", "kubernetes.io/tls");
        secret.put("metadata", Map.of("name", name));
        secret.put("data", data);
        kubernetes
                .apply("api/v1", "secrets/" + name, "ringkv-issuer", JsonTree.compact(secret))
                .requireSuccess("write the secret " + name);
        protect(kubernetes, name);
    }

    private void protect(Kubernetes kubernetes, String name) throws IOException, InterruptedException {
        annotate(kubernetes, "secrets/" + name, keep).requireSuccess("protect the secret " + name + " from pruning");
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(US_ASCII));
    }

    private static String decode(String base64) {
        return new String(Base64.getDecoder().decode(base64), US_ASCII);
    }
}
