package io.ringkv.server.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaDirectoryTest {
    @TempDir
    private Path root;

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
