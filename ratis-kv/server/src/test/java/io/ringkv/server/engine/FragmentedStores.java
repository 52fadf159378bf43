package io.ringkv.server.engine;

import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Stores that claim to hold the remains of many deleted keys. */
record FragmentedStores(StoreProvider real) implements StoreProvider {
    @Override
    public boolean keepsContents() {
        return real.keepsContents();
    }

    @Override
    public ShardStore create(Path file) throws IOException {
        return new FragmentedStore(real.create(file));
    }

    @Override
    public ShardStore open(Path file) throws IOException {
        return new FragmentedStore(real.open(file));
    }

    @Override
    public Loader load(Path file) throws IOException {
        return new FragmentedLoader(real.load(file));
    }

    private record FragmentedLoader(Loader real) implements Loader {
        @Override
        public void add(byte[] key, byte[] record) {
            real.add(key, record);
        }

        @Override
        public ShardStore finish() {
            return new FragmentedStore(real.finish());
        }

        @Override
        public void abort() {
            real.abort();
        }
    }

    private record FragmentedStore(ShardStore real) implements ShardStore {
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
