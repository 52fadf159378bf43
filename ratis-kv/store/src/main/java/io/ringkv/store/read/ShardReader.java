package io.ringkv.store.read;

import io.ringkv.common.id.ClientId;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.TableUsage;
import io.ringkv.store.feed.ReplicaFeed;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads one replica's applied state. It gives no freshness guarantee: linearizable reads pass the barrier first.
 *
 * <p>Threading: any number of threads, at the same time as apply. Invariant: a read sees every entry as a whole or not
 * at all, and two reads, one after the other, never go back in time. One call (a page, a multi-get) is one state.
 *
 * <p>A read of several keys or of a range throws {@link KeyLockedException} if a transaction has locked one of them in
 * the state that it sees; a scan without a hash tag ends its page before such a key if it can. A read of one key does
 * not look at locks.
 *
 * <p>All methods throw {@code EngineClosedException} when the replica has been closed or has failed.
 */
public interface ShardReader {
    /** Record of a key (user key, default keyspace), or null when there is none. */
    @Nullable
    StoredRecord get(byte[] key);

    /**
     * Records of several keys in the order asked for, null where there is none, from one state.
     *
     * @param byteLimit maximum total size of keys and values; a thousand keys could otherwise return a gigabyte
     * @return null if more than one record is found and they exceed the limit
     */
    @Nullable
    List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit);

    /**
     * Like {@link #multiGet}, but reads only what is on the heap or was just seen in the page cache, so an event loop
     * may call it. The other methods that read records may wait for the disk.
     *
     * @return null if memory alone cannot answer, or if the records exceed the limit
     */
    @Nullable
    List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit);

    /** One page in unsigned byte order of the keys. */
    ScanPage scan(ScanRange range);

    /** Identity, range, epochs and counters of the shard as applied; null until the shard's first entry is applied. */
    @Nullable
    ShardMeta meta();

    /** The client of an open session; null if there is no such session, or its id is client-bound. Never waits. */
    @Nullable
    ClientId sessionOwner(long session);

    /** Index of the last applied entry (of any kind), published after the entry is visible to reads. */
    long appliedIndex();

    /** The state of transactions, history and expiry. Never waits. */
    ShardSummary summary();

    /** Runs a bounded query on one state of a shard that has been created. */
    <T> T query(Function<ShardView, T> query);

    /**
     * Like {@link #query}, but never waits, and reads no table because a query may need many records; null if it would
     * have to.
     */
    default <T> @Nullable T queryHeap(Function<ShardView, T> query) {
        return null;
    }

    /**
     * Like {@link #query}, but applying never waits for it. Records that change meanwhile may be seen in either state.
     */
    default <T> T queryUnchanging(Function<ShardView, T> query) {
        return query(query);
    }

    /** See {@link ReplicaFeed#read}. */
    default ReplicaFeed.@Nullable Page readFeed(long after, long throughMax) {
        return null;
    }

    /** See {@link ReplicaFeed#bytes}. */
    default long feedBytes() {
        return 0;
    }

    /** A reader of the same state that does not wait for transactions. */
    default ShardReader ignoringLocks() {
        return this;
    }

    /** What each user has in the shard's tables. Never waits. */
    default TableUsage usage() {
        return new TableUsage();
    }
}
