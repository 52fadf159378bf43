package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.apply.RestoreOperations;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.table.StagedTables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invariant: installing staged tables gives the state that a LOAD of their records gives, also after a crash. An engine
 * without those tables does not pass the entry.
 */
class EngineRestoreTest {
    private static final StoreProvider MAPDB = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));

    /** In three runs, and a third of them with a TTL. */
    private static final List<Entry> RECORDS = IntStream.range(0, 300)
            .mapToObj(at -> entry(at % 100 * 3 + at / 100)
                    .setExpiresAt(at % 3 == 0 ? 5_000 - at : 0)
                    .build())
            .toList();

    @TempDir
    private Path directory;

    private final List<byte[]> log = new ArrayList<>();

    @Test
    void installedTablesEqualLoadedRecordsAfterEveryCrash() throws Exception {
        try (EngineFixture fixture = closedShard(Feature.STAGED_TABLES.level())) {
            apply(
                    fixture,
                    Opcode.KEYSPACE_ADMIN,
                    KeyspaceAdminOp.newBuilder()
                            .setName("buffered")
                            .setId(1)
                            .setCreate(KeyspaceAdminOp.Create.newBuilder().setLoadRevision(5)));
            fixture.keepTakingSnapshots();
            LoadOp install = install(stage(fixture, RECORDS));
            Path before = crash(fixture, "before");
            assertThat(applyToEngine(fixture, fixture.model.control(Opcode.LOAD, install)))
                    .containsExactly(ErrorCode.OK);
            fixture.model
                    .control(
                            Opcode.LOAD,
                            LoadOp.newBuilder().addAllEntries(RECORDS).build())
                    .apply();
            assertEqualsModel(fixture.engine, fixture);
            Path after = crash(fixture, "after");

            assertThat(applyToEngine(fixture, fixture.model.control(Opcode.LOAD, install)))
                    .containsExactly(ErrorCode.KEY_EXISTS);
            apply(fixture, Opcode.LOAD, LoadOp.newBuilder().addEntries(entry(0).setVersion(2)));
            apply(fixture, Opcode.END_RESTORE, EndRestoreOp.newBuilder());
            assertEqualsModel(fixture.engine, fixture);
            assertRecovers(fixture, before);
            assertRecovers(fixture, after);

            DurableFiles.deleteTree(StagedTables.beside(fixture.store));
            fixture.engine.load(fixture.snapshot());
            assertEqualsModel(fixture.engine, fixture);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"other records", "manifest", "store-1"})
    void anEngineWithoutTheTablesStopsBeforeTheEntry(String lost) throws Exception {
        EngineFixture fixture = closedShard(Feature.STAGED_TABLES.level());
        try (fixture) {
            StagedRecords staged = stage(fixture, RECORDS);
            boolean wasFile = Files.deleteIfExists(MoreFiles.listFiles(StagedTables.beside(fixture.store))
                    .get(0)
                    .resolve(lost));
            LoadOp install =
                    install(wasFile ? staged : staged.toBuilder().setKeys(1).build());

            assertThatThrownBy(() -> applyToEngine(fixture, fixture.model.control(Opcode.LOAD, install)))
                    .hasCauseInstanceOf(StagedTables.MissingException.class);
            assertThat(fixture.engine.applied().index()).isZero();
        }
        try (ShardEngine reopened = fixture.open(position -> true)) {
            assertThat(reopened.applied().index()).isLessThan(1);
        }
    }

    @Test
    void anEntryWithAnotherOperationInstallsNothing() throws Exception {
        try (EngineFixture fixture = closedShard(Feature.STAGED_TABLES.level())) {
            LoadOp install = install(stage(fixture, RECORDS));
            fixture.model.control(Opcode.LOAD, install).control(Opcode.LOAD, LoadOp.getDefaultInstance());

            assertThat(applyToEngine(fixture, fixture.model)).containsExactly(ErrorCode.OVERLOADED, ErrorCode.OK);
            assertEqualsModel(fixture.engine, fixture);
        }
    }

    @Test
    void anEarlierLevelIgnoresTheField() throws Exception {
        try (EngineFixture fixture = closedShard(Feature.STAGED_TABLES.level() - 1)) {
            apply(
                    fixture,
                    Opcode.LOAD,
                    install(stage(fixture, RECORDS)).toBuilder().addEntries(entry(1)));

            assertThat(fixture.engine.stats().keys()).isOne();
            assertEqualsModel(fixture.engine, fixture);
        }
    }

    @Test
    void aKeyIsNotStagedTwiceAndLeavesNoFile() throws Exception {
        try (EngineFixture fixture = closedShard(Feature.STAGED_TABLES.level())) {
            assertThatThrownBy(() -> stage(fixture, List.of(RECORDS.get(0), RECORDS.get(1), RECORDS.get(0))))
                    .hasMessageContaining("a key twice");
            assertThat(MoreFiles.listFiles(directory)).containsExactly(fixture.store);
        }
    }

    private StagedRecords stage(EngineFixture fixture, List<Entry> records) throws IOException {
        try (StagedTables tables = new StagedTables(
                directory.resolve("unfinished"),
                MAPDB,
                16 << 10,
                Objects.requireNonNull(fixture.model.state().meta()))) {
            for (int at = 0; at < records.size(); at++) {
                tables.add(InternalKey.data(records.get(at).getKey()), RestoreOperations.recordOf(records.get(at)));
                tables.flushAbove(at % 70 == 0 ? 0 : Long.MAX_VALUE);
            }
            return tables.finish(fixture.store);
        }
    }

    private static LoadOp install(StagedRecords staged) {
        return LoadOp.newBuilder().setInstall(staged).build();
    }

    private Path crash(EngineFixture fixture, String name) throws IOException {
        Path crashed = Files.createDirectory(directory.resolve(name));
        for (Path file : MoreFiles.listFiles(fixture.store)) {
            Files.copy(file, crashed.resolve(file.getFileName()));
        }
        return crashed;
    }

    private void assertRecovers(EngineFixture fixture, Path store) throws Exception {
        try (ShardEngine engine =
                fixture.engines.open(EngineFixture.SHARD, EngineFixture.INCARNATION, store, position -> true)) {
            for (int index = 0; index < log.size(); index++) {
                engine.apply(new Position(1, index), log.get(index));
            }
            assertEqualsModel(engine, fixture);
        }
    }

    private static void assertEqualsModel(ShardEngine engine, EngineFixture fixture) {
        ShardState model = fixture.model.state();
        assertThat(engine.stats().digestLow()).isEqualTo(model.digest().low());
        assertThat(engine.stats().dataBytes()).isEqualTo(model.dataBytes());
        assertThat(engine.stats().keys())
                .isEqualTo(model.keys() - model.internalCounts().records());
        assertThat(engine.reader().summary().counts()).isEqualTo(model.internalCounts());
        fixture.model.records().forEach((key, record) -> {
            byte[] found = engine.reader().query(view -> view.record(key));
            assertThat(found).isEqualTo(record);
        });
    }

    private EngineFixture closedShard(int level) throws Exception {
        EngineFixture fixture = new EngineFixture(directory, MAPDB, EngineFixture.LARGE_BUDGET, 1, 1);
        apply(
                fixture,
                Opcode.CREATE_SHARD,
                ShardFixture.createBody(TokenRange.fullCircle()).toBuilder()
                        .setLevel(level)
                        .setRestoreRevision(1L << 40));
        return fixture;
    }

    private void apply(EngineFixture fixture, Opcode type, MessageLite.Builder body) throws EngineFailedException {
        assertThat(applyToEngine(fixture, fixture.model.control(type, body.build())))
                .containsExactly(ErrorCode.OK);
        fixture.model.apply(log.get(log.size() - 1));
    }

    private List<ErrorCode> applyToEngine(EngineFixture fixture, ShardFixture operations) throws EngineFailedException {
        log.add(operations.entry());
        return Objects.requireNonNull(fixture.engine.apply(new Position(1, log.size() - 1), log.get(log.size() - 1)))
                .operations()
                .stream()
                .map(OperationOutcome::code)
                .toList();
    }

    private static Entry.Builder entry(int key) {
        return Entry.newBuilder()
                .setKey(ByteString.copyFromUtf8("key" + (1_000 + key)))
                .setValue(ByteString.copyFromUtf8("value" + key + "v".repeat(200)))
                .setCreateRevision(1)
                .setModRevision(1)
                .setVersion(1);
    }
}
