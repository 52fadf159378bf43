package io.ringkv.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ShardMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShardMapFileTest {

    @Test
    void ignoresADamagedFile(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("shardmap");
        ShardMapFile stored = new ShardMapFile(file);
        ManagerRecord manager = new ManagerRecord(new ManagerId(1), "m1", "h:1", "h:2", "h:3");
        stored.write(new ShardMap(
                new ClusterId(new UUID(1, 1)), 9, 3, List.of(), List.of(), List.of(manager), FeatureLevel.LOWEST));
        byte[] bytes = Files.readAllBytes(file);
        assertThat(stored.read()).isPresent();

        for (int i = 0; i < bytes.length; i++) {
            byte[] damaged = bytes.clone();
            damaged[i] ^= 1;
            Files.write(file, damaged);
            assertThat(stored.read()).as("byte %d", i).isEmpty();
        }
        Files.write(file, new byte[3]);
        assertThat(stored.read()).isEmpty();
    }
}
