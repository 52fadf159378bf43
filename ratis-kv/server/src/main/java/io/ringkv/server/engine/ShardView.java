package io.ringkv.server.engine;

import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardSummary;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import org.jspecify.annotations.Nullable;

/**
 * One state of a shard, with all its records. A query may find records missing or too new if an entry is applied meanwhile.
 * It must not throw then; its result is dropped and it runs again.
 */
public interface ShardView {
    ShardMeta meta();

    ShardSummary summary();

    /** The record of an internal key, or null. */
    byte @Nullable [] record(byte[] key);

    /** A cursor before the first internal key at or after {@code from}. */
    StoreCursor cursor(byte[] from);
}
