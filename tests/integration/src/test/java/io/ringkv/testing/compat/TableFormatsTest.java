package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import net.jpountz.lz4.LZ4Factory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mapdb.CC;
import org.mapdb.Serializer;
import org.mapdb.Store;
import org.mapdb.StoreDirect;
import org.mapdb.volume.RandomAccessFileVol;

/**
 * Reads the recorded tables with MapDB alone, as docs/internals/formats.md describes them, and compares that with what
 * a server reads.
 */
class TableFormatsTest {
    @TempDir
    private Path directory;

    private int compressedBlocks;

    @Test
    void mapDbAloneOpensEveryFormat() throws IOException {
        Set<TableFormat> seen = EnumSet.noneOf(TableFormat.class);
        for (Release release : Stream.concat(Release.all().stream(), Release.formatVersions().stream())
                .filter(Release::hasNodes)
                .toList()) {
            Path data = directory.resolve(release.toString());
            release.unzip("nodes", Files.createDirectory(data), true);
            try (Stream<Path> replicas = Files.list(data.resolve("n1/store"))) {
                for (Path replica : replicas.toList()) {
                    StoredTables store = StoredTables.read(TableFiles.manifestIn(replica.resolve("engine")));
                    for (var table : store.stored().tables()) {
                        seen.add(compare(store.fileOf(table)));
                    }
                }
            }
        }
        assertThat(seen).containsExactly(TableFormat.values());
        assertThat(compressedBlocks).isPositive();
    }

    private TableFormat compare(Path file) throws IOException {
        List<Map.Entry<ByteBuffer, ByteBuffer>> records = new ArrayList<>();
        Store mapDb = StoreDirect.Companion.make(
                file.toString(),
                RandomAccessFileVol.FACTORY,
                0,
                true,
                true,
                0,
                CC.PAGE_SIZE,
                0,
                false,
                false,
                false,
                true,
                false);
        try {
            Map.Entry<ByteBuffer, ByteBuffer> head = block(mapDb, 1).get(0);
            collect(mapDb, head.getValue().getLong(0), head.getKey().get(0), records);
        } finally {
            mapDb.close();
        }

        List<Map.Entry<ByteBuffer, ByteBuffer>> expected = new ArrayList<>();
        ShardStore store = new MapDbStoreProvider(MapDbOptions.DEFAULTS).open(file);
        for (StoreCursor cursor = store.cursor(new byte[0]); cursor.next(); ) {
            expected.add(Map.entry(ByteBuffer.wrap(cursor.key()), ByteBuffer.wrap(cursor.record())));
        }
        store.close();
        assertThat(records).as("%s", file).isEqualTo(expected);
        return store.format();
    }

    private void collect(Store mapDb, long recid, int height, List<Map.Entry<ByteBuffer, ByteBuffer>> records) {
        for (Map.Entry<ByteBuffer, ByteBuffer> entry : block(mapDb, recid)) {
            if (height == 1) {
                records.add(entry);
            } else {
                collect(mapDb, entry.getValue().getLong(0), height - 1, records);
            }
        }
    }

    private List<Map.Entry<ByteBuffer, ByteBuffer>> block(Store mapDb, long recid) {
        byte[] stored = Objects.requireNonNull(mapDb.get(recid, Serializer.BYTE_ARRAY_NOSIZE));
        int end = stored.length - 4;
        CRC32C crc = new CRC32C();
        crc.update(stored, 0, end);
        ByteBuffer block = ByteBuffer.wrap(stored);
        assertThat(block.getInt(end)).isEqualTo((int) crc.getValue() ^ ((int) recid * 0x9e3779b9));
        if (block.getChar(end - 2) == 0xffff) {
            compressedBlocks++;
            block = ByteBuffer.wrap(
                    LZ4Factory.safeInstance().safeDecompressor().decompress(stored, 0, end - 6, block.getInt(end - 6)));
            end = block.limit();
        }
        int count = block.getChar(end - 2);
        int offsets = end - 2 - 2 * count;
        List<Map.Entry<ByteBuffer, ByteBuffer>> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            int key = block.getChar(offsets + 2 * i) + 2;
            int value = key + block.getChar(key - 2);
            int next = i + 1 == count ? offsets : block.getChar(offsets + 2 * i + 2);
            entries.add(Map.entry(block.slice(key, value - key), block.slice(value, next - value)));
        }
        return entries;
    }
}
