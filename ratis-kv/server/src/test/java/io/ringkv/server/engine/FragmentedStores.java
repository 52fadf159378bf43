package io.ringkv.server.engine;

import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Stores that say of themselves that scans walk over much that is gone. */
record FragmentedStores(StoreProvider real) implements StoreProvider {
    @Override
    public boolean keepsContents() {
        return real.keepsContents();
    }

    @Override
    public ShardStore create(Path file) throws IOException {
        return new WornStore(real.create(file));
    }

    @Override
    public ShardStore open(Path file) throws IOException {
        return new WornStore(real.open(file));
    }

    @Override
    public Loader load(Path file) throws IOException {
        return new WornLoader(real.load(file));
    }

    private record WornLoader(Loader real) implements Loader {
        @Override
        public void add(byte[] key, byte[] record) {
            real.add(key, record);
        }

        @Override
        public ShardStore finish() {
            return new WornStore(real.finish());
        }

        @Override
        public void abort() {
            real.abort();
        }
    }

    private record WornStore(ShardStore real) implements ShardStore {
        @Override
        public long removed() {
            return Long.MAX_VALUE;
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            return real.get(key);
        }

        @Override
        public void put(byte[] key, byte[] record) {
            real.put(key, record);
        }

        @Override
        public void remove(byte[] key) {
            real.remove(key);
        }

        @Override
        public StoreCursor cursor(byte[] from) {
            return real.cursor(from);
        }

        @Override
        public long fileBytes() {
            return real.fileBytes();
        }

        @Override
        public void closeClean() throws IOException {
            real.closeClean();
        }

        @Override
        public void discard() {
            real.discard();
        }
    }
}
