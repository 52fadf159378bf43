package io.ringkv.client.backup;

import static io.ringkv.client.backup.FakeShards.entry;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.ringkv.common.SourceTree;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.support.SavedKeyspaces;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class BackupFormatTest {
    static final Path FORMAT_1 = SourceTree.path("client/library/src/test/resources/backup-format-1");
    private static final Progress SILENT = Progress.NONE;

    /** The records of {@link #FORMAT_1}. */
    private static final List<Entry> RECORDS = List.of(
            entry("plain", "value").build(),
            entry("empty", "").build(),
            entry("gr\u00fc\u00df", "\u65e5\u672c")
                    .setCreateRevision(500)
                    .setModRevision(999)
                    .setVersion(300)
                    .build(),
            entry("", "")
                    .setKey(ByteString.fromHex("00ff0d0a"))
                    .setValue(ByteString.fromHex("800a0d00"))
                    .build(),
            entry("expiring", "soon").setExpiresAt(86_400_000).build());

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private final FakeShards cluster = new FakeShards(2);

    @Test
    void readsFormat1() {
        Backup backup = Backup.check(FORMAT_1, SILENT);

        assertThat(records(backup)).containsExactlyInAnyOrderElementsOf(RECORDS);
        assertThat(backup.manifest().id())
                .isEqualTo("57b56b2675c0a81eae50b2270ce6183f80087d616f5777ea68931f18a99bdfaa");
        assertThat(backup.manifest().restoreRevision()).isEqualTo(1001 + (1L << 40));
    }

    /** Its base has "changed", "deleted", "expiring" with a TTL of 9 s, and "text", which is compressed. */
    @Test
    void readsAnIncrementalBackupOfFormat3() {
        Backup backup = Backup.check(FORMAT_1.resolveSibling("backup-format-3/incremental"), SILENT);

        assertThat(records(backup))
                .containsExactly(
                        entry("changed", "new").build(),
                        entry("expiring", "").setExpiresAt(7_000).build(),
                        entry("text", "word ".repeat(100)).build());
    }

    /** It has the key "plain", and the key "member" with a lease. */
    @Test
    void readsTheLeasedKeysOfFormat4() {
        Backup backup = Backup.check(FORMAT_1.resolveSibling("backup-format-4"), SILENT);
        List<Entry> all = new ArrayList<>();
        backup.readWithLeased(backup.manifest().shards(), all::add);

        assertThat(records(backup)).containsExactly(entry("plain", "").build());
        assertThat(all).map(entry -> entry.getKey().toStringUtf8()).containsExactly("member", "plain");
        assertThat(backup.leftOut()).containsExactly("Keys left out because they are attached to a lease: 1");
    }

    /** Its keyspace "shop" was fenced at revision 2. */
    @Test
    void readsTheLineageAndTheFenceOfFormat5() {
        Manifest.Keyspace shop = Backup.check(FORMAT_1.resolveSibling("backup-format-5"), SILENT)
                .manifest()
                .keyspaces()
                .get(0);

        assertThat(SavedKeyspaces.restoring(shop.saved(), shop.revision(), 1L << 40, 1, 0)
                        .getOriginsList())
                .singleElement()
                .matches(origin -> origin.getId() != 0 && origin.getRevision() == 2);
        assertThat(shop.saved().getAlarmsList()).hasSize(1);
    }

    @Test
    void storesRemainingTtlsAndLeavesOutLeasedKeys() {
        Entry largest = entry("k".repeat(Limits.MAX_KEY_BYTES), "v".repeat(Limits.MAX_VALUE_BYTES))
                .build();
        cluster.entries.addAll(List.of(
                largest,
                entry("later", "")
                        .setExpiresAt(FakeShards.SHARD_TIME_MILLIS + 7)
                        .build(),
                entry("overdue", "").setExpiresAt(FakeShards.SHARD_TIME_MILLIS).build(),
                entry("lock", "").setLease(ByteString.copyFrom(new byte[16])).build()));

        BackupWriter.Result result = write(directory);

        assertThat(result.leasedKeys()).isEqualTo(1);
        assertThat(records(Backup.check(directory, SILENT)))
                .containsExactlyInAnyOrder(
                        largest,
                        entry("later", "").setExpiresAt(7).build(),
                        entry("overdue", "").setExpiresAt(1).build());
    }

    @Test
    void storesTheUsersThatWereInForceAtTheCut() {
        AccessRules changed = Backup.check(FORMAT_1, SILENT).users();
        cluster.before = (shard, type) -> {
            cluster.installUsers(changed, Duration.ZERO);
            return FakeShards.now();
        };

        write(directory);

        assertThat(changed.getUsers(0).getRolesList()).containsExactly("reader");
        assertThat(Backup.check(directory, SILENT).users()).isEqualTo(changed);
    }

    @Test
    void onlyTheOwnerCanReadABackup() throws IOException {
        Path backup = directory.resolve("new/backup");

        write(backup);

        assertThat(Files.getPosixFilePermissions(backup)).isEqualTo(PosixFilePermissions.fromString("rwx------"));
        assertThat(files(backup))
                .hasSizeGreaterThanOrEqualTo(3)
                .allSatisfy(file -> assertThat(Files.getPosixFilePermissions(file))
                        .isEqualTo(PosixFilePermissions.fromString("rw-------")));
    }

    @Test
    void neverWritesOverABackup() {
        String id = write(directory).manifest().id();

        assertThatThrownBy(() -> write(directory)).hasMessageContaining(directory + " is not empty");
        assertThat(Backup.check(directory, SILENT).manifest().id()).isEqualTo(id);
    }

    @Test
    void aFailedBackupLeavesNoFilesAndNoPins() {
        cluster.before = (shard, type) -> shard == 2 && type == OperationType.OPERATION_TYPE_SCAN_AT
                ? CompletableFuture.failedFuture(
                        RingKvException.builder(ErrorCode.HISTORY_GONE).build())
                : FakeShards.now();

        assertThatThrownBy(() -> write(directory)).hasMessageStartingWith("HISTORY_GONE");
        assertThat(directory).isEmptyDirectory();
        assertThat(cluster.shards).allSatisfy(shard -> assertThat(shard.pins).isEmpty());
    }

    @Test
    void namesTheFileThatIsMissingTruncatedOrChanged() throws IOException {
        copyFixture();
        for (Path file : files(directory)) {
            byte[] intact = Files.readAllBytes(file);
            Files.delete(file);
            assertRefused("BACKUP_INCOMPLETE: " + file);
            // The manifest's last line end carries nothing.
            int length = file.endsWith(Manifest.FILE) ? intact.length - 1 : intact.length;
            for (int i = 0; i < length; i++) {
                Files.write(file, Arrays.copyOf(intact, i));
                assertRefused("BACKUP_DAMAGED: " + file);
                byte[] changed = intact.clone();
                changed[i] ^= 0x40;
                Files.write(file, changed);
                assertRefused("BACKUP_DAMAGED: " + file);
            }
            Files.write(file, intact);
        }
    }

    @Test
    void refusesAnIntactFileOfAnotherBackup() throws IOException {
        FakeShards other = new FakeShards(2);
        cluster.entries.add(entry("key", "one").build());
        other.entries.add(entry("key", "two").build());
        write(directory);
        BackupWriter.write(other, directory.resolve("other"), null, Duration.ofSeconds(60), SILENT);
        for (String name : List.of("shard-1.data", "shard-2.data")) {
            Files.write(directory.resolve(name), Files.readAllBytes(directory.resolve("other/" + name)));
        }

        assertThatThrownBy(() -> Backup.check(directory, SILENT))
                .hasMessageStartingWith("BACKUP_DAMAGED")
                .hasMessageContaining("digest");
    }

    @ParameterizedTest
    @CsvSource({
        "ringkv-backup 1, ringkv-backup 6, BACKUP_UNSUPPORTED",
        "level 2, level 99, BACKUP_UNSUPPORTED",
        "records 5, records 6, BACKUP_DAMAGED",
        "shard 1, shard ../1, BACKUP_DAMAGED",
        "created 2, created x, BACKUP_DAMAGED"
    })
    void refusesAManifestWithARightChecksumThatItCannotUse(String from, String to, String code) throws IOException {
        copyFixture();
        Path manifest = directory.resolve(Manifest.FILE);
        String body =
                Files.readString(manifest).replaceFirst("checksum .*\n", "").replace(from, to);
        Files.writeString(manifest, body + "checksum " + Hashing.sha256().hashString(body, UTF_8) + "\n");

        assertRefused(code + ": " + manifest);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\r\n", "\r", " \n\n"})
    void readsAManifestThatWasCopiedAsText(String lineEnd) throws IOException {
        copyFixture();
        Path manifest = directory.resolve(Manifest.FILE);
        Files.writeString(manifest, "\uFEFF" + Files.readString(manifest).replace("\n", lineEnd));

        assertThat(Backup.check(directory, SILENT).manifest())
                .isEqualTo(Backup.check(FORMAT_1, SILENT).manifest());
    }

    @Test
    void readsAManifestThatWasSavedAsUtf16() throws IOException {
        copyFixture();
        Path manifest = directory.resolve(Manifest.FILE);
        Files.writeString(manifest, "\uFEFF" + Files.readString(manifest), StandardCharsets.UTF_16LE);

        assertThat(Backup.check(directory, SILENT).manifest())
                .isEqualTo(Backup.check(FORMAT_1, SILENT).manifest());
    }

    private BackupWriter.Result write(Path to) {
        return BackupWriter.write(cluster, to, null, Duration.ofSeconds(60), SILENT);
    }

    private void assertRefused(String messageStart) {
        assertThatThrownBy(() -> Backup.check(directory, SILENT)).hasMessageStartingWith(messageStart);
    }

    private void copyFixture() throws IOException {
        for (Path file : files(FORMAT_1)) {
            Files.copy(file, directory.resolve(file.getFileName()));
        }
    }

    private static List<Path> files(Path of) throws IOException {
        try (Stream<Path> files = Files.list(of)) {
            return files.toList();
        }
    }

    static List<Entry> records(Backup backup) {
        List<Entry> all = new ArrayList<>();
        backup.read(backup.manifest().shards(), all::add);
        return all;
    }
}
