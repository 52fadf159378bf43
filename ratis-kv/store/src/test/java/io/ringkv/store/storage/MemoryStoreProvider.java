package io.ringkv.store.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores on the heap, for tests and for comparison. They keep nothing: after a close the replica is rebuilt from
 * snapshot and log.
 */
public final class MemoryStoreProvider implements StoreProvider {

    @Override
    public ShardStore open(Path file) throws IOException {
        throw new IOException("A store in memory keeps nothing that could be opened: " + file);
    }

    @Override
    public Loader load(Path file, TableFormat format) {
        return new MemoryLoader(format);
    }

    private static final class MemoryLoader implements Loader {
        private final MemoryStore store = new MemoryStore();

        MemoryLoader(TableFormat format) {
            store.format = format;
        }

        @Override
        public void add(byte[] key, byte[] record) {
            Map.Entry<byte[], byte[]> last = store.records.lastEntry();
            if (last != null && Arrays.compareUnsigned(last.getKey(), key) >= 0) {
                throw new StoreException("keys do not ascend");
            }
            store.records.put(key, record);
            store.hashes.add(BloomFilter.hash(key));
        }

        @Override
        public ShardStore finish(byte[] summary) {
            store.summary = summary;
            return store;
        }

        @Override
        public void abort() {
            store.close();
        }
    }

    private static final class MemoryStore implements ShardStore {
        private final ConcurrentSkipListMap<byte[], byte[]> records =
                new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
        private final Set<Long> hashes = new HashSet<>();
        private byte[] summary = {};
        private TableFormat format = TableFormat.PLAIN;

        @Override
        public TableFormat format() {
            return format;
        }

        @Override
        public byte @Nullable [] get(byte[] key, Tier tier) {
            if (tier != Tier.DISK) {
                throw new NotInMemoryException();
            }
            return records.get(key);
        }

        @Override
        public boolean mayHave(long hash, Tier tier) {
            return hashes.contains(hash);
        }

        @Override
        public byte[] firstKey() {
            return records.isEmpty() ? new byte[0] : records.firstKey();
        }

        @Override
        public byte[] lastKey() {
            return records.isEmpty() ? new byte[0] : records.lastKey();
        }

        @Override
        public StoreCursor reverseCursor(byte[] end) {
            return new MapCursor(
                    records.headMap(end, false).descendingMap().entrySet().iterator());
        }

        @Override
        public StoreCursor cursor(byte[] from) {
            return new MapCursor(records.tailMap(from, true).entrySet().iterator());
        }

        @Override
        public byte[] summary() {
            return summary;
        }

        @Override
        public void close() {
            records.clear();
        }
    }

    /** A cursor over the entries of a map. */
    private static final class MapCursor implements ShardStore.StoreCursor {
        private final Iterator<Map.Entry<byte[], byte[]>> entries;
        private Map.@Nullable Entry<byte[], byte[]> current;

        MapCursor(Iterator<Map.Entry<byte[], byte[]>> entries) {
            this.entries = entries;
        }

        @Override
        public boolean next() {
            current = entries.hasNext() ? entries.next() : null;
            return current != null;
        }

        @Override
        public byte[] key() {
            return current().getKey();
        }

        @Override
        public byte[] record() {
            return current().getValue();
        }

        private Map.Entry<byte[], byte[]> current() {
            Map.Entry<byte[], byte[]> entry = current;
            if (entry == null) {
                throw new IllegalStateException("The cursor stands on no key.");
            }
            return entry;
        }
    }
}
