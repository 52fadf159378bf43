package io.ringkv.client.backup;

import static io.ringkv.client.backup.FakeShards.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: an incremental backup stands for exactly the records of a full one that is made at the same time. */
final class IncrementalBackupTest {
    private static final int KEYS = 400;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private final Random random = new Random(1);
    private final List<Entry> entries = new ArrayList<>();
    private long shardTimeMillis = FakeShards.SHARD_TIME_MILLIS;
    private ClusterId clusterId = FakeShards.mapOf(1).cluster();

    private Entry randomEntry(int number) {
        byte[] value = new byte[200];
        random.nextBytes(value);
        return entry("key " + number, "")
                .setValue(ByteString.copyFrom(value))
                .setExpiresAt(number % 2 == 0 ? 0 : shardTimeMillis + 1 + random.nextInt(5_000))
                .build();
    }

    private void fill() {
        for (int number = 0; number < KEYS; number++) {
            entries.add(randomEntry(number));
        }
    }

    private Manifest write(String name, @Nullable String base, int shards) {
        FakeShards cluster = new FakeShards(shards);
        ShardMap map = cluster.actual;
        cluster.published = new ShardMap(clusterId, 1, 1, map.shards(), List.of(), List.of(), map.activeLevel());
        cluster.shardTimeMillis = shardTimeMillis;
        cluster.entries.addAll(entries);
        return BackupWriter.write(
                        cluster,
                        directory.resolve(name),
                        base == null ? null : directory.resolve(base),
                        Duration.ofSeconds(60),
                        Progress.NONE)
                .manifest();
    }

    private List<Entry> read(String name) {
        return BackupFormatTest.records(Backup.check(directory.resolve(name), Progress.NONE));
    }

    @Test
    void aChainFollowsWritesDeletionsSplitsAndPassingTime() {
        fill();
        write("0", null, 1);
        for (int day = 1; day <= 3; day++) {
            shardTimeMillis += 1_000;
            int changed = random.nextInt(KEYS - 10);
            entries.set(
                    changed,
                    entries.get(changed).toBuilder().setModRevision(9 + day).build());
            entries.remove(random.nextInt(entries.size()));
            entries.add(randomEntry(KEYS + day));

            Manifest incremental = write("" + day, "" + (day - 1), 1 << day);
            Manifest full = write("full " + day, null, 1 << day);

            assertThat(read("" + day)).isEqualTo(read("full " + day)).hasSize(KEYS);
            assertThat(incremental.dataBytes()).isEqualTo(full.dataBytes());
            assertThat(incremental.fileBytes()).isLessThan(full.fileBytes() / 50);
        }
    }

    @Test
    void buildsOnABackupOfAnEarlierFormat() {
        Backup old = Backup.check(BackupFormatTest.FORMAT_1, Progress.NONE);
        assertThat(old.manifest().format()).isOne();
        clusterId = old.manifest().cluster();
        entries.addAll(BackupFormatTest.records(old));
        entries.removeFirst();
        entries.add(randomEntry(1));

        write("new", BackupFormatTest.FORMAT_1.toAbsolutePath().toString(), 2);
        write("full", null, 2);

        assertThat(read("new")).isEqualTo(read("full"));
    }

    @Test
    void compressesWhatShrinksAndReadsItBack() {
        for (int number = 0; number < KEYS; number++) {
            entries.add(entry("key " + number, ("value " + number).repeat(200)).build());
        }
        Manifest manifest = write("text", null, 1);

        assertThat(manifest.fileBytes()).isLessThan(manifest.dataBytes() / 10);
        assertThat(read("text")).containsExactlyInAnyOrderElementsOf(entries);
    }

    @Test
    void namesTheMissingOrDamagedLinkAndFindsARenamedOne() throws IOException {
        fill();
        String first = write("first", null, 1).id();
        write("second day", "first", 1);
        write("third", "second day", 1);

        Files.move(directory.resolve("first"), directory.resolve("renamed"));
        assertThat(read("third")).hasSize(KEYS);

        Path file = directory.toRealPath().resolve("renamed/shard-1.data");
        byte[] bytes = Files.readAllBytes(file);
        bytes[100] ^= 1;
        Files.write(file, bytes);
        assertThatThrownBy(() -> read("third")).hasMessageStartingWith("BACKUP_DAMAGED: " + file);

        DurableFiles.deleteTree(directory.resolve("renamed"));
        assertThatThrownBy(() -> read("third"))
                .hasMessageStartingWith("BACKUP_INCOMPLETE")
                .hasMessageContainingAll(
                        "second day",
                        first,
                        directory.toRealPath().resolve("first").toString());
        assertThatThrownBy(() -> write("fourth", "third", 1)).hasMessageContaining(first);
        assertThat(directory.resolve("fourth")).doesNotExist();
    }
}
