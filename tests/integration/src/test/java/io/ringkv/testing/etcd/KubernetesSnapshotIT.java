package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.EtcdProcess.etcdctl;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.process.ClusterPorts;
import io.ringkv.testing.process.CommandRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Moves a real kube-apiserver from etcd to RingKV and back, through snapshots. */
@Tag("soak")
@EnabledOnOs(OS.LINUX)
final class KubernetesSnapshotIT {
    private static final String OBJECTS = "get configmaps,secrets,deployments --output json";

    private final Path directory;

    KubernetesSnapshotIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void objectsAndResourceVersionsAreEqualAtEachStep() {
        List.of("kube-apiserver", "kubectl", "etcd", "etcdctl").forEach(Prerequisites::program);
        // One self-signed certificate identifies both the API server and its administrator.
        try (CommandRun run = start(
                "openssl",
                "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=system:masters/CN=admin"
                        + " -addext subjectAltName=IP:127.0.0.1 -keyout DIR/admin.pem -out DIR/admin.pem")) {
            assertThat(run.exitCode()).as(run.said()).isZero();
        }
        Path file = directory.resolve("out.db");
        String objects;
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("first"))) {
            objects = serve(etcd.address, "", "first");
            etcdctl(directory, etcd.address, "snapshot save " + directory.resolve("in.db"));
        }
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("etcd.keyspace", "kubernetes")
                .withServerSetting("etcd.port", "0"))) {
            PortClient.command(cluster, 0, "keyspace import kubernetes --from-snapshot " + directory.resolve("in.db"));
            objects = serve(EtcdctlIT.address(cluster, "s1"), objects, "second");
            etcdctl(directory, EtcdctlIT.address(cluster, "s2"), "snapshot save " + file);
            etcdctl(
                    directory,
                    EtcdctlIT.address(cluster, "s2"),
                    "snapshot restore " + file + " --data-dir " + directory.resolve("third"));
        }
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("third"))) {
            serve(etcd.address, objects, "third");
        }
    }

    /**
     * Runs an API server on a store, compares its objects unless none are expected, changes some, and returns them all.
     */
    private String serve(String store, String expected, String name) {
        int port = ClusterPorts.freeBase("127.0.0.1");
        String kubectl = "--kubeconfig /dev/null --cache-dir DIR/cache --server https://127.0.0.1:" + port
                + " --certificate-authority DIR/admin.pem --client-certificate DIR/admin.pem --client-key DIR/admin.pem --namespace shop ";
        try (CommandRun server = start(
                "kube-apiserver",
                "--etcd-servers http://" + store + " --secure-port " + port
                        + " --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none"
                        + " --tls-cert-file DIR/admin.pem --tls-private-key-file DIR/admin.pem --client-ca-file DIR/admin.pem"
                        + " --service-account-key-file DIR/admin.pem --service-account-signing-key-file DIR/admin.pem"
                        + " --service-account-issuer ringkv --service-cluster-ip-range 127.1.0.0/24")) {
            EmbeddedCluster.await(
                    Duration.ofMinutes(4),
                    () -> {
                        try (CommandRun probe = start("kubectl", kubectl + "get --raw /readyz")) {
                            return probe.exitCode() == 0;
                        }
                    },
                    server::said);
            if (expected.isEmpty()) {
                kubectl(kubectl + "create namespace shop");
                kubectl(kubectl + "create deployment web --image web");
            } else {
                assertThat(kubectl(kubectl + OBJECTS)).isEqualTo(expected);
            }
            kubectl(kubectl + "create configmap " + name + " --from-file DIR/admin.pem");
            kubectl(kubectl + "create secret generic " + name + " --from-literal a=b");
            kubectl(kubectl + "label --overwrite deployment web store=" + name);
            kubectl(kubectl + "delete secret " + name);
            String objects = kubectl(kubectl + OBJECTS);
            assertThat(objects).contains("resourceVersion", "\"store\": \"" + name + "\"");
            return objects;
        }
    }

    private String kubectl(String words) {
        try (CommandRun run = start("kubectl", words)) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            return run.out();
        }
    }

    /** In the words, DIR stands for the test's directory. */
    private CommandRun start(String program, String words) {
        List<String> command =
                new ArrayList<>(List.of(Prerequisites.program(program).toString()));
        command.addAll(List.of(words.replace("DIR/", directory + "/").split(" ", -1)));
        return CommandRun.start(directory, Map.of(), command);
    }
}
