package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.ringkv.auth.rules.DeletedLives;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Users;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A backup is older than the cluster, and its restore lets no other owner of the name in. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RestoredTenantsIT {
    private static final int EXISTS = ErrorCode.KEYSPACE_EXISTS.exitCode().value();

    private final EmbeddedCluster cluster =
            EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(1));

    @AfterAll
    void stop() {
        cluster.close();
    }

    private String run(String words) {
        return command(cluster, 0, words);
    }

    private DeletedLives livesOf(String name) {
        return cluster.manager("n1").state().access().deleted(name);
    }

    /** Returns the time of the keyspace's last certificate. */
    private long delete(String name, String options) {
        run("keyspace delete --yes " + name + options);
        return livesOf(name).lastMillis();
    }

    @Test
    void theCertificatesThatAnAdminHasRefusedSinceTheBackupStayRefused(@TempDir Path backup) {
        run("keyspace create off");
        long former = delete("off", "");
        run("keyspace create off");
        run("keyspace accept-certificates off");
        run("backup create " + backup);
        run("keyspace accept-certificates off --off");
        long owner = delete("off", " --keep-users");

        run("keyspace restore off --from " + backup);

        assertThat(livesOf("off").accepts(former)).isFalse();
        assertThat(livesOf("off").accepts(owner)).isTrue();
    }

    @Test
    void aCustomerThatHasReturnedSinceTheBackupStaysOut(@TempDir Path backups) {
        run("keyspace create turns");
        run("backup create " + backups.resolve("first"));
        delete("turns", "");
        run("keyspace create turns");
        run("backup create " + backups.resolve("second"));
        long second = delete("turns", "");
        run("keyspace restore turns --from " + backups.resolve("first"));
        long returned = delete("turns", "");

        run("keyspace restore turns --from " + backups.resolve("second"));

        assertThat(livesOf("turns").accepts(returned)).isFalse();
        assertThat(livesOf("turns").accepts(second)).isTrue();
    }

    @Test
    void keptUsersOfALaterOwnerNeverShareTheKeyspaceWithThoseOfTheBackup(@TempDir Path backup) {
        run("keyspace create kept");
        run("backup create " + backup);
        long first = delete("kept", "");
        run("keyspace create kept");
        long second = delete("kept", " --keep-users");

        assertThat(command(
                        cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), "keyspace restore kept --from " + backup))
                .contains("could read the restored keys", "--same-owner");
        assertThat(run("keyspace list")).doesNotContain("kept");

        assertThat(run("keyspace restore kept --same-owner --from " + backup)).contains("restore it with --with-users");
        assertThat(livesOf("kept").accepts(first)).isFalse();
        assertThat(livesOf("kept").accepts(second)).isTrue();

        delete("kept", " --keep-users");
        assertThat(run("keyspace restore kept --with-users --from " + backup)).contains("grants have ended");
        assertThat(livesOf("kept").accepts(first)).isTrue();
        assertThat(livesOf("kept").accepts(second)).isFalse();
    }

    @Test
    void theEmptyKeyspaceOfALaterOwnerGetsNoKeysOfTheBackup(@TempDir Path backup) {
        String restore = "keyspace restore empty --from " + backup;
        run("keyspace create empty");
        run("backup create " + backup);
        long first = delete("empty", "");
        run("keyspace create empty");
        long id = RunningMirror.describe(cluster, "empty").getId();

        assertThat(command(cluster, EXISTS, restore)).contains("may have another owner");
        assertThat(RunningMirror.describe(cluster, "empty").getId()).isEqualTo(id);
        assertThat(livesOf("empty").accepts(first)).isFalse();

        long second = delete("empty", "");
        run(restore);
        assertThat(livesOf("empty").accepts(first)).isTrue();
        assertThat(livesOf("empty").accepts(second)).isFalse();
    }

    @Test
    void anOwnerGetsItsBackupIntoItsOwnEmptyKeyspace(@TempDir Path backup) {
        run("keyspace create own");
        long former = delete("own", "");
        createWithRoot("own");
        run("backup create " + backup);
        run("keyspace restore own --from " + backup);

        delete("own", " --keep-users");
        run("keyspace create own");
        run("keyspace restore own --from " + backup);

        assertThat(livesOf("own").accepts(former)).isFalse();
    }

    @Test
    void anInterruptedRestoreIsRepeatedUnlessALaterOwnerHasLeftUsers(@TempDir Path backup) {
        String restore = "keyspace restore broken --from " + backup;
        run("keyspace create broken");
        run("backup create " + backup);
        long first = delete("broken", "");
        interruptRestore("broken", backup);

        run(restore);
        assertThat(livesOf("broken").accepts(first)).isTrue();

        delete("broken", "");
        createWithRoot("broken");
        interruptRestore("broken", backup);

        assertThat(command(cluster, EXISTS, restore)).contains("may have another owner");
        assertThat(livesOf("broken").accepts(first)).isFalse();
    }

    @Test
    void aRestoreThatWasInterruptedAfterItsUsersIsRepeated(@TempDir Path backup) {
        createWithRoot("again");
        run("backup create " + backup);
        AccessRules users = KeyspaceRules.of(Backup.check(backup, Progress.NONE).users(), "again");
        delete("again", "");
        interruptRestore("again", backup);
        new Users(cluster.client(), PortClient.WAIT)
                .change(AccessChange.newBuilder().setName("again").setInstallKeyspace(users));

        assertThat(run("keyspace restore again --from " + backup)).contains("restored and verified");
    }

    private void createWithRoot(String name) {
        Keyspaces.of(cluster.client())
                .create(name, KeyspaceSettings.defaults().withRootPassword("secret"))
                .join();
    }

    /** Stops where {@code --with-users} would end the access to the keyspace that it has replaced. */
    private void interruptRestore(String name, Path directory) {
        Shards shards = Shards.of(cluster.client());
        Backup backup = Backup.check(directory, Progress.NONE);
        var file = backup.manifest().keyspaces().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow();
        KeyspaceCopy copy = new KeyspaceCopy(shards.keyspace(name, PortClient.WAIT), Progress.NONE);
        Runnable kill = () -> {
            throw new IllegalStateException("killed");
        };
        assertThatIllegalStateException()
                .isThrownBy(() -> copy.restore(backup, file, shards.map(), 0, kill, text -> {}))
                .withMessage("killed");
    }
}
