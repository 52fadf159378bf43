package io.ringkv.store.storage.snapshot;

import io.ringkv.shard.ShardMeta;
import io.ringkv.shardlog.ByteReader;

/**
 * Receives the contents of a snapshot as it is read, in the order of the methods below. The contents may be used only
 * if reading ends without an exception.
 */
public interface SnapshotVisitor {
    /** The shard's meta; once. */
    void meta(ShardMeta meta);

    /** The Raft configuration; at most once. */
    void configuration(byte[] configuration);

    /** A session, in the form of {@code SessionCodec}; by ascending id. */
    void session(ByteReader session);

    /** A record; by ascending internal key. */
    void record(byte[] key, byte[] record);

    /** The tables of a manifest, which has no records itself; at most once. */
    default void tables(TableList tables) {
        throw new IllegalArgumentException("its records are in tables");
    }

    /** Takes the next slice of a manifest, after its tables. */
    default void slice(TableList.Range slice) {}

    /** At most once, after the slices of a manifest. */
    default void vital(VitalRecords records) {}
}
