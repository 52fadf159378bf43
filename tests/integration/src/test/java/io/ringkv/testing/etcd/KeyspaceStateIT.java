package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static io.ringkv.testing.etcd.RunningMirror.describe;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.DeletionIds;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLineage;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.Lineages;
import io.ringkv.support.archive.Archive;
import io.ringkv.support.archive.PointChoice;
import io.ringkv.support.restore.Restore;
import io.ringkv.testing.cluster.CommandOutput;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A restore brings back each field of a keyspace's stored record. The fields come from the record's descriptor, so a
 * new one fails here until a sample has it and a restore returns it, or {@link #NOT_COMPARED} says why it need not.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KeyspaceStateIT {
    private static final EmbeddedClusterOptions NODE =
            EmbeddedClusterOptions.ofNodes(1).withShards(1);
    private static final String LIMITS =
            "--quota 7MiB --history-size 3MiB --max-txn-ops 200 --max-request-size 2MiB --max-rate 900";
    private static final List<String> SAMPLES = List.of("alarmed", "fenced", "standby", "promoted");

    private static final Set<String> NOT_COMPARED = Stream.of(
                    // They make up the lineage, which the restored keyspace must continue.
                    "id revision recoveries origins former_mirror",
                    // A backup has no history.
                    "compacted floor trimmed next_floor pins history_bytes stored_bytes timelines timeline_leadership",
                    // The shard's own work, and its reports.
                    "cleanup_millis purge_from sweeps sweep_millis trim_from start_leases_from writes_per_minute",
                    // It refers to the access rules of the cluster that holds the keyspace, and not to those in a
                    // backup.
                    "access_version",
                    // The successor may have opened since, so each restored fence is sealed.
                    "unsealed_fences",
                    // It marks a copy, which every restored keyspace is.
                    "lifted_fences",
                    // They belong to the process that followed the source.
                    "mirror.owner mirror.beats mirror.beat_wall_millis mirror.beat.next_millis mirror.beat.problem",
                    // They make up the time up to which the mirror has all writes, which must stay.
                    "mirror.beat.lag_millis mirror.beat.equal_wall_millis",
                    // A promotion or a new copy that was under way begins again.
                    "mirror.tag mirror.attempt mirror.attempt_id mirror.copy mirror.parts",
                    // Only a promotion or the restore itself sets them.
                    "mirror.last_revision mirror.forced mirror.restore_revision")
            .flatMap(names -> Stream.of(names.split(" ")))
            .collect(Collectors.toSet());

    private final EmbeddedCluster cluster = EmbeddedCluster.start(NODE);
    private final Map<String, KeyspaceRecord> saved = new TreeMap<>();
    private Path directory = Path.of("");

    @BeforeAll
    void saveTheSamples(@TempDir Path temporary) {
        directory = temporary;
        command(cluster, 0, "keyspace create alarmed " + LIMITS);
        write(cluster, "alarmed", "grant { lease: 7 ttl_seconds: 9000 }");
        write(cluster, "alarmed", "txn { then { put { key: 'a' value: '1' lease: 7 } } }");
        administer("alarmed", "raise { member: 1 }");
        administer("alarmed", "raise { member: 2 corrupt: true }");

        command(cluster, 0, "keyspace create fenced");
        write(cluster, "fenced", "grant { lease: 8 ttl_seconds: 9000 }");
        write(cluster, "fenced", "txn { then { put { key: 'a' value: '1' lease: 8 } } }");
        command(cluster, 0, "keyspace mirror promoted --once --source fenced --from-cluster " + cluster.endpoints());
        command(cluster, 0, "keyspace promote promoted");
        write(cluster, "promoted", "txn { then { put { key: 'b' value: '2' } } }");

        command(cluster, 0, "keyspace mirror standby " + LIMITS + fromPromoted());
        // Only a mirror of etcd records this by itself.
        administer("standby", "mirror { checked_users { digest: 5 } }");

        command(cluster, 0, "backup create " + directory.resolve("backup"));
        command(cluster, 0, "backup follow --once " + directory.resolve("archive"));
        SAMPLES.forEach(name -> saved.put(name, describe(cluster, name)));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private String fromPromoted() {
        return " --once --without-users --source promoted --from-cluster " + cluster.endpoints();
    }

    private static void write(EmbeddedCluster to, String name, String operation) {
        Shards.of(to.client())
                .keyspace(name, PortClient.WAIT)
                .write(PortClient.parse(operation, KeyspaceWriteOp.class).toBuilder())
                .join();
    }

    private void administer(String name, String operation) {
        Shards.of(cluster.client())
                .keyspace(name, PortClient.WAIT)
                .administer(
                        describe(cluster, name).getId(), PortClient.parse(operation, KeyspaceAdminOp.class).toBuilder())
                .join();
    }

    /** The paths of all compared fields. A repeated field counts as one. */
    private static List<String> fieldsOf(Descriptor type, String prefix) {
        List<String> paths = new ArrayList<>();
        for (FieldDescriptor field : type.getFields()) {
            String path = prefix + field.getName();
            if (NOT_COMPARED.contains(path)) {
                continue;
            }
            boolean isNested = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE && !field.isRepeated();
            paths.addAll(isNested ? fieldsOf(field.getMessageType(), path + ".") : List.of(path));
        }
        return paths;
    }

    /** The compared fields that are set, by their paths. */
    private static Map<String, Object> valuesOf(Message message, String prefix) {
        Map<String, Object> values = new TreeMap<>();
        message.getAllFields().forEach((field, value) -> {
            String path = prefix + field.getName();
            if (!NOT_COMPARED.contains(path)) {
                values.putAll(value instanceof Message nested ? valuesOf(nested, path + ".") : Map.of(path, value));
            }
        });
        return values;
    }

    private void assertRestored(EmbeddedCluster in, String name) {
        KeyspaceRecord before = Objects.requireNonNull(saved.get(name));
        KeyspaceRecord after = describe(in, name);
        KeyspaceLineage lineage = Lineages.ofState(before);

        assertThat(valuesOf(after, "")).as(name).isEqualTo(valuesOf(before, ""));
        assertThat(Lineages.shared(lineage, before.getRevision(), Lineages.ofState(after), after.getRevision()))
                .as(name)
                .hasValue(before.getRevision());
        assertThat(KeyspaceMirrors.isSealed(after)).isEqualTo(KeyspaceMirrors.isFenced(before));
        if (before.hasMirror()) {
            assertThat(after.getRevision()).isEqualTo(before.getRevision());
            assertThat(after.getMirror().getBeat().getEqualWallMillis())
                    .isEqualTo(KeyspaceMirrors.equalWallMillis(before.getMirror()));
        }
    }

    @Test
    void theSamplesHaveEveryField() {
        assertThat(saved.values().stream().flatMap(sample -> valuesOf(sample, "").keySet().stream()))
                .containsAll(fieldsOf(KeyspaceRecord.getDescriptor(), ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"backup", "archive"})
    void aKeyspaceReturnsWithEveryField(String from) {
        for (String name : List.of("alarmed", "fenced", "standby")) {
            command(cluster, 0, "keyspace delete --yes " + name);

            String told = command(cluster, 0, "keyspace restore " + name + " --from " + directory.resolve(from));

            assertRestored(cluster, name);
            assertThat(told.contains("Restored as mirrors")).as(told).isEqualTo(name.equals("standby"));
        }
        write(cluster, "promoted", "txn { then { put { key: 'later' } } }");
        assertThat(command(cluster, 0, "keyspace mirror standby" + fromPromoted()))
                .contains("continues after revision");
        assertThat(describe(cluster, "standby").getRevision())
                .isEqualTo(describe(cluster, "promoted").getRevision());
    }

    @Test
    void aClusterReturnsWithEveryFieldAlsoIfItsRestoreIsRunAgain() {
        Backup backup = Backup.check(directory.resolve("backup"), Progress.NONE);
        try (EmbeddedCluster restored = EmbeddedCluster.startForRestore(
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1),
                backup.manifest().id(),
                backup.manifest().restoreRevision())) {
            Restore restore = new Restore(backup, Shards.of(restored.client()), PortClient.WAIT, Progress.NONE);
            // As if the first run were killed before it has opened the shards.
            restore.loadAndVerify();
            restore.run();

            SAMPLES.forEach(name -> assertRestored(restored, name));

            // The lost mirror may have been promoted by force too, so its successor starts where any restore does.
            command(restored, 0, "keyspace promote standby --force");
            assertThat(describe(restored, "standby").getRevision()).isGreaterThan(1L << 40);
            write(restored, "standby", "txn { then { put { key: 'c' } } }");
        }
    }

    @Test
    void theRestoreOfAClusterFailsIfItsBackupCannotTellWhetherAKeyspaceWasFenced() throws IOException {
        Path old = directory.resolve("old");
        command(cluster, 0, "backup create " + old);
        rewriteAsRelease06(old.resolve("manifest"));
        Backup backup = Backup.check(old, Progress.NONE);
        try (EmbeddedCluster restored = EmbeddedCluster.startForRestore(
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1),
                backup.manifest().id(),
                backup.manifest().restoreRevision())) {
            String managers = "--managers=" + restored.manager("m1").self().clientAddress();
            for (String run : List.of("the restore", "a repetition")) {
                assertThat(CommandOutput.of("cluster", "bootstrap", "--servers", 1, "--restore", old, managers)
                                .exitsWith(1)
                                .err())
                        .as(run)
                        .contains("unknown whether a keyspace was fenced");
            }
            assertThat(describe(restored, "fenced").getKeys()).isOne();
        }
    }

    @Test
    void theRestoreOfAClusterFailsIfItAddsALaterFence(@TempDir Path spool) {
        Path archive = directory.resolve("switched");
        command(cluster, 0, "keyspace create switched");
        command(cluster, 0, "backup follow --once " + archive);
        command(cluster, 0, "keyspace mirror next --once --source switched --from-cluster " + cluster.endpoints());
        command(cluster, 0, "keyspace promote next");
        command(cluster, 0, "backup follow --once " + archive);
        Instant before = Archive.open(archive).list().get(0).time();
        Backup backup = new PointChoice(before, "", 0).check(archive, SortedSpool.Disk.of(spool), Progress.NONE);
        backup.release();
        try (EmbeddedCluster restored = EmbeddedCluster.startForRestore(
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1),
                backup.manifest().id(),
                backup.manifest().restoreRevision())) {
            List<Object> words = new ArrayList<>(List.of("cluster", "bootstrap", "--servers=1", "--at=" + before));
            words.add("--restore=" + archive);
            words.add("--managers=" + restored.manager("m1").self().clientAddress());
            for (String run : List.of("the restore", "a repetition")) {
                assertThat(CommandOutput.of(words.toArray()).exitsWith(1).err())
                        .as(run)
                        .contains("take no writes: switched.");
            }
            assertThat(KeyspaceMirrors.stateOf(describe(restored, "switched"))).isEqualTo("FENCED");

            words.add("--allow-later-fences");
            CommandOutput.of(words.toArray()).exitsWith(0);
        }
    }

    private static void rewriteAsRelease06(Path manifest) throws IOException {
        String body = Files.readString(manifest)
                .replace("ringkv-backup 5", "ringkv-backup 4")
                .replaceAll("(?m)^(record|checksum) .*\n", "");
        Files.writeString(
                manifest, body + "checksum " + Hashing.sha256().hashString(body, StandardCharsets.UTF_8) + "\n");
    }

    @Test
    void aMirrorThatIsRestoredInPlaceOfItsSourceTakesWrites() {
        command(cluster, 0, "keyspace create lost");
        command(cluster, 0, "keyspace mirror spare --once --source lost --from-cluster " + cluster.endpoints());
        command(cluster, 0, "backup create " + directory.resolve("spare"));
        command(cluster, 0, "keyspace delete lost --yes");

        command(cluster, 0, "keyspace restore lost --source spare --from " + directory.resolve("spare"));

        assertThat(KeyspaceMirrors.stateOf(describe(cluster, "lost"))).isEqualTo("OPEN");
    }

    @Test
    void aPointFromBeforeAFenceGetsThatFenceUnderItsOwnNameOnly() {
        Path archive = directory.resolve("moved");
        command(cluster, 0, "keyspace create moved");
        String before =
                command(cluster, 0, "backup follow --once " + archive).replaceFirst("(?s).*Point 1 at (\\S+).*", "$1");
        command(cluster, 0, "keyspace mirror successor --once --source moved --from-cluster " + cluster.endpoints());
        command(cluster, 0, "keyspace promote successor");
        command(cluster, 0, "backup follow --once " + archive);
        command(cluster, 0, "keyspace delete moved --yes");
        command(cluster, 0, "backup follow --once " + archive);
        String from = " --source moved --from " + archive + " --at " + before;

        assertThat(command(cluster, 1, "keyspace restore moved" + from)).contains("was fenced after this point");
        command(cluster, 0, "keyspace restore earlier" + from);

        assertThat(KeyspaceMirrors.stateOf(describe(cluster, "moved"))).isEqualTo("FENCED");
        assertThat(KeyspaceMirrors.stateOf(describe(cluster, "earlier"))).isEqualTo("OPEN");
    }

    @Test
    void aMirrorOfAnotherNameGetsTheFenceOfItsPromotionInPlaceOfItsSource() {
        Path archive = directory.resolve("twin");
        command(cluster, 0, "keyspace create main");
        command(cluster, 0, "keyspace mirror twin --once --source main --from-cluster " + cluster.endpoints());
        String before =
                command(cluster, 0, "backup follow --once " + archive).replaceFirst("(?s).*Point 1 at (\\S+).*", "$1");
        command(cluster, 0, "keyspace promote twin");
        command(cluster, 0, "backup follow --once " + archive);
        command(cluster, 0, "keyspace delete main --yes");

        assertThat(command(cluster, 1, "keyspace restore main --source twin --from " + archive + " --at " + before))
                .contains("ringkv keyspace set main --lift-fence");
        assertThat(KeyspaceMirrors.stateOf(describe(cluster, "main"))).isEqualTo("FENCED");

        command(cluster, 0, "keyspace set main --lift-fence");
        write(cluster, "main", "txn { then { put { key: 'c' } } }");
    }

    @Test
    void aRestoreSaysThatADamagedLaterPointMayHaveAFence() throws IOException {
        Path archive = directory.resolve("torn");
        command(cluster, 0, "keyspace create torn");
        String before =
                command(cluster, 0, "backup follow --once " + archive).replaceFirst("(?s).*Point 1 at (\\S+).*", "$1");
        command(cluster, 0, "backup follow --once " + archive);
        Files.writeString(archive.resolve("points/000000002.point"), "damaged");
        command(cluster, 0, "keyspace delete torn --yes");

        assertThat(command(cluster, 1, "keyspace restore torn --from " + archive + " --at " + before))
                .contains("unknown whether a keyspace was fenced");
    }

    @Test
    void aFenceCountsAlsoAfterARestoreAndOnTheWayBack() {
        Path archive = directory.resolve("again");
        String here = " --from-cluster " + cluster.endpoints();
        command(cluster, 0, "keyspace create again");
        String before =
                command(cluster, 0, "backup follow --once " + archive).replaceFirst("(?s).*Point 1 at (\\S+).*", "$1");
        String restore = "keyspace restore again --from " + archive + " --at " + before;
        command(cluster, 0, "keyspace delete again --yes");
        command(cluster, 0, restore);
        command(cluster, 0, "keyspace mirror heir --once --source again" + here);
        command(cluster, 0, "keyspace promote heir");
        command(cluster, 0, "keyspace mirror again --once --source heir" + here);
        command(cluster, 0, "backup follow --once " + archive);
        command(cluster, 0, "keyspace delete again --yes");

        assertThat(command(cluster, 1, restore)).contains("was fenced after this point");
        assertThat(KeyspaceMirrors.stateOf(describe(cluster, "again"))).isEqualTo("FENCED");
    }

    @Test
    void aRestoreUnderAnotherNameTakesWritesAndSaysSo() {
        Map.of("fenced", "was fenced", "standby", "was a mirror of keyspace promoted")
                .forEach((name, state) -> {
                    String words = "keyspace restore old-" + name + " --source " + name + " --from ";

                    assertThat(command(cluster, 1, words + directory.resolve("backup")))
                            .contains("Keyspace " + name + " " + state);

                    write(cluster, "old-" + name, "txn { then { put { key: 'c' } } }");
                });
    }

    @Test
    void aDeletionBeforeAFenceIsNotOfferedButItsRefusalNamesTheRevision() {
        command(cluster, 0, "keyspace create undone");
        write(cluster, "undone", "txn { then { put { key: 'u/1' } } then { put { key: 'u/2' } } }");
        write(cluster, "undone", "txn { then { delete { start: 'u/' end: 'u0' } } } deletion { id: 7 }");
        assertThat(command(cluster, 0, "undelete")).contains("until compacted");
        command(cluster, 0, "keyspace mirror redone --once --source undone --from-cluster " + cluster.endpoints());
        command(cluster, 0, "keyspace promote redone");

        assertThat(command(cluster, 0, "undelete")).contains("no: fenced").doesNotContain("until compacted");
        int refused = ErrorCode.KEYSPACE_CORRUPT.exitCode().value();
        assertThat(command(cluster, refused, "undelete " + DeletionIds.format(7)))
                .contains("etcdctl get 'u/' 'u0' --rev 2,");
    }
}
