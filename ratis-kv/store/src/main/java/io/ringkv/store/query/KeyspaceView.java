package io.ringkv.store.query;

import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.KeyCounts;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import org.jspecify.annotations.Nullable;

/**
 * Shows one keyspace as if it were a shard of its own, so that the queries of history work on it and cannot leave it.
 */
record KeyspaceView(ShardView shard, KeyspaceKeys keys) implements ShardView {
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
        return shard.record(keys.outer(key));
    }

    @Override
    public KeyCounts.Counted count(byte[] from, byte[] end) {
        KeyCounts.Counted counted = shard.count(keys.outer(from), keys.outer(end));
        byte[] next = counted.next();
        return next == null ? counted : new KeyCounts.Counted(counted.keys(), KeyspaceKeys.inner(next));
    }

    @Override
    public StoreCursor reverseCursor(byte[] from, byte[] end) {
        return inner(shard.reverseCursor(keys.outer(from), keys.outer(end)));
    }

    @Override
    public StoreCursor cursor(byte[] from, byte @Nullable [] end) {
        return inner(shard.cursor(keys.outer(from), keys.outer(end == null ? new byte[] {InternalKey.KEYSPACE} : end)));
    }

    private static StoreCursor inner(StoreCursor outer) {
        return new StoreCursor() {
            @Override
            public boolean next() {
                return outer.next();
            }

            @Override
            public byte[] key() {
                return KeyspaceKeys.inner(outer.key());
            }

            @Override
            public byte[] record() {
                return outer.record();
            }
        };
    }
}
