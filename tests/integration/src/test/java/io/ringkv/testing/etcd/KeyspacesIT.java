package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.LeaseGrpc;
import io.grpc.ClientInterceptors;
import io.ringkv.cli.output.KeyspaceReport;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.SourceTree;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.mirror.SourceCopy;
import io.ringkv.mirror.etcd.EtcdSource;
import io.ringkv.mirror.etcd.MemberProcesses;
import io.ringkv.support.restore.Restore;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The life of keyspaces: commands, import, backups, splits and restarts. */
final class KeyspacesIT {
    private static final EmbeddedClusterOptions OPTIONS = EmbeddedClusterOptions.ofServers(1)
            .withManagers(1)
            .withShards(1)
            .withServerSetting("etcd.port", "0")
            .withServerSetting("etcd.keyspace-ports", "copy=0");

    @Test
    void anImportAndARestoreKeepRevisionsAndLeases(@TempDir Path base, @TempDir Path backup) throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(OPTIONS);
                PortClient source = new PortClient(cluster, "s1", "etcd");
                PortClient copy = new PortClient(cluster, "s1", "etcd-copy")) {
            source.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: -5 TTL: 9000");
            source.ask(KVGrpc.getPutMethod(), "key: '\\0' lease: -5");
            IntStream.range(0, 5).forEach(key -> source.put("k" + key % 3, "x".repeat(1_500_000)));
            List<KeyValue> keys = source.all().getKvsList();
            assertThatThrownBy(copy::all).hasMessageContaining("keyspace copy does not exist");
            command(cluster, 0, "keyspace create copy --quota 20MiB");

            String importing = "keyspace import copy --from-etcd http://" + source.address;
            assertThat(command(cluster, 0, importing)).contains("imported and verified", "of 20.0 MiB");
            assertThat(copy.all().getKvsList()).isEqualTo(keys);
            assertThat(copy.watch("key: 'k1' start_revision: 7").read().getEventsCount())
                    .isOne();
            assertThat(command(cluster, 4, importing)).contains("KEYSPACE_EXISTS");
            command(cluster, 0, "backup create " + base);
            assertThat(command(cluster, 0, "backup create " + backup + " --base " + base))
                    .contains(" B of changes")
                    .contains("keyspaces: 2, with 10 keys and leases");
            assertThat(copy.put("after", "the backup")).isEqualTo(8);
            EmbeddedCluster.await(
                    PortClient.WAIT,
                    () -> KeyspaceReport.of(cluster.client().blocking().status(ReadOptions.defaults()))
                                    .keyspaces()
                                    .size()
                            == 2,
                    () -> "both keyspaces in the status");
            assertThat(command(cluster, 0, "status --wait ready")).contains("KEYSPACE", "copy");

            assertThat(command(cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), "keyspace delete copy"))
                    .contains("--yes");
            command(cluster, 0, "keyspace delete copy --yes");
            assertThat(command(cluster, 0, "keyspace list -o raw")).isEqualTo("default\n");
            command(cluster, 0, "keyspace restore copy --from " + backup);
            assertThat(copy.all().getKvsList()).isEqualTo(keys);
            assertThat(copy.watch("key: 'k1' start_revision: 9").read().getCompactRevision())
                    .isGreaterThan(1L << 40);
            assertThat(copy.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: -5").getTTL())
                    .isBetween(8_000L, 9_000L);
            copy.ask(LeaseGrpc.getLeaseRevokeMethod(), "ID: -5");
            assertThat(copy.all().getCount()).isEqualTo(3);
            assertWritesAreNoticed(source);
            assertEndedLeasesAreAccepted(source);
        }
    }

    @Test
    void aRestoreReturnsUsersAndTheOwnersOfLeasesOrListsWhatIsMissing(@TempDir Path backup) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(OPTIONS);
                PortClient source = new PortClient(cluster, "s1", "etcd");
                PortClient copy = new PortClient(cluster, "s1", "etcd-copy")) {
            source.put("k", "v");
            for (String user : List.of("root", "ann", "bob")) {
                source.ask(AuthGrpc.getUserAddMethod(), "name: '%s' password: 'secret'".formatted(user));
            }
            source.ask(AuthGrpc.getUserGrantRoleMethod(), "user: 'root' role: 'root'");
            source.ask(AuthGrpc.getAuthEnableMethod(), "");
            signIn(source, "ann");
            source.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 1 TTL: 9000");
            command(cluster, 0, "role add reporting");
            command(cluster, 0, "role grant reporting read --all-keys --keyspace default");
            command(cluster, 0, "backup create " + backup);
            String restore = " --source default --from " + backup;

            command(cluster, 0, "keyspace restore bare --without-users" + restore);
            command(cluster, 0, "keyspace delete bare --yes");
            Keyspaces.of(cluster.client())
                    .create("bare", KeyspaceSettings.defaults().withRootPassword("own"))
                    .join();
            assertThat(command(cluster, 1, "keyspace restore bare" + restore + " -o jsonl"))
                    .contains("\"missing\":[\"User bare/ann is missing.\"");

            command(cluster, 0, "keyspace restore copy" + restore);
            signIn(copy, "bob");
            assertThatThrownBy(() -> copy.ask(LeaseGrpc.getLeaseRevokeMethod(), "ID: 1"))
                    .hasMessageContaining("permission denied");
            signIn(copy, "ann");
            copy.ask(LeaseGrpc.getLeaseRevokeMethod(), "ID: 1");

            command(cluster, 0, "keyspace delete default --yes --keep-users");
            command(cluster, 0, "keyspace restore default" + restore);

            command(cluster, 0, "role revoke reporting read --all-keys --keyspace default");
            command(cluster, 0, "keyspace delete default --yes");
            assertThat(command(cluster, 1, "keyspace restore default --with-users" + restore))
                    .contains("restored only in part", "The right of role reporting is missing.")
                    .doesNotContain("User ");
        }
    }

    private static void signIn(PortClient port, String user) {
        port.setHeader(
                "token",
                port.ask(AuthGrpc.getAuthenticateMethod(), "name: '%s' password: 'secret'".formatted(user))
                        .getToken());
    }

    private static SourceCopy copyOf(io.grpc.Channel channel) {
        EtcdSource etcd = new EtcdSource(
                "etcd",
                List.of(channel),
                new MemberProcesses(Optional.empty()),
                AuthenticateRequest.getDefaultInstance(),
                PortClient.WAIT,
                NanoClock.system());
        return new SourceCopy(etcd, etcd.head().revision(), false);
    }

    private static void assertWritesAreNoticed(PortClient port) {
        for (Runnable write : List.<Runnable>of(
                () -> port.put("k0", ""), () -> port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'k0'"))) {
            SourceCopy source = copyOf(port.channel());
            write.run();
            assertThatThrownBy(() -> source.read(entry -> {})).hasMessageContaining("Keys were written in etcd");
        }
    }

    private static void assertEndedLeasesAreAccepted(PortClient port) {
        port.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 7 TTL: 600");
        port.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 8 TTL: 600");
        port.ask(KVGrpc.getPutMethod(), "key: 'ends' lease: 7");
        port.ask(KVGrpc.getPutMethod(), "key: 'stays' lease: 8");
        SourceCopy source = copyOf(ClientInterceptors.intercept(port.channel(), new KeysOnlyWithoutLeases()));
        port.ask(LeaseGrpc.getLeaseRevokeMethod(), "ID: 7");
        List<String> keys = new ArrayList<>();

        source.read(entry -> keys.add(entry.getKey().toStringUtf8()));

        assertThat(keys).contains("ends", "stays");
    }

    @Test
    void aBackupOfFormat2IsRestoredIntoANewCluster() {
        Backup backup =
                Backup.check(SourceTree.path("client/library/src/test/resources/backup-format-2"), Progress.NONE);
        try (EmbeddedCluster cluster = EmbeddedCluster.startForRestore(
                        OPTIONS.withShards(2),
                        backup.manifest().id(),
                        backup.manifest().restoreRevision());
                PortClient port = new PortClient(cluster, "s1", "etcd")) {
            Restore restore = new Restore(backup, Shards.of(cluster.client()), PortClient.WAIT, Progress.NONE);
            // As if the first run were killed before it has opened the shards.
            restore.loadAndVerify();
            restore.run();

            List<KeyValue> keys = port.all().getKvsList();
            assertThat(keys)
                    .containsExactly(
                            PortClient.parse(
                                    "key: 'leased' value: 'held' create_revision: 4 mod_revision: 4 version: 1 lease: 7",
                                    KeyValue.class),
                            PortClient.parse(
                                    "key: 'plain' value: 'two' create_revision: 2 mod_revision: 3 version: 2",
                                    KeyValue.class));
            assertThat(port.put("new", "")).isGreaterThan(1L << 40);
            assertThat(port.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: 7").getTTL())
                    .isBetween(8_000L, 9_000L);
            assertThat(command(cluster, 0, "keyspace show empty")).contains("0 B of 5.0 MiB");
        }
    }

    @Test
    void keysHistoryLeasesAndWatchesSurviveASplitAndRestarts(@TempDir Path data) throws Exception {
        // This name lies in the lower half of the ring, which the split gives away.
        String name = IntStream.range(0, 99)
                .mapToObj(number -> "k" + number)
                .filter(each -> KeyspaceMessages.tokenOf(each).bits() > 0)
                .findFirst()
                .orElseThrow();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                OPTIONS.withServerSetting("etcd.keyspace", name).withDirectory(data))) {
            command(cluster, 0, "keyspace create " + name);
            try (PortClient port = new PortClient(cluster, "s1", "etcd")) {
                port.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 1 TTL: 9000");
                port.ask(KVGrpc.getPutMethod(), "key: 'leased' lease: 1");
                port.put("k", "before");
                var watch = port.watch("key: 'k' prev_kv: true");
                command(cluster, 0, "shard split 1 --wait");
                assertThat(command(cluster, 0, "keyspace show " + name + " -o json"))
                        .containsPattern("\"shard\" *: *2");
                assertThat(port.put("k", "after")).isEqualTo(4);
                assertThat(watch.read().getEvents(0).getPrevKv().getValue().toStringUtf8())
                        .isEqualTo("before");
            }
            for (Consumer<String> end : List.<Consumer<String>>of(cluster::stop, cluster::kill)) {
                end.accept("s1");
                assertThat(command(cluster, 0, "debug dump --data " + data.resolve("s1") + " --keyspace " + name))
                        .contains("2 keys in --keyspace", "leased", "after")
                        .doesNotContain("before");
                cluster.restoreAll();
                try (PortClient port = new PortClient(cluster, "s1", "etcd")) {
                    assertThat(port.watch("key: 'k' start_revision: 1").read().getEventsCount())
                            .isEqualTo(2);
                    assertThat(port.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: 1 keys: true")
                                    .getKeysCount())
                            .isOne();
                }
            }
        }
    }
}
