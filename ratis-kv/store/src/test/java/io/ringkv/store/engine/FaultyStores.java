package io.ringkv.store.engine;

import io.ringkv.store.storage.MemoryStoreProvider;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** Stores on the heap that go wrong when told to. */
public final class FaultyStores implements StoreProvider {

    /** What goes wrong. */
    public enum Fault {
        NONE,
        HIDE_A_RECORD,
        FLIP_A_BIT,
        DISK_FULL,
        FAIL_FSYNC,
        FAIL_READS
    }

    public volatile Fault fault = Fault.NONE;

    /** Each new store takes one permit. */
    final Semaphore newStores = new Semaphore(Integer.MAX_VALUE / 2);

    private final MemoryStoreProvider memory = new MemoryStoreProvider();

    @Override
    public ShardStore open(Path file) throws IOException {
        return memory.open(file);
    }

    @Override
    public Loader load(Path file, TableFormat format) {
        newStores.acquireUninterruptibly();
        Loader real = memory.load(file, format);
        return new Loader() {
            @Override
            public void add(byte[] key, byte[] record) throws IOException {
                if (fault == Fault.DISK_FULL) {
                    throw new IOException("DISK_FULL: no byte is free");
                }
                real.add(key, record);
            }

            @Override
            public ShardStore finish(byte[] summary) throws IOException {
                if (fault == Fault.FAIL_FSYNC) {
                    throw new IOException("Input/output error");
                }
                return new FaultyStore(real.finish(summary));
            }

            @Override
            public void abort() {
                real.abort();
            }
        };
    }

    private final class FaultyStore implements ShardStore {
        private final ShardStore store;

        FaultyStore(ShardStore store) {
            this.store = store;
        }

        @Override
        public byte @Nullable [] get(byte[] key, Tier tier) {
            if (fault == Fault.FAIL_READS) {
                throw new AssertionError("broken tree");
            }
            return store.get(key, tier);
        }

        @Override
        public boolean mayHave(long hash, Tier tier) {
            return fault == Fault.FAIL_READS || store.mayHave(hash, tier);
        }

        @Override
        public TableFormat format() {
            return store.format();
        }

        @Override
        public byte[] firstKey() {
            return store.firstKey();
        }

        @Override
        public byte[] lastKey() {
            return store.lastKey();
        }

        @Override
        public StoreCursor reverseCursor(byte[] end) {
            return store.reverseCursor(end);
        }

        @Override
        public StoreCursor cursor(byte[] from) {
            StoreCursor cursor = store.cursor(from);
            if (fault == Fault.HIDE_A_RECORD) {
                cursor.next();
            }
            return new FaultyCursor(cursor, fault == Fault.FLIP_A_BIT);
        }

        @Override
        public byte[] summary() {
            return store.summary();
        }

        @Override
        public void close() {
            store.close();
        }
    }

    /** May change the last bit of every record. */
    private record FaultyCursor(ShardStore.StoreCursor cursor, boolean flips) implements ShardStore.StoreCursor {
        @Override
        public boolean next() {

            return cursor.next();
        }

        @Override
        public byte[] key() {
            return cursor.key();
        }

        @Override
        public byte[] record() {
            byte[] record = cursor.record().clone();
            if (flips && record.length > 0) {
                record[record.length - 1] ^= 1;
            }
            return record;
        }
    }
}
