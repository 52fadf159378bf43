package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.TlsOptions;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.process.tls.CertificateDirectory;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A fence from below feature level 7 cannot tell its owner's certificates from those of the name's next owner. */
final class UndatedFenceIT {
    @Test
    void onlyACertificateWithTheIdOpensTheKeyspace() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withTls(true).withServerSetting("etcd.port", "0"))) {
            long fence = KeyspaceMirrors.fenceOf(
                    KeyspaceMirror.newBuilder().setTag(1).build());
            KeyspaceAdminOp.Create.Builder fenced =
                    KeyspaceAdminOp.Create.newBuilder().addAlarms(KeyspaceMirrors.alarmOf(fence));
            long id = Shards.of(cluster.client())
                    .keyspace("shop", PortClient.WAIT)
                    .create(fenced, new SecureRandom())
                    .join();
            for (String words : List.of(
                    "role add kube",
                    "role grant kube readwrite --all-keys --keyspace shop",
                    "user add kube --role kube --no-password --certificate",
                    "user keyspace kube shop")) {
                PortClient.command(cluster, 0, words);
            }
            long version = cluster.manager("n1").state().access().version();
            EmbeddedCluster.await(
                    PortClient.WAIT, () -> cluster.server("n1").access().storedVersion() >= version, () -> "the rules");

            try (PortClient plain = connect(cluster, "plain", null);
                    PortClient bound = connect(cluster, "bound", KeyspaceMessages.formatId(id))) {
                assertThatThrownBy(plain::all).hasMessageContaining("that fence has no date");
                assertThat(bound.all().getCount()).isZero();
            }
        }
    }

    private static PortClient connect(EmbeddedCluster cluster, String name, @Nullable String keyspaceId) {
        Path files = cluster.tlsDirectory();
        new CertificateDirectory(files, Instant.now(), new SecureRandom())
                .issueClient(name, "kube", keyspaceId, Duration.ofDays(1));
        TlsOptions tls = TlsOptions.trusting(files.resolve("ca.crt"))
                .withCertificate(files.resolve(name + ".crt"), files.resolve(name + ".key"));
        return new PortClient(cluster, "n1", "etcd", Optional.of(tls));
    }
}
