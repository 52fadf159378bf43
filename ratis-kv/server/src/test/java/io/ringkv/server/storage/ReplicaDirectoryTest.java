package io.ringkv.server.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardFixture;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaDirectoryTest {
    private static final int LARGE_BYTES = 9 << 20;

    @TempDir
    private Path root;

    @Test
    void noticesAWriteAnywhereInALargeStoreWithoutReadingAllOfIt() throws IOException {
        ReplicaDirectory directory = ReplicaDirectory.open(root);
        Path store = directory.newStoreFile();
        Files.write(store, new byte[LARGE_BYTES]);
        FileTime closed = FileTime.fromMillis(1_000_000);
        Files.setLastModifiedTime(store, closed);
        directory.writeMarker(
                "boot", new Position(1, 2), store, ShardFixture.created().state(), new byte[0]);
        CleanMarker marker = Objects.requireNonNull(directory.readMarker());
        assertThat(directory.storeIsUnchanged(marker)).isTrue();

        changeByte(store, LARGE_BYTES - 1);
        assertThat(directory.storeIsUnchanged(marker)).isFalse();

        Files.setLastModifiedTime(store, closed);
        assertThat(directory.storeIsUnchanged(marker))
                .as("the end is left to the checksums of records")
                .isTrue();

        changeByte(store, 100);
        Files.setLastModifiedTime(store, closed);
        assertThat(directory.storeIsUnchanged(marker))
                .as("the start, with the allocator's state")
                .isFalse();
    }

    @Test
    void acceptsTheChecksumOfAWholeLargeStoreFromAnEarlierRelease() throws IOException {
        ReplicaDirectory directory = ReplicaDirectory.open(root);
        Path store = Files.write(directory.newStoreFile(), new byte[LARGE_BYTES]);
        CRC32C crc = new CRC32C();
        crc.update(new byte[LARGE_BYTES]);
        CleanMarker marker = new CleanMarker(
                "boot",
                new Position(1, 2),
                "store-1",
                LARGE_BYTES,
                (int) crc.getValue(),
                ShardFixture.created().state(),
                new byte[0]);
        assertThat(directory.storeIsUnchanged(marker)).isTrue();

        changeByte(store, LARGE_BYTES - 1);

        assertThat(directory.storeIsUnchanged(marker)).isFalse();
    }

    private static void changeByte(Path file, long at) throws IOException {
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.seek(at);
            access.write(1);
        }
    }

    /** Guards against: a bad sector in a file that can be rebuilt keeps the replica closed indefinitely. */
    @Test
    void takesAStoreThatCannotBeReadForChanged() throws IOException {
        ReplicaDirectory directory = ReplicaDirectory.open(root);
        Path store = directory.newStoreFile();
        Files.writeString(store, "state");
        directory.writeMarker(
                "boot", new Position(1, 2), store, ShardFixture.created().state(), new byte[0]);
        CleanMarker marker = Objects.requireNonNull(directory.readMarker());
        assertThat(directory.storeIsUnchanged(marker)).isTrue();

        Files.delete(store);
        Files.createDirectory(store); // can be opened, and each attempt to read it is an error

        assertThat(directory.storeIsUnchanged(marker)).isFalse();
    }
}
