package io.ringkv.lab.sabotage.hook;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.ReplicaEngines;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An edit that fails leaves a server without snapshots, and the sabotage without effect. */
final class SnapshotEditTest {
    private final ReplicaEngines engines = new ReplicaEngines(new EngineServices(
            new MapDbStoreProvider(MapDbOptions.DEFAULTS),
            ForkJoinPool.commonPool(),
            new DiskReserve(),
            new WriteBufferBudget(1 << 20),
            EngineSettings.DEFAULTS));

    @Test
    void anEngineLoadsTheEditedSnapshotOfThePresentFormat(@TempDir Path directory)
            throws IOException, EngineFailedException {
        try (ShardEngine writer = SnapshotEdit.onWriting(open(directory.resolve("a")), SnapshotEdit.oneBehind());
                ShardEngine reader = open(directory.resolve("b"))) {
            byte[] entry = new ShardFixture()
                    .control(Opcode.CREATE_SHARD, ShardFixture.createBody(TokenRange.fullCircle()))
                    .control(Opcode.SET_LEVEL, ShardFixture.level(FeatureLevel.HIGHEST))
                    .opening(1, 1, ShardFixture.put("key", "value"))
                    .entry();
            writer.apply(new Position(1, 0), entry);

            SnapshotFile first =
                    writer.snapshot(directory.resolve("outbox"), false).join();
            SnapshotFile second =
                    writer.snapshot(directory.resolve("outbox"), false).join();

            assertThat(writer.storeStatus().level()).isEqualTo(FeatureLevel.HIGHEST);
            reader.load(first);
            assertThat(reader.stats().keys()).isZero();
            reader.load(second);
            assertThat(reader.stats().keys()).isOne();
        }
    }

    private ShardEngine open(Path directory) throws IOException {
        return engines.open(ShardFixture.SHARD, 1, directory, position -> false);
    }
}
