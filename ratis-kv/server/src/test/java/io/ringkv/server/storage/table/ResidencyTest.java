package io.ringkv.server.storage.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Ints;
import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.mapdb.MapDbOptions;
import io.ringkv.server.storage.mapdb.MapDbStoreProvider;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: an event loop reads a table only just after it was seen in the page cache, and gets what a read thread would. */
class ResidencyTest {
    @Test
    void aCheckIsRareAndExpires() {
        AtomicLong now = new AtomicLong(-5);
        AtomicInteger checks = new AtomicInteger();
        Residency residency =
                new Residency(() -> checks.incrementAndGet() == 2, new MergePolicy.Size(1 << 20, 100 << 20), now::get);
        long readsPerCheck = Residency.READS_PER_CHECK_MIN + 100;

        for (int read = 0; read < 2 * readsPerCheck; read++) {
            assertThat(residency.isResident()).isFalse();
            residency.countBlockingRead();
        }
        now.addAndGet(Residency.VALID_NANOS - 1);
        assertThat(residency.isResident()).isTrue();
        now.incrementAndGet();
        assertThat(residency.isResident()).isFalse();
        assertThat(checks).hasValue(2);
    }

    @Test
    void largeRecordsAreLeftToReadThreads() {
        Residency residency =
                new Residency(() -> true, new MergePolicy.Size(1, Residency.MEAN_RECORD_BYTES_MAX + 1), () -> 0);
        for (int read = 0; read < 2 * Residency.READS_PER_CHECK_MIN; read++) {
            residency.countBlockingRead();
        }
        assertThat(residency.isResident()).isFalse();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void residentTablesAnswerWithTheNewestRecordAndLeaveDamageToAReadThread(@TempDir Path directory)
            throws IOException {
        LayeredStore store = new LayeredStore(
                new TableFiles(directory, new MapDbStoreProvider(MapDbOptions.DEFAULTS), ReadCache.OFF),
                bytes -> {},
                Runnable::run);
        for (int every : new int[] {6, 3, 2}) {
            try (Table.Writer table = store.newOldest()) {
                for (int number = 0; number < 3_000; number += every) {
                    table.add(Ints.toByteArray(number), every == 6 ? ChangeSet.tombstone() : new byte[every]);
                }
                store.addOldest(table);
            }
        }
        try (Layers layers = store.acquire()) {
            assertThat(layers.inMemory(Ints.toByteArray(2))).isNull();
            assertThat(onceResident(layers, 2)).hasSize(2);
            assertThat(layers.onHeap(Ints.toByteArray(2))).isNull();
            assertThat(onceResident(layers, 3)).hasSize(3);
            assertThat(onceResident(layers, 6)).matches(ChangeSet::isTombstone);
            assertThat(onceResident(layers, 7)).matches(ChangeSet::isTombstone);

            // So little is missing that the check tries to read it.
            truncateAll(directory, 1 << 20);
            assertThat(layers.tables).noneMatch(table -> table.store.tryMakeResident());
            truncateAll(directory, 0);
            assertThat(layers.inMemory(Ints.toByteArray(2))).isNull();
            assertThatThrownBy(() -> layers.get(Ints.toByteArray(2))).isInstanceOf(StoreException.class);
            assertThat(layers.tables).noneMatch(table -> table.store.tryMakeResident());
        }
        store.close();
    }

    private static byte[] onceResident(Layers layers, int number) {
        byte[] key = Ints.toByteArray(number);
        for (int read = 0; read < 10 * Residency.READS_PER_CHECK_MIN; read++) {
            byte[] found = layers.inMemory(key);
            if (found != null) {
                return found;
            }
            layers.get(key);
        }
        throw new AssertionError("the tables did not become resident");
    }

    private static void truncateAll(Path directory, long length) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    channel.truncate(length);
                }
            }
        }
    }
}
