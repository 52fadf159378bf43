package io.ringkv.server.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.LoadOp;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardFixture;
import io.ringkv.server.storage.StoreProvider;
import io.ringkv.server.storage.mapdb.MapDbOptions;
import io.ringkv.server.storage.mapdb.MapDbStoreProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Invariant: writing the records of a restore straight into tables gives the same state as buffering them, also after a crash. */
class EngineRestoreTest {
    private static final StoreProvider MAPDB = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));

    @TempDir
    private Path directory;

    private final List<byte[]> log = new ArrayList<>();

    @Test
    void sortedLoadsFillNoBuffer() throws Exception {
        try (EngineFixture fixture = closedShard(MAPDB)) {
            for (int key = 0; key < 40; key++) {
                apply(
                        fixture,
                        Opcode.LOAD,
                        LoadOp.newBuilder().setMoreInOrder(true).addEntries(entry(key, "v".repeat(100_000))));
            }
            assertThat(fixture.budget.unflushedBytes()).isZero();

            apply(fixture, Opcode.LOAD, LoadOp.newBuilder());
            fixture.assertEqualsModel();
            assertThat(tablesIn(fixture.store)).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void loadsInAnyOrderSurviveSnapshotsAndCrashes(long seed) throws Exception {
        Random random = new Random(seed);
        try (EngineFixture fixture = closedShard(MAPDB)) {
            int key = 0;
            for (int step = 0; step < 80; step++) {
                LoadOp.Builder load = LoadOp.newBuilder().setMoreInOrder(random.nextInt(5) > 0);
                for (int count = 0; count < 4; count++) {
                    key = random.nextInt(16) == 0 ? random.nextInt(key + 1) : key + 1;
                    load.addEntries(entry(key, "v" + step).setExpiresAt(random.nextInt(8) == 0 ? 1_000 + step : 0));
                }
                apply(fixture, Opcode.LOAD, load);
                if (!load.getMoreInOrder()) {
                    assertEqualsModel(fixture.engine, fixture);
                } else if (random.nextInt(3) == 0) {
                    fixture.snapshot();
                    assertEqualsModel(fixture.engine, fixture);
                } else if (random.nextInt(10) == 0) {
                    Path crashed = Files.createDirectory(directory.resolve("crashed-" + step));
                    for (Path file : MoreFiles.listFiles(fixture.store)) {
                        Files.copy(file, crashed.resolve(file.getFileName()));
                    }
                    assertRecovers(fixture, crashed);
                }
            }
            apply(fixture, Opcode.END_RESTORE, EndRestoreOp.newBuilder());
            assertEqualsModel(fixture.engine, fixture);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK_FULL", "FAIL_FSYNC"})
    void aTableThatCannotBeWrittenStopsTheEngineAndLosesNothing(FaultyStores.Fault fault) throws Exception {
        FaultyStores stores = new FaultyStores();
        EngineFixture fixture = closedShard(stores);
        try (fixture) {
            apply(fixture, Opcode.LOAD, LoadOp.newBuilder().addEntries(entry(0, "flushed")));
            fixture.snapshot();
            apply(fixture, Opcode.LOAD, LoadOp.newBuilder().setMoreInOrder(true).addEntries(entry(1, "appended")));
            stores.fault = fault;
            assertThatThrownBy(() -> {
                        apply(
                                fixture,
                                Opcode.LOAD,
                                LoadOp.newBuilder().setMoreInOrder(true).addEntries(entry(2, "appended")));
                        apply(fixture, Opcode.LOAD, LoadOp.newBuilder());
                    })
                    .isInstanceOf(EngineFailedException.class);
            stores.fault = FaultyStores.Fault.NONE;
        }
        assertRecovers(fixture, fixture.store);
    }

    private void assertRecovers(EngineFixture fixture, Path store) throws Exception {
        try (ShardEngine engine =
                fixture.engines.open(EngineFixture.SHARD, EngineFixture.INCARNATION, store, position -> true)) {
            for (int index = 0; index < log.size(); index++) {
                engine.apply(new Position(1, index), log.get(index));
            }
            engine.apply(
                    new Position(1, log.size()),
                    fixture.model
                            .control(Opcode.LOAD, LoadOp.getDefaultInstance())
                            .entry());
            assertEqualsModel(engine, fixture);
        }
    }

    private static void assertEqualsModel(ShardEngine engine, EngineFixture fixture) {
        assertThat(engine.stats().digestLow())
                .isEqualTo(fixture.model.state().digest().low());
        fixture.model.records().forEach((key, record) -> {
            byte[] found = engine.reader().query(view -> view.record(key));
            assertThat(found).isEqualTo(record);
        });
    }

    private static List<Path> tablesIn(Path store) throws IOException {
        return MoreFiles.listFiles(store).stream()
                .filter(file -> file.getFileName().toString().startsWith("store-"))
                .toList();
    }

    private EngineFixture closedShard(StoreProvider stores) throws Exception {
        EngineFixture fixture = new EngineFixture(directory, stores, EngineFixture.LARGE_BUDGET, 1, 1);
        apply(
                fixture,
                Opcode.CREATE_SHARD,
                ShardFixture.createBody(TokenRange.fullCircle()).toBuilder()
                        .setLevel(4)
                        .setRestoreRevision(1L << 40));
        return fixture;
    }

    private void apply(EngineFixture fixture, Opcode type, MessageLite.Builder body) throws EngineFailedException {
        byte[] entry = fixture.model.control(type, body.build()).entry();
        assertThat(fixture.model.apply(entry).get(0).code()).isEqualTo(ErrorCode.OK);
        log.add(entry);
        fixture.engine.apply(new Position(1, log.size() - 1), entry);
    }

    private static Entry.Builder entry(int key, String value) {
        return Entry.newBuilder()
                .setKey(ByteString.copyFromUtf8("key" + (1_000 + key)))
                .setValue(ByteString.copyFromUtf8(value))
                .setCreateRevision(1)
                .setModRevision(1)
                .setVersion(1);
    }
}
