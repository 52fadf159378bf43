package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusException;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.support.restore.Restore;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A copy cannot know who has got its name in the primary since, so a certificate without an id does not open it. */
final class UnboundCertificatesIT extends TenantsWithCertificates {
    private final EmbeddedCluster primary =
            EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(1));

    @AfterAll
    void stopPrimary() {
        primary.close();
    }

    private String createInPrimary(String name) {
        return Keyspaces.of(primary.client())
                .create(name, WITH_ROOT)
                .join()
                .keyspace()
                .id();
    }

    private void mirror(String name) {
        run("keyspace mirror " + name + " --once --from-cluster " + primary.endpoints());
    }

    private static String[] noticeOf(String name) {
        return new String[] {"other owners: " + name + ".", "accept-certificates " + name, "tls issue --keyspace-id"};
    }

    @Test
    void aMirrorThatIsOpenedByForceStaysClosedUntilAnAdminOpensIt() throws Exception {
        String id = createInPrimary("forced");
        mirror("forced");
        PortClient unbound = issue("forced/root");

        assertThat(run("keyspace promote forced --force")).contains(noticeOf("forced"));

        assertThatThrownBy(unbound::all).hasMessageContainingAll(OTHER_OWNER, "accept-certificates forced");
        issue("forced/root", id).put("k", "v");
        run("keyspace accept-certificates forced");
        assertThat(unbound.all().getCount()).isOne();

        var watch = unbound.watch("key: 'k'");
        run("keyspace accept-certificates forced --off");
        issue("forced/root", id).put("k", "secret");
        assertThatThrownBy(unbound::all).hasMessageContaining(OTHER_OWNER);
        try {
            assertThat(watch.read()).matches(reply -> reply.getCanceled() && reply.getEventsCount() == 0);
        } catch (StatusException ended) {
            assertThat(ended).hasMessageContaining(OTHER_OWNER);
        }
    }

    @Test
    void aSwitchOpensItsSuccessorAndClosesWhatItLeavesBehind() {
        createInPrimary("moved");
        mirror("moved");
        assertThat(run("keyspace promote moved")).doesNotContain("certificates");
        issue("moved/root").put("k", "v");

        // What a switch back does to this side.
        KeyspaceCalls calls = Shards.of(cluster.client()).keyspace("moved", PortClient.WAIT);
        KeyspaceRecord successor = calls.describe().join();
        KeyspaceMirror next = KeyspaceMirror.newBuilder()
                .setTag(successor.getFormerMirror().getTag() == 1 ? 2 : 1)
                .build();
        calls.administer(
                        successor.getId(),
                        KeyspaceAdminOp.newBuilder().setRaise(KeyspaceMirrors.alarmOf(KeyspaceMirrors.fenceOf(next))))
                .join();
        assertThatThrownBy(issue("moved/root")::all).hasMessageContaining(OTHER_OWNER);

        // The other side may have given the name to another owner before it was lost.
        assertThat(run("keyspace set moved --lift-fence")).contains(noticeOf("moved"));
        assertThatThrownBy(issue("moved/root")::all).hasMessageContaining(OTHER_OWNER);
        run("keyspace accept-certificates moved");
        assertThat(issue("moved/root").all().getCount()).isOne();
    }

    @Test
    void anOriginalStaysClosedWhenItsFenceIsLifted() {
        create("lifted");
        KeyspaceCalls calls = Shards.of(cluster.client()).keyspace("lifted", PortClient.WAIT);
        long fence =
                KeyspaceMirrors.fenceOf(KeyspaceMirror.newBuilder().setTag(1).build());
        calls.administer(
                        calls.describe().join().getId(),
                        KeyspaceAdminOp.newBuilder().setRaise(KeyspaceMirrors.alarmOf(fence)))
                .join();

        run("keyspace set lifted --lift-fence");

        assertThatThrownBy(issue("lifted/root")::all).hasMessageContaining(OTHER_OWNER);
        issueFor("lifted", "lifted/root").put("k", "v");
    }

    @Test
    void aSwitchFromASourceThatRefusesThemOpensNothing(@TempDir Path backup) {
        create("chained");
        run("backup create " + backup);
        run("keyspace delete chained --keep-users");
        assertThat(command(primary, 0, "keyspace restore chained --from " + backup))
                .contains(noticeOf("chained"));
        mirror("chained");

        assertThat(run("keyspace promote chained")).contains(noticeOf("chained"));

        assertThatThrownBy(issue("chained/root")::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void aKeyspaceFromAnotherClustersBackupStaysClosedAlsoThroughItsOwnBackup(@TempDir Path backups) {
        String id = createInPrimary("foreign");
        command(primary, 0, "backup create " + backups.resolve("theirs"));

        assertThat(run("keyspace restore foreign --from " + backups.resolve("theirs")))
                .contains(noticeOf("foreign"));
        assertThatThrownBy(issue("foreign/root")::all).hasMessageContaining(OTHER_OWNER);
        assertThat(issue("foreign/root", id).all().getCount()).isZero();

        run("backup create " + backups.resolve("own"));
        run("keyspace delete foreign");
        assertThat(run("keyspace restore foreign --from " + backups.resolve("own")))
                .contains(noticeOf("foreign"));
        assertThatThrownBy(issue("foreign/root")::all).hasMessageContaining(OTHER_OWNER);
    }

    @Test
    void aClusterFromAPlainBackupAdmitsNeitherTheFormerNorTheNextCustomer(@TempDir Path directory) {
        create("plain");
        String id = idOf("plain");
        run("backup create " + directory.resolve("first"));
        run("keyspace delete plain");
        // This confirms the keyspace, and the next backup holds that confirmation.
        run("keyspace restore plain --from " + directory.resolve("first"));
        issue("plain/root").put("owner", "first");
        run("backup create " + directory.resolve("second"));
        Backup backup = Backup.check(directory.resolve("second"), Progress.NONE);
        List<String> notes = new ArrayList<>();
        EmbeddedCluster original = cluster;

        try (EmbeddedCluster restored = EmbeddedCluster.startForRestore(
                EmbeddedClusterOptions.ofServers(1)
                        .withManagers(1)
                        .withShards(1)
                        .withTls(true)
                        .withServerSetting("etcd.port", "0"),
                backup.manifest().id(),
                backup.manifest().restoreRevision())) {
            cluster = restored;
            new Restore(backup, Shards.of(restored.client()), PortClient.WAIT, new Progress() {
                        @Override
                        public synchronized void note(String text) {
                            notes.add(text);
                        }
                    })
                    .run();

            assertThat(notes).anySatisfy(note -> assertThat(note).contains("plain", "keyspace accept-certificates"));
            PortClient unbound = issue("plain/root");
            assertThatThrownBy(unbound::all).hasMessageContaining(OTHER_OWNER);
            assertThat(issue("plain/root", id).all().getCount()).isOne();
            run("keyspace accept-certificates plain");
            assertThat(unbound.all().getCount()).isOne();
        } finally {
            cluster = original;
        }
    }
}
