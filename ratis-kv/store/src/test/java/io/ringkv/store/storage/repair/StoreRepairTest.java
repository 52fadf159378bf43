package io.ringkv.store.storage.repair;

import static io.ringkv.store.storage.table.ModelledStore.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.snapshot.TableList;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.Layers;
import io.ringkv.store.storage.table.ModelledStore;
import io.ringkv.store.storage.table.RecordPage;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invariant: a repair gives exactly the records before the damage, or is refused. Giving up the holes loses no other
 * key.
 */
class StoreRepairTest {
    private static final StoreProvider STORES = new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));
    private static final int KEYS = 2_000;
    private static final long TABLE_BYTES_MAX = 1 << 20;

    /** MapDB's records start after its first megabyte. */
    private static final int RECORDS_AT = 1 << 20;

    enum Damage {
        BYTE,
        PAGE,
        INDEX,
        MISSING_FILE
    }

    @TempDir
    private Path directory;

    private ModelledStore replica;
    private ModelledStore peer;

    @BeforeEach
    void open() throws IOException {
        replica = new ModelledStore(directory.resolve("replica"), STORES, 3, TABLE_BYTES_MAX);
        peer = new ModelledStore(directory.resolve("peer"), STORES, 4, TABLE_BYTES_MAX);
    }

    /** Both get the same writes, but have them in different tables. */
    private void fill(int level) throws IOException {
        replica.setLevel(level);
        Random random = new Random(1);
        for (int write = 1; write <= 3 * KEYS; write++) {
            byte[] record = new byte[100];
            random.nextBytes(record);
            // The flags, the revisions and the version of a user's record, and enough zeros to compress.
            Arrays.fill(record, 0, level == 5 ? 40 : 4, (byte) 0);
            int number = write <= KEYS ? write : random.nextInt(KEYS);
            boolean deletes = write > KEYS && random.nextInt(4) == 0;
            List.of(replica, peer).forEach(store -> store.set(number, deletes ? null : record));
            if (write % KEYS == 0) {
                replica.flush();
            }
        }
    }

    @AfterEach
    void close() {
        replica.close();
        peer.close();
    }

    private void damage(int table, Damage damage) throws IOException {
        Path file = TableFiles.tableIn(directory.resolve("replica"), table);
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.seek(damage == Damage.INDEX ? 32_900 : RECORDS_AT + 5_000);
            byte[] garbage = new byte[damage == Damage.PAGE ? 4_096 : damage == Damage.INDEX ? 16 : 1];
            new Random(table).nextBytes(garbage);
            access.write(garbage);
        }
        if (damage == Damage.MISSING_FILE) {
            Files.delete(file);
        }
    }

    private StoreRepair newRepair() throws IOException {
        return new StoreRepair(
                StoredTables.read(TableFiles.manifestIn(directory.resolve("replica"))),
                new TableFiles(directory.resolve("repaired"), STORES, ReadCache.OFF, TABLE_BYTES_MAX));
    }

    private RecordPage readPeer(KeyRange range) {
        try (Layers layers = peer.store.acquire()) {
            return RecordPage.read(layers.cursor(range), range);
        }
    }

    private ModelledStore openRepaired() throws IOException {
        ModelledStore repaired = new ModelledStore(directory.resolve("repaired"), STORES, 4, TABLE_BYTES_MAX);
        repaired.reopen();
        return repaired;
    }

    @ParameterizedTest
    @CsvSource({
        "5, BYTE",
        "5, PAGE",
        "5, INDEX",
        "4, BYTE",
        "4, PAGE",
        "4, INDEX",
        "4, MISSING_FILE",
        "3, BYTE",
        "3, MISSING_FILE"
    })
    void fillsHolesInOldAndNewTablesFromAPeerThatHasMovedOn(int level, Damage damage) throws IOException {
        fill(level);
        List.of(1, 3, 5)
                .forEach(table -> assertThat(TableFiles.tableIn(directory.resolve("replica"), table))
                        .exists());
        for (int table : List.of(1, 3, 5)) {
            damage(table, damage);
        }
        if (damage != Damage.MISSING_FILE) {
            peer.set(KEYS - 1, new byte[] {1});
        }

        try (StoreRepair repair = newRepair()) {
            assertThat(repair.tryRepair(List.of(this::readPeer))).isTrue();
            assertThat(repair.holes()).isNotEmpty();
            repair.writeManifest();
        }

        try (ModelledStore repaired = openRepaired()) {
            repaired.model.putAll(replica.model);
            repaired.assertEqualsModel();
        }
    }

    @Test
    void refusesRecordsThatHaveChangedSinceAndThenTakesAnOlderCopy() throws IOException {
        fill(4);
        peer.flush();
        damage(5, Damage.BYTE);
        for (int number = 0; number < KEYS; number++) {
            peer.set(number, new byte[] {1});
        }
        try (StoreRepair repair = newRepair();
                StoreCopy older = openPeer()) {
            assertThat(repair.tryRepair(List.of(this::readPeer))).isFalse();
            assertThat(repair.tryRepair(List.of(this::readPeer, older))).isTrue();
        }
    }

    /** The index and the filter of an open table are cached, and a lookup never reads its head again. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aScrubFindsDamageThatReadsDoNotMeetAndTheRepairRemovesIt(boolean inFilter) throws IOException {
        fill(4);
        replica.assertEqualsModel();
        assertThat(replica.store.scrubBelow(2)).isNotNull();
        if (inFilter) {
            Path file = TableFiles.tableIn(directory.resolve("replica"), 1);
            byte[] bytes = Files.readAllBytes(file);
            int end = bytes.length;
            while (bytes[end - 1] == 0) {
                end--;
            }
            bytes[end - 500] ^= 1;
            Files.write(file, bytes);
        } else {
            damage(1, Damage.INDEX);
        }
        replica.assertEqualsModel();

        assertThatThrownBy(() -> replica.store.scrubBelow(2)).isInstanceOf(StoreException.class);
        try (StoreRepair repair = newRepair()) {
            assertThat(repair.tryRepair(inFilter ? List.of() : List.of(this::readPeer)))
                    .isTrue();
            repair.writeManifest();
        }
        try (ModelledStore repaired = openRepaired()) {
            for (TableList.Name table : repaired.manifest().tables()) {
                assertThat(repaired.store.scrubBelow(table.number() + 1)).isNotNull();
            }
        }
    }

    private StoreCopy openPeer() throws IOException {
        return StoreCopy.open(StoredTables.read(TableFiles.manifestIn(directory.resolve("peer"))), STORES);
    }

    @Test
    void movesToThePositionOfAPeerAndFetchesOnlyWhatDiffers() throws IOException {
        fill(4);
        damage(5, Damage.BYTE);
        for (int number = 0; number < 200; number++) {
            peer.set(number, number % 3 == 0 ? null : new byte[] {1});
        }
        peer.set(KEYS + 5, new byte[] {1});
        peer.flush();
        AtomicInteger fetched = new AtomicInteger();
        try (StoreRepair repair = newRepair();
                StoreCopy copy = openPeer()) {
            RepairSource counted = new RepairSource() {
                @Override
                public RecordPage read(KeyRange range) {
                    RecordPage page = copy.read(range);
                    fetched.addAndGet(page.records().size());
                    return page;
                }

                @Override
                public List<Long> digests(List<byte[]> bounds) {
                    return copy.digests(bounds);
                }
            };
            assertThat(repair.tryRepair(List.of(copy))).isFalse();
            assertThat(repair.tryMoveTo(peer.manifest(), List.of(counted))).isTrue();
            repair.writeManifest();
        }
        assertThat(fetched).hasValueBetween(134, 250);
        try (ModelledStore repaired = openRepaired()) {
            repaired.model.putAll(peer.model);
            repaired.assertEqualsModel();
        }
    }

    @ParameterizedTest
    @CsvSource({"BYTE", "MISSING_FILE"})
    void aForcedRecoveryKeepsAllThatAPeerHasAlthoughSomeKeysHaveChanged(Damage damage) throws IOException {
        fill(4);
        damage(5, damage);
        for (int number = 0; number < KEYS; number += 2) {
            peer.set(number, new byte[4]);
        }

        try (StoreRepair repair = newRepair()) {
            assertThat(repair.tryRepair(List.of(this::readPeer))).isFalse();
            repair.acceptLoss(List.of(this::readPeer));
            repair.writeManifest();
        }

        try (ModelledStore rest = openRepaired()) {
            for (int number = 1; number < KEYS; number += 2) {
                assertArrayEquals(replica.model.get(key(number)), rest.store.get(key(number)));
            }
        }
    }

    @Test
    void givingUpAHoleLosesOnlyItsKeysAndRevivesNoOlderRecord() throws IOException {
        fill(4);
        damage(5, Damage.BYTE);
        KeyRange hole;
        try (StoreRepair repair = newRepair()) {
            repair.acceptLoss(List.of());
            repair.writeManifest();
            repair.writeSnapshot(directory.resolve("snapshot"));
            assertThat(repair.holes()).hasSize(1);
            hole = repair.holes().get(0);
        }

        TableFiles.verify(
                directory.resolve("snapshot"),
                new StoredState(directory.resolve("snapshot"), (key, record) -> {}),
                STORES);
        try (ModelledStore rest = openRepaired()) {
            int lost = 0;
            for (int number = 0; number <= KEYS; number++) {
                byte[] found = rest.store.get(key(number));
                if (found != null || !hole.contains(key(number))) {
                    assertArrayEquals(replica.model.get(key(number)), found);
                } else if (replica.model.containsKey(key(number))) {
                    lost++;
                }
            }
            assertThat(lost).isBetween(1, 25);
        }
    }

    @Test
    void givesUpNothingWhileAPeerAtItsPositionDoesNotAnswer() throws IOException {
        fill(4);
        damage(5, Damage.BYTE);
        try (StoreRepair repair = newRepair()) {
            RepairSource unresponsive = new RepairSource() {
                @Override
                public RecordPage read(KeyRange range) throws IOException {
                    throw new IOException("timed out");
                }

                @Override
                public long index() {
                    return repair.position().index();
                }
            };
            assertThatThrownBy(() -> repair.acceptLoss(List.of(unresponsive)))
                    .hasMessageContaining("stopped answering");
        }
    }

    @Test
    void measuresWhatItsBestAttemptLacks() throws IOException {
        fill(4);
        damage(1, Damage.MISSING_FILE);
        try (StoreRepair repair = newRepair()) {
            assertThat(repair.tryRepair(List.of())).isFalse();
            assertThat(repair.missingBytes()).isBetween(100L, 200L * KEYS);
            assertThat(repair.tryRepair(List.of(this::readPeer))).isTrue();
            assertThat(repair.missingBytes()).isZero();
        }
    }

    @Test
    void aTableCountsAsUnreadableAfterABadSectorButNotAfterAnErrorThatMayPass() throws IOException {
        fill(4);
        TableList.Name name = replica.manifest().tables().get(0);

        assertThat(StoredTables.orUnreadable(name, any -> {
                            throw new IOException("Input/output error");
                        })
                        .store)
                .isInstanceOf(StoredTables.Unreadable.class);
        assertThatThrownBy(() -> StoredTables.orUnreadable(name, any -> {
                    throw new IOException("Too many open files");
                }))
                .hasMessageContaining("Too many open files");
    }
}
