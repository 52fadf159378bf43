package io.ringkv.store.storage.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invariant: whichever file operation fails, and although flushes and merges go on afterwards, the tables that the
 * manifest names hold exactly the records at its log position.
 */
class FileErrorsTest {
    @FunctionalInterface
    private interface Work {
        void run() throws IOException;
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void anErrorAtAnyFileOperationLosesNoFlush(int level, @TempDir Path directory) throws IOException {
        int failing = 0;
        while (survivesErrorAt(failing, level, Files.createDirectory(directory.resolve("at" + failing)))) {
            failing++;
        }
        assertThat(failing).as("operations that were made to fail").isGreaterThan(20);
    }

    /** Returns false if there are fewer operations. */
    private static boolean survivesErrorAt(int failing, int level, Path directory) throws IOException {
        FailingFileSystem files = new FailingFileSystem();
        Map<Long, NavigableMap<byte[], byte[]>> states = new HashMap<>();
        try (ModelledStore store = new ModelledStore(
                files.wrap(directory),
                files.wrap(new MapDbStoreProvider(new MapDbOptions(1 << 20, 0))),
                level,
                TableFiles.TABLE_BYTES_MAX)) {
            for (int round = 0; round < 4; round++) {
                store.set(round, new byte[] {1});
                store.set(100, new byte[1 + round]);
                states.put(store.index + 1, new TreeMap<>(store.model));
                files.operationsLeft = round == 2 ? failing : files.operationsLeft;
                attempt(store::flush);
                if (round >= 2) {
                    attempt(() -> store.step(false, bytes -> {}));
                    assertManifestIsRight(directory, states);
                }
            }
        }
        return files.operationsLeft < 0;
    }

    private static void attempt(Work work) {
        try {
            work.run();
        } catch (IOException | UncheckedIOException e) {
            assertThat(e).hasMessageContaining("Input/output error");
        }
    }

    private static void assertManifestIsRight(Path directory, Map<Long, NavigableMap<byte[], byte[]>> states)
            throws IOException {
        try (ModelledStore reopened =
                new ModelledStore(directory, new MapDbStoreProvider(MapDbOptions.DEFAULTS), 4, 1 << 20)) {
            reopened.reopen();
            reopened.model.putAll(
                    states.get(reopened.manifest().header().position().index()));
            reopened.assertEqualsModel();
        }
    }

    @Test
    void aFullDiskIsNoDamageAndDoesNotTurnLinksOff(@TempDir Path directory) throws IOException {
        try (ModelledStore full = new ModelledStore(
                directory, new MapDbStoreProvider(new MapDbOptions(1 << 20, Long.MAX_VALUE)), 4, 1 << 20)) {
            assertThatThrownBy(full::flush).matches(failure -> DiskError.of(failure) == DiskError.FULL);
        }
        FailingFileSystem files = new FailingFileSystem();
        files.error = "No space left on device";
        try (ModelledStore store = new ModelledStore(
                files.wrap(directory), files.wrap(new MapDbStoreProvider(MapDbOptions.DEFAULTS)), 4, 1 << 20)) {
            store.flush();
            Checkpoint checkpoint = store.manifest().checkpoint();
            files.operationsLeft = 1;
            assertThatThrownBy(() -> store.store.link(checkpoint, files.wrap(directory.resolve("snapshot"))))
                    .hasStackTraceContaining("createLink")
                    .matches(failure -> DiskError.of(failure) == DiskError.FULL);
            assertThat(store.store.hasHardLinks()).isTrue();
        }
    }
}
