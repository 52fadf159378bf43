package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.auth.rules.DeletedLives;
import io.ringkv.auth.rules.Policy;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Users;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.support.archive.Archive;
import io.ringkv.support.archive.PointChoice;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * A name passes from one customer to the next. In each cluster, only the certificates of the keys' owner are accepted.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class CopiedTenantsIT {
    private static final EmbeddedClusterOptions NODE =
            EmbeddedClusterOptions.ofNodes(1).withShards(1);

    private final EmbeddedCluster primary = EmbeddedCluster.start(NODE);
    private final EmbeddedCluster standby = EmbeddedCluster.start(NODE);
    private final String fromPrimary = " --from-cluster " + primary.endpoints();
    private final String fromStandby = " --from-cluster " + standby.endpoints();

    @AfterAll
    void stop() {
        primary.close();
        standby.close();
    }

    private static DeletedLives livesIn(EmbeddedCluster cluster, String name) {
        return cluster.manager("n1").state().access().deleted(name);
    }

    /** Returns the time of the first customer's last certificate. */
    private static long giveToNextCustomer(EmbeddedCluster cluster, String name) {
        command(cluster, 0, "keyspace delete --yes " + name);
        command(cluster, 0, "keyspace create " + name);
        return livesIn(cluster, name).lastMillis();
    }

    private static String admittedIn(EmbeddedCluster cluster, String name, long handoverMillis) {
        DeletedLives lives = livesIn(cluster, name);
        return ((lives.accepts(handoverMillis) ? "first " : "") + (lives.accepts(handoverMillis + 1) ? "next" : ""))
                .strip();
    }

    /** Does what {@code etcdctl auth enable} and {@code auth disable} do in the primary. */
    private void setProtected(String name, boolean isProtected) {
        new Users(primary.client(), PortClient.WAIT)
                .change(AccessChange.newBuilder().setName(name).setSetProtected(isProtected));
    }

    @Test
    void aStoppedMirrorStaysWithItsCustomer() {
        String mirror = "keyspace mirror stopped --once" + fromPrimary;
        command(primary, 0, "keyspace create stopped");
        command(standby, 0, mirror);
        long handover = giveToNextCustomer(primary, "stopped");

        command(standby, ErrorCode.SAFETY_REFUSED.exitCode().value(), mirror);
        assertThat(admittedIn(standby, "stopped", handover)).isEqualTo("first");

        String accept = mirror + " --accept-source";
        assertThat(command(standby, ErrorCode.SAFETY_REFUSED.exitCode().value(), accept + " --without-users"))
                .contains("is another tenant");
        assertThat(admittedIn(standby, "stopped", handover)).isEqualTo("first");

        command(standby, 0, accept);
        assertThat(admittedIn(standby, "stopped", handover)).isEqualTo("next");
    }

    @Test
    void theMirrorThatFollowsADrillAdmitsTheCustomerOfItsSource() {
        String mirror = "keyspace mirror tried --once" + fromPrimary;
        command(primary, 0, "keyspace create tried");
        command(standby, 0, mirror);
        command(standby, 0, "keyspace promote tried --force");
        long handover = giveToNextCustomer(primary, "tried");

        command(standby, 0, "keyspace delete --yes tried");
        command(standby, 0, mirror);

        assertThat(admittedIn(standby, "tried", handover)).isEqualTo("next");
    }

    @Test
    void acceptingAnotherCustomerNamesEachRightThatTheClusterLoses() {
        String mirror = "keyspace mirror granted --once" + fromPrimary;
        Keyspaces.of(primary.client())
                .create("granted", KeyspaceSettings.defaults().withRootPassword("secret"))
                .join();
        command(standby, 0, mirror);
        command(standby, 0, "user add support --no-password --role granted/root");
        giveToNextCustomer(primary, "granted");

        assertThat(command(standby, 0, mirror + " --accept-source"))
                .contains("were revoked: user support, role granted/root.");
    }

    @Test
    void aStandbyWithAuthenticationRecordsTheLaterProtectionOfATenant() {
        String mirror = "keyspace mirror late --once" + fromPrimary;
        Keyspaces.of(primary.client())
                .create("late", KeyspaceSettings.defaults().withRootPassword("secret"))
                .join();
        setProtected("late", false);
        try (EmbeddedCluster guarded = EmbeddedCluster.start(NODE)) {
            guarded.enableAuthentication();
            command(guarded, 0, mirror);
            setProtected("late", true);

            command(guarded, 0, mirror);

            assertThat(KeyspaceRules.isProtected(Shards.of(guarded.client()).users(PortClient.WAIT), "late"))
                    .isTrue();
        }
    }

    @Test
    void anAdminCanAcceptLaterCertificatesForAPromotedCopy() {
        String mirror = "keyspace mirror saved --once" + fromPrimary;
        command(primary, 0, "keyspace create saved");
        command(standby, 0, mirror);
        long handover = giveToNextCustomer(primary, "saved");
        command(standby, ErrorCode.SAFETY_REFUSED.exitCode().value(), mirror);

        command(standby, 0, "keyspace promote saved --force");
        assertThat(admittedIn(standby, "saved", handover)).isEqualTo("first");

        command(standby, 0, "keyspace accept-certificates saved");
        assertThat(admittedIn(standby, "saved", handover)).isEqualTo("first next");
    }

    @Test
    void aClusterThatIsRestoredToAnEarlierPointKeepsTheNextCustomerOut(@TempDir Path archive, @TempDir Path spool) {
        command(primary, 0, "keyspace create archived");
        command(primary, 0, "backup follow --once " + archive);
        long handover = giveToNextCustomer(primary, "archived");
        command(primary, 0, "backup follow --once " + archive);

        Backup first = new PointChoice(Archive.open(archive).list().get(0).time(), "", 0)
                .check(archive, SortedSpool.Disk.of(spool), Progress.NONE);
        first.release();

        DeletedLives lives = new Policy(first.users()).deleted("archived");
        assertThat(lives.accepts(handover)).isTrue();
        assertThat(lives.accepts(handover + 1)).isFalse();
    }

    @Test
    void theArchiveOfAStandbyRestoresNoWriterBesideThePromotedMirror(@TempDir Path archive) {
        command(primary, 0, "keyspace create switched");
        command(standby, 0, "keyspace mirror switched --once" + fromPrimary);
        command(standby, 0, "backup follow --once " + archive);
        command(standby, 0, "keyspace promote switched" + fromPrimary);
        command(standby, 0, "backup follow --once " + archive);
        command(primary, 0, "keyspace delete --yes switched");
        String from = " --from " + archive + " --at "
                + Archive.open(archive).list().get(0).time();

        assertThat(command(primary, 1, "keyspace restore switched" + from))
                .contains("was fenced after this point", "ringkv keyspace set switched --lift-fence");

        assertThat(KeyspaceMirrors.stateOf(RunningMirror.describe(primary, "switched")))
                .isEqualTo("FENCED");
        command(primary, 0, "keyspace mirror switched --once" + fromStandby);
    }

    @Test
    void aBackupOfTheSuccessorOpensInTheOldPrimaryOnlyOnceItsFencedKeyspaceIsDeleted(@TempDir Path archive) {
        String restore = "keyspace restore doubled --from " + archive;
        command(primary, 0, "keyspace create doubled");
        command(standby, 0, "keyspace mirror doubled --once" + fromPrimary);
        command(standby, 0, "keyspace promote doubled" + fromPrimary);
        command(standby, 0, "backup follow --once " + archive);

        assertThat(command(primary, ErrorCode.KEYSPACE_EXISTS.exitCode().value(), restore))
                .contains("is fenced, because another one has taken over");

        command(primary, 0, "keyspace delete --yes doubled");
        command(primary, 0, restore);

        int refused = ErrorCode.SAFETY_REFUSED.exitCode().value();
        assertThat(command(standby, refused, "keyspace promote doubled" + fromPrimary))
                .contains("both take writes, and have diverged");
    }

    @Test
    void aSuccessorThatIsRestoredFromTheOldPrimaryOpensOnceTheFenceIsLifted(@TempDir Path archive) {
        command(primary, 0, "keyspace create heir");
        command(primary, 0, "backup follow --once " + archive);
        command(standby, 0, "keyspace mirror heir --once" + fromPrimary);
        command(standby, 0, "keyspace promote heir" + fromPrimary);
        command(primary, 0, "backup follow --once " + archive);
        String restore = "keyspace restore heir --from " + archive;
        String beforeFence = " --at " + Archive.open(archive).list().get(0).time();

        command(standby, 0, "keyspace delete --yes heir");
        long owner = livesIn(standby, "heir").lastMillis();
        assertThat(command(standby, 1, restore + beforeFence))
                .contains("was the keyspace that this restore replaces, run ringkv keyspace set heir --lift-fence");
        assertThat(command(standby, 0, "keyspace set heir --lift-fence")).contains("OPEN");
        assertThat(livesIn(standby, "heir").accepts(owner)).isTrue();

        command(standby, 0, "keyspace delete --yes heir");
        assertThat(command(standby, 0, restore)).contains("FENCED");
        assertThat(command(standby, 0, "keyspace set heir --lift-fence")).contains("OPEN");
        assertThat(command(primary, 0, "keyspace show heir")).contains("FENCED");
    }

    @Test
    void aMirrorWithoutUsersRefusesTheFormerCustomer() {
        command(primary, 0, "keyspace create bare");
        long handover = giveToNextCustomer(primary, "bare");

        command(standby, 0, "keyspace mirror bare --once --without-users" + fromPrimary);

        assertThat(admittedIn(standby, "bare", handover)).isEqualTo("next");
    }

    @Test
    void aMirrorWithoutUsersFollowsWhichCertificatesItsSourceAccepts() {
        command(primary, 0, "keyspace create plain");
        long handover = giveToNextCustomer(primary, "plain");
        try (RunningMirror mirror = new RunningMirror(standby, "plain --without-users" + fromPrimary)) {
            mirror.await("plain", keyspace -> keyspace.getMirror().getBeat().getEqualWallMillis() > 0);

            command(primary, 0, "keyspace accept-certificates plain");
            mirror.await("plain", keyspace -> livesIn(standby, "plain").accepts(handover));

            command(primary, 0, "keyspace accept-certificates plain --off");
            mirror.await("plain", keyspace -> !livesIn(standby, "plain").accepts(handover));
        }
    }

    @Test
    void thePromotionOfAMirrorWithoutUsersTakesTheLastRefusalOfCertificates() {
        command(primary, 0, "keyspace create last");
        long handover = giveToNextCustomer(primary, "last");
        command(primary, 0, "keyspace accept-certificates last");
        command(standby, 0, "keyspace mirror last --once --without-users" + fromPrimary);
        assertThat(admittedIn(standby, "last", handover)).isEqualTo("first next");
        command(primary, 0, "keyspace accept-certificates last --off");

        command(standby, 0, "keyspace promote last" + fromPrimary);

        assertThat(admittedIn(standby, "last", handover)).isEqualTo("next");
    }

    @Test
    void aFencedKeyspaceStaysWithItsCustomerUntilTheNextOneIsMirroredBack() {
        String mirrorBack = "keyspace mirror moved --once" + fromStandby;
        command(primary, 0, "keyspace create moved");
        command(standby, 0, "keyspace mirror moved --once" + fromPrimary);
        command(standby, 0, "keyspace promote moved" + fromPrimary);
        long handover = giveToNextCustomer(standby, "moved");

        command(primary, ErrorCode.KEYSPACE_EXISTS.exitCode().value(), mirrorBack);
        assertThat(admittedIn(primary, "moved", handover)).isEqualTo("first");

        command(primary, 0, "keyspace delete --yes moved");
        command(primary, 0, mirrorBack);
        assertThat(admittedIn(primary, "moved", handover)).isEqualTo("next");
    }
}
