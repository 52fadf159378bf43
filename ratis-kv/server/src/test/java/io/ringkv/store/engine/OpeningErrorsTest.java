package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.server.raft.LostReplicaException;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.shard.ShardFixture;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.salvage.RepairPeers;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.repair.StoreCopy;
import io.ringkv.store.storage.table.FailingFileSystem;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Invariant: whichever file operation fails while a replica is opened, repaired or closed, the next attempt finds all
 * its records.
 */
class OpeningErrorsTest {
    private static final long SEED = Long.getLong("ringkv.seed", 1);
    private static final StoreProvider STORES = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));
    private static final List<String> ERRORS =
            List.of("Too many open files", "No space left on device", "Input/output error", "Permission denied");

    /** The only intact copy of some records. The log is purged. */
    enum Intact {
        STORE,
        LINKED_SNAPSHOT,
        SPARE_SNAPSHOT,
        PEER,
        /** The replica has no readable manifest. */
        PEER_MANIFEST
    }

    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource
    void anErrorAtAnyFileOperationCostsNoCopy(Intact intact) throws Exception {
        Path original = directory.resolve("original");
        EngineFixture fixture = new EngineFixture(original, STORES, EngineFixture.LARGE_BUDGET, SEED, 60);
        fixture.applyUpTo(620);
        SnapshotFile written =
                intact == Intact.LINKED_SNAPSHOT || intact == Intact.PEER ? fixture.snapshot() : fixture.spare();
        fixture.close();
        Path snapshot = SnapshotDirectory.of(original.resolve(ShardFixture.LINEAGE.toString()))
                .publish(
                        written.path(),
                        new LogPosition(
                                written.position().term(), written.position().index()))
                .file();
        Files.createDirectory(original.resolve(ShardFixture.LINEAGE + "/current"));
        Path peer = Files.createDirectory(directory.resolve("peer"));
        for (String file : List.of("manifest", "store-1")) {
            Files.copy(fixture.store.resolve(file), peer.resolve(file));
        }
        switch (intact) {
            case STORE -> overwrite(SnapshotParts.list(snapshot).get(0), (1 << 20) + 5_000);
            case LINKED_SNAPSHOT, SPARE_SNAPSHOT -> Files.delete(fixture.store.resolve("store-1"));
            case PEER_MANIFEST -> {
                overwrite(snapshot, 100);
                overwrite(TableFiles.manifestIn(fixture.store), 100);
            }
            case PEER -> {
                overwrite(fixture.store.resolve("store-1"), (1 << 20) + 5_000);
                Files.move(fixture.store, TableFiles.damagedOf(fixture.store));
            }
        }
        try (StoreCopy copy = StoreCopy.open(StoredTables.read(TableFiles.manifestIn(peer)), STORES)) {
            RepairPeers peers = () -> new RepairPeers.Offer(
                    intact == Intact.PEER || intact == Intact.PEER_MANIFEST ? List.of(copy) : List.of(),
                    false,
                    () -> {});
            int failing = 0;
            while (survivesErrorAt(failing, original, peers, fixture.model)) {
                failing++;
            }
            assertThat(failing).as("operations that were made to fail").isGreaterThan(15);
        }
    }

    private static void overwrite(Path file, long at) throws IOException {
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.seek(at);
            access.writeLong(-1);
        }
    }

    /** Returns false if there are fewer operations. */
    private boolean survivesErrorAt(int failing, Path original, RepairPeers peers, ShardFixture model)
            throws IOException {
        Path data = directory.resolve("attempt");
        DurableFiles.deleteTree(data);
        try (Stream<Path> all = Files.walk(original)) {
            for (Path file : all.toList()) {
                Path copy = data.resolve(original.relativize(file));
                var unused = Files.isDirectory(file) ? Files.createDirectory(copy) : Files.createLink(copy, file);
            }
        }
        FailingFileSystem files = new FailingFileSystem();
        files.operationsLeft = failing;
        files.error = ERRORS.get(Math.floorMod(SEED + failing, ERRORS.size()));
        try {
            try {
                open(files.wrap(data), files.wrap(STORES), peers).close();
            } catch (IOException | UncheckedIOException e) {
                assertThat(files.operationsLeft).as("%s", e).isNegative();
            }
            try (ShardEngine engine = open(data, STORES, peers)) {
                EngineFixture.assertEquals(engine, model);
            }
        } catch (LostReplicaException | RuntimeException | AssertionError e) {
            throw new AssertionError("seed " + SEED + ", " + files.error + " at operation " + failing + ": " + e, e);
        }
        return files.operationsLeft < 0;
    }

    private static ShardEngine open(Path data, StoreProvider stores, RepairPeers peers)
            throws IOException, LostReplicaException {
        ReplicaEngines engines = new ReplicaEngines(new EngineServices(
                stores,
                task -> {},
                new DiskReserve(),
                new WriteBufferBudget(EngineFixture.LARGE_BUDGET),
                EngineSettings.DEFAULTS));
        return OpenedReplica.open(
                        new OpenedReplica.Place(
                                EngineFixture.SHARD, 1, GroupDirectory.of(data, ShardFixture.LINEAGE), data, 619),
                        engines,
                        peers)
                .engine();
    }
}
