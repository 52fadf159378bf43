package io.ringkv.shard;

import io.ringkv.common.id.ClientId;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.read.StoredRecord;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A reader for the copy of a split's child.
 *
 * @param rewritten the kinds of record that a query misses unless it is isolated from applying
 * @param beforeQuery applies entries
 */
record CopiedParent(ShardView shard, Set<Byte> rewritten, Runnable beforeQuery) implements ShardReader {
    @Override
    public <T> T query(Function<ShardView, T> query) {
        beforeQuery.run();
        return query.apply(shard);
    }

    @Override
    public <T> T queryUnchanging(Function<ShardView, T> query) {
        beforeQuery.run();
        return query.apply(new ShardView() {
            @Override
            public ShardMeta meta() {
                return shard.meta();
            }

            @Override
            public ShardSummary summary() {
                return shard.summary();
            }

            @Override
            public byte @Nullable [] record(byte[] key) {
                return shard.record(key);
            }

            @Override
            public StoreCursor reverseCursor(byte[] from, byte[] end) {
                return new Missing(shard.reverseCursor(from, end), rewritten);
            }

            @Override
            public StoreCursor cursor(byte[] from, byte @Nullable [] end) {
                return new Missing(shard.cursor(from, end), rewritten);
            }
        });
    }

    private record Missing(StoreCursor all, Set<Byte> kinds) implements StoreCursor {
        @Override
        public boolean next() {
            while (all.next()) {
                if (!kinds.contains(all.key()[0])) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public byte[] key() {
            return all.key();
        }

        @Override
        public byte[] record() {
            return all.record();
        }
    }

    @Override
    public ShardMeta meta() {
        return shard.meta();
    }

    @Override
    public ShardSummary summary() {
        return shard.summary();
    }

    @Override
    public StoredRecord get(byte[] key) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ScanPage scan(ScanRange range) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ClientId sessionOwner(long session) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long appliedIndex() {
        throw new UnsupportedOperationException();
    }
}
