package io.ringkv.shard;

import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Supplies a shard's records as they were before the current entry. */
public interface RecordSource {
    /** The encoded record under an internal key, or null. */
    byte @Nullable [] get(byte[] internalKey);

    /** Visits the records from one key up to, and without, another, in order, until the visitor returns false. */
    void scan(byte[] from, byte[] end, BiPredicate<byte[], byte[]> visitor);
}
