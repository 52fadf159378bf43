package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.ringkv.auth.rules.DeletedLives;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.MirrorOptions;
import io.ringkv.mirror.MirrorRun;
import io.ringkv.mirror.MirrorSource;
import io.ringkv.mirror.cluster.ShardWorkers;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A tenant is mirrored, and then deleted on one side. Its keys never meet the next customer of its name. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class DeletedSourcesIT {
    private static final EmbeddedClusterOptions NODE =
            EmbeddedClusterOptions.ofNodes(1).withShards(1);
    private static final int OCCUPIED = ErrorCode.KEYSPACE_EXISTS.exitCode().value();

    private final EmbeddedCluster primary = EmbeddedCluster.start(NODE);
    private final EmbeddedCluster standby = EmbeddedCluster.start(NODE);
    private final String fromPrimary = " --from-cluster " + primary.endpoints();

    /** Deletions are never forgotten, so each test has a name of its own. */
    private String name = "t";

    @BeforeEach
    void mirrorANewTenant() {
        name += "t";
        run(primary, 0, "create NAME");
        run(standby, 0, "mirror NAME --once" + fromPrimary);
    }

    @AfterEach
    void deleteAllKeyspaces() {
        for (EmbeddedCluster cluster : List.of(primary, standby)) {
            KeyspaceCopy.list(Shards.of(cluster.client()), PortClient.WAIT)
                    .forEach(each -> run(cluster, 0, "delete --yes " + each.getName()));
        }
    }

    @AfterAll
    void stop() {
        primary.close();
        standby.close();
    }

    private String run(EmbeddedCluster cluster, int exitCode, String words) {
        return command(cluster, exitCode, "keyspace " + words.replace("NAME", name));
    }

    private DeletedLives livesIn(EmbeddedCluster cluster) {
        return cluster.manager("n1").state().access().deleted(name);
    }

    /** Which certificates the standby accepts: those from before the deletion in the primary, or from after it. */
    private String admitted() {
        long deleted = livesIn(primary).lastMillis();
        DeletedLives lives = livesIn(standby);
        return ((lives.accepts(deleted) ? "earlier " : "") + (lives.accepts(deleted + 1) ? "later" : "")).strip();
    }

    /** Deletes the source in its shard, and tells the managers nothing. */
    private KeyspaceCalls deleteOnlyTheKeys() {
        KeyspaceCalls calls = Shards.of(primary.client()).keyspace(name, PortClient.WAIT);
        new KeyspaceCopy(calls, Progress.NONE).delete(calls.describe().join().getId());
        return calls;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRunningProcessRecordsADeletionThatTheManagersLearnOfLater(boolean isAll) {
        try (RunningMirror mirror = new RunningMirror(standby, (isAll ? "--all" : name) + fromPrimary)) {
            mirror.await(name, keyspace -> keyspace.getMirror().getBeat().getNextMillis() != 0);
            deleteOnlyTheKeys();
            mirror.await(
                    name,
                    keyspace -> keyspace.getMirror().getBeat().getProblem().contains("no open keyspace"));

            Keyspaces.of(primary.client()).delete(name).join();

            mirror.await(name, keyspace -> !livesIn(standby).lives().isEmpty());
        }
        run(standby, 0, "promote NAME --force");
        assertThat(admitted()).isEqualTo("earlier");
    }

    @ParameterizedTest
    @CsvSource({"mirror --all --once, OK", "mirror NAME, KEYSPACE_NOT_FOUND", "promote NAME, KEYSPACE_NOT_FOUND"})
    void aCommandRecordsTheDeletionThatItFinds(String words, ErrorCode result) {
        run(primary, 0, "delete NAME --yes");

        run(standby, result == ErrorCode.OK ? 0 : result.exitCode().value(), words + fromPrimary);

        run(standby, 0, "promote NAME --force");
        assertThat(admitted()).isEqualTo("earlier");
    }

    @Test
    void anOpenedCopyRefusesTheNextCustomerUntilAnAdminAcceptsIt() {
        run(standby, 0, "promote NAME --force");
        run(primary, 0, "delete NAME --yes");
        run(standby, ErrorCode.KEYSPACE_NOT_FOUND.exitCode().value(), "mirror NAME" + fromPrimary);
        assertThat(admitted()).as("after a failover, the tenant lives on here").isEqualTo("earlier later");

        run(primary, 0, "create NAME");
        run(standby, OCCUPIED, "mirror NAME" + fromPrimary);
        assertThat(admitted()).isEqualTo("earlier");

        run(standby, 0, "accept-certificates NAME");
        run(standby, OCCUPIED, "mirror NAME" + fromPrimary);
        assertThat(admitted()).isEqualTo("earlier later");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoredTenantIsNotLockedOut(boolean keepsUsers, @TempDir Path backup) {
        command(primary, 0, "backup create " + backup);
        run(primary, 0, "delete NAME --yes" + (keepsUsers ? " --keep-users" : ""));
        run(standby, 0, "mirror --all --once" + fromPrimary);
        assertThat(admitted()).isEqualTo(keepsUsers ? "earlier later" : "earlier");

        run(primary, 0, "restore NAME --from " + backup);
        run(standby, 0, "mirror --all --once" + fromPrimary);

        run(standby, 0, "promote --all --force");
        assertThat(admitted()).isEqualTo("earlier later");
    }

    @Test
    void aFailoverOpensADeletedTenantOnlyByName() {
        run(primary, 0, "create live");
        run(primary, 0, "delete NAME --yes");
        run(standby, 0, "mirror --all --once" + fromPrimary);

        assertThat(run(standby, 1, "promote --all --force"))
                .contains("FORCED (1): live", "NO_WRITER (1): " + name, "was deleted at")
                .contains("ringkv keyspace promote " + name + " --force");
        assertThat(RunningMirror.describe(standby, name).hasMirror()).isTrue();

        assertThat(run(standby, 0, "promote NAME --force")).contains("was promoted by force", "was deleted at");
        assertThat(run(standby, 0, "promote --all --force")).contains("FORCED (2)");
    }

    private void createWithRoot(String keyspace) {
        Keyspaces.of(standby.client())
                .create(keyspace, KeyspaceSettings.defaults().withRootPassword("next"))
                .join();
    }

    @Test
    void aFirstCopyLeavesTheEmptyKeyspaceOfAnotherCustomerInEitherDirection() {
        run(standby, 0, "promote NAME --force");
        run(standby, 0, "delete NAME --yes");
        createWithRoot(name);

        assertThat(run(standby, OCCUPIED, "mirror NAME --once" + fromPrimary)).contains("may have another owner");
        assertThat(run(primary, OCCUPIED, "mirror NAME --once --from-cluster " + standby.endpoints()))
                .contains("may have another owner");
        assertThat(command(standby, 0, "user list")).contains(name + "/root");

        run(standby, 0, "delete NAME --yes --keep-users");
        run(standby, 0, "mirror NAME --once --without-users" + fromPrimary);
        assertThat(command(standby, 0, "user list")).contains(name + "/root");
    }

    /** Does what {@code mirror --once} does. The action runs between the check of the target and the first copy. */
    private void mirrorOnce(Runnable beforeCopy) {
        MirrorSource real = RunningMirror.sourceOf(primary).keyspace(name, name);
        AtomicBoolean hasRun = new AtomicBoolean();
        MirrorSource source = Reflection.newProxy(MirrorSource.class, (proxy, method, arguments) -> {
            if (method.getName().equals("deletionsAt") && !hasRun.getAndSet(true)) {
                beforeCopy.run();
            }
            return method.invoke(real, arguments);
        });
        MirrorOptions options = new MirrorOptions(
                1,
                KeyspaceLimits.getDefaultInstance(),
                false,
                true,
                false,
                NanoClock.system(),
                InstantSource.system(),
                note -> {});
        Workers workers = new ShardWorkers(List.of(Shards.of(standby.client())), PortClient.WAIT);
        new MirrorRun(RunningMirror.targetsIn(standby), options, workers).run(name, source);
    }

    @Test
    void aFirstCopyLeavesTheKeyspaceThatAnotherCustomerGetsAfterItsCheck() {
        run(standby, 0, "delete NAME --yes");

        assertThatThrownBy(() -> mirrorOnce(() -> createWithRoot(name))).hasMessageContaining("may have another owner");

        assertThat(RunningMirror.describe(standby, name).hasMirror()).isFalse();
        assertThat(command(standby, 0, "user list")).contains(name + "/root");
    }

    @Test
    void aFirstCopyTakesAKeyspaceThatAnAdminPreparesAfterItsCheck() {
        name += "new";
        run(primary, 0, "create NAME");

        mirrorOnce(() -> run(standby, 0, "create NAME"));

        assertThat(RunningMirror.describe(standby, name).hasMirror()).isTrue();
    }

    @Test
    void aFirstCopyTakesAKeyspaceThatAnAdminHasPrepared() {
        run(primary, 0, "create prepared");
        createWithRoot("prepared");

        run(standby, 0, "mirror prepared --once --without-users" + fromPrimary);

        assertThat(command(standby, 0, "user list")).contains("prepared/root");
    }

    @Test
    void aRunningProcessLeavesARestoreThatHasBegunAfterIt(@TempDir Path backup) {
        command(primary, 0, "backup create " + backup);
        run(standby, 0, "promote NAME --force");
        KeyspaceCopy restore =
                new KeyspaceCopy(Shards.of(standby.client()).keyspace(name, PortClient.WAIT), Progress.NONE);
        run(standby, 0, "delete NAME --yes --keep-users");

        assertThatThrownBy(() -> mirrorOnce(() -> restore.fill(
                        entries -> {},
                        KeyspaceAdminOp.Create.newBuilder().setLoadRevision(10).build(),
                        List.of(),
                        () -> {})))
                .hasMessageContaining("is loading the keyspace");
        assertThat(restore.existing().hasMirror()).isFalse();

        // The next process finds it at its start, and takes it for an interrupted one.
        run(standby, 0, "mirror NAME --once" + fromPrimary);
        assertThat(run(standby, OCCUPIED, "restore NAME --from " + backup))
                .contains("KEYSPACE_MIRRORED", "stop ringkv keyspace mirror");
    }

    @Test
    void acceptingASourceSaysWhenCertificatesEnd() {
        String accept = "mirror NAME --accept-source" + fromPrimary;
        run(primary, 0, "delete NAME --yes --keep-users");
        run(primary, 0, "create NAME");
        assertThat(run(standby, 0, accept)).doesNotContain("certificates");

        // Below level 7, a deletion with --keep-users and the next creation record nothing.
        KeyspaceCalls calls = deleteOnlyTheKeys();
        calls.createEmpty(calls.describe().join(), KeyspaceLimits.getDefaultInstance(), new SecureRandom())
                .join();
        long issued = livesIn(standby).lastMillis() + 1;

        assertThat(run(standby, 0, accept))
                .contains("certificates of the former keyspace have ended", "keyspace accept-certificates " + name);
        assertThat(livesIn(standby).accepts(issued)).isFalse();

        run(standby, 0, "accept-certificates NAME");
        run(standby, 0, "mirror NAME --once" + fromPrimary);
        assertThat(livesIn(standby).accepts(issued)).isTrue();
    }
}
