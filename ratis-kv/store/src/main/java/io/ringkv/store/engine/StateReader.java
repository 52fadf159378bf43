package io.ringkv.store.engine;

import io.ringkv.common.id.ClientId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.TableUsage;
import io.ringkv.shard.TransactionTable;
import io.ringkv.store.feed.ReplicaFeed;
import io.ringkv.store.read.KeyLockedException;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.read.StoredRecord;
import io.ringkv.store.storage.KeyCounts;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.table.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads from the visible state. A read that finds corruption fails the replica, because the rest of the store
 * cannot be trusted either.
 */
final class StateReader implements ShardReader {

    private static final byte[] NO_VALUE = new byte[0];

    /** A keys-only page ends once this many bytes have been read for it. */
    private static final long MAX_BYTES_READ = 8L << 20;

    private final VisibleState visible;
    private final ReplicaFeed feed;
    private final Consumer<Throwable> onDamage;
    private final boolean seesLocks;

    /** @param onDamage notified of store errors; called outside of all locks */
    StateReader(VisibleState visible, ReplicaFeed feed, Consumer<Throwable> onDamage) {
        this(visible, feed, onDamage, true);
    }

    private StateReader(VisibleState visible, ReplicaFeed feed, Consumer<Throwable> onDamage, boolean seesLocks) {
        this.visible = visible;
        this.feed = feed;
        this.onDamage = onDamage;
        this.seesLocks = seesLocks;
    }

    @Override
    public @Nullable StoredRecord get(byte[] key) {
        byte[] internalKey = InternalKey.data(key);
        return guarded(() -> visible.<@Nullable StoredRecord>readOne(view -> stored(key, view.record(internalKey))));
    }

    @Override
    public @Nullable List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit) {
        return guarded(() -> visible.<@Nullable List<@Nullable StoredRecord>>readConsistently(
                view -> getAll(view, keys, byteLimit, false)));
    }

    @Override
    public @Nullable List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit) {
        Function<StateView, @Nullable List<@Nullable StoredRecord>> read = view -> getAll(view, keys, byteLimit, true);
        return guarded(() -> keys.size() == 1
                ? visible.<@Nullable List<@Nullable StoredRecord>>readOne(read)
                : visible.tryReadConsistently(read));
    }

    private @Nullable List<@Nullable StoredRecord> getAll(
            StateView view, List<byte[]> keys, long byteLimit, boolean memoryOnly) {
        List<@Nullable StoredRecord> records = new ArrayList<>(keys.size());
        long bytes = 0;
        int found = 0;
        for (byte[] key : keys) {
            byte[] internalKey = InternalKey.data(key);
            TransactionTable.Lock lock = seesLocks && keys.size() > 1
                    ? view.counts().summary().transactions().lockOf(internalKey)
                    : null;
            if (lock != null) {
                throw new KeyLockedException(lock);
            }
            byte[] encoded = memoryOnly ? view.inMemory(internalKey) : view.record(internalKey);
            if (memoryOnly && encoded == null) {
                return null;
            }
            StoredRecord record = stored(key, encoded);
            records.add(record);
            if (record != null) {
                found++;
                bytes += key.length + record.value().length;
                if (found > 1 && bytes > byteLimit) {
                    return null;
                }
            }
        }
        return records;
    }

    private static @Nullable StoredRecord stored(byte[] key, byte @Nullable [] bytes) {
        if (bytes == null || ChangeSet.isTombstone(bytes)) {
            return null;
        }
        DataRecord record = DataRecord.parse(bytes);
        return new StoredRecord(key, record.value(), record);
    }

    @Override
    public ScanPage scan(ScanRange range) {
        return guarded(() -> visible.readConsistently(view -> scan(view, range)));
    }

    private ScanPage scan(StateView view, ScanRange range) {
        byte[] end = range.end() == null ? InternalKey.dataEnd() : InternalKey.data(range.end());
        byte[] start = InternalKey.data(range.start());
        TransactionTable.Lock lock =
                seesLocks ? view.counts().summary().transactions().firstLock(start, end, range.reverse()) : null;
        ShardMeta meta = view.meta();
        // Until the purge has ended, the parent of a split also has its child's keys.
        TokenRange owned = meta != null && view.counts().summary().control().hasSplit() ? meta.range() : null;
        StoreCursor cursor = range.reverse()
                ? view.reverseCursor(lock == null ? start : KeyRange.after(lock.dataKey()), end)
                : view.cursor(start, lock == null ? end : lock.dataKey());
        List<StoredRecord> records = new ArrayList<>();
        long bytes = 0;
        long read = 0;
        byte[] next = null;
        while (cursor.next()) {
            byte[] internalKey = cursor.key();

            byte[] key = InternalKey.userKey(internalKey);
            boolean isFull = records.size() >= range.limit() || bytes >= range.byteLimit() || read >= MAX_BYTES_READ;
            if (isFull && read > 0) {
                next = key;
                break;
            }
            byte[] stored = cursor.record();
            read += internalKey.length + stored.length;
            if (owned != null && !owned.contains(KeyHash.token(key))) {
                continue;
            }
            DataRecord record = DataRecord.parse(stored);
            byte[] value = range.keysOnly() ? NO_VALUE : record.value();
            records.add(new StoredRecord(key, value, record));
            bytes += key.length + value.length;
        }
        if (lock != null && next == null) {
            // A client takes one reply for a whole page of a hash tag, so a lock must not shorten it.
            if (records.isEmpty()
                    || (records.size() < range.limit() && range.span().hasOneToken())) {
                throw new KeyLockedException(lock);
            }
            next = InternalKey.userKey(lock.dataKey());
        }
        return new ScanPage(records, next == null ? null : range.positionOf(next), meta == null ? 0 : meta.revision());
    }

    @Override
    public @Nullable ShardMeta meta() {
        return open().meta();
    }

    @Override
    public @Nullable ClientId sessionOwner(long session) {
        return open().counts().sessionOwners().get(session);
    }

    @Override
    public TableUsage usage() {
        return open().counts().usage();
    }

    @Override
    public long appliedIndex() {
        return open().position().index();
    }

    @Override
    public ShardSummary summary() {
        return open().counts().summary();
    }

    @Override
    public <T> T query(Function<ShardView, T> query) {
        return guarded(() -> visible.readConsistently(view -> query.apply(new View(view, visible.keyCounts(), false))));
    }

    @Override
    public <T> @Nullable T queryHeap(Function<ShardView, T> query) {
        return this.<@Nullable T>guarded(() -> {
            try {
                return visible.tryReadConsistently(view -> query.apply(new View(view, visible.keyCounts(), true)));
            } catch (NotOnHeapException e) {
                return null;
            }
        });
    }

    @Override
    public <T> T queryUnchanging(Function<ShardView, T> query) {
        return guarded(() -> visible.readOne(view -> query.apply(new View(view, visible.keyCounts(), false))));
    }

    @Override
    public ShardReader ignoringLocks() {
        return new StateReader(visible, feed, onDamage, false);
    }

    @Override
    public ReplicaFeed.@Nullable Page readFeed(long after, long throughMax) {
        return feed.read(after, throughMax);
    }

    @Override
    public long feedBytes() {
        return feed.bytes();
    }

    private record View(StateView state, KeyCounts counts, boolean heapOnly) implements ShardView {
        @Override
        public ShardMeta meta() {
            ShardMeta meta = state.meta();
            if (meta == null) {
                throw new EngineClosedException("The shard's first entry is not applied yet.");
            }
            return meta;
        }

        @Override
        public ShardSummary summary() {
            return state.counts().summary();
        }

        @Override
        public byte @Nullable [] record(byte[] key) {
            if (!heapOnly) {
                return state.record(key);
            }
            byte[] found = state.onHeap(key);
            if (found == null) {
                throw new NotOnHeapException();
            }
            return ChangeSet.isTombstone(found) ? null : found;
        }

        @Override
        public StoreCursor cursor(byte[] from, byte @Nullable [] end) {
            if (heapOnly) {
                throw new NotOnHeapException();
            }
            return state.cursor(from, end);
        }

        @Override
        public StoreCursor reverseCursor(byte[] from, byte[] end) {
            if (heapOnly) {
                throw new NotOnHeapException();
            }
            return state.reverseCursor(from, end);
        }

        @Override
        public KeyCounts.Counted count(byte[] from, byte[] end) {
            return counts.count(state.counts(), from, end, this::cursor);
        }
    }

    private static final class NotOnHeapException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NotOnHeapException() {
            super("The query needs the store.", null, false, false);
        }
    }

    private StateView open() {
        StateView view = visible.view();
        if (view == null) {
            throw new EngineClosedException("REPLICA_FAILED: The replica is closed, paused or has failed.");
        }
        return view;
    }

    /**
     * Turns an error of the store into the failure of the replica. MapDB reports corruption through both exceptions and
     * errors.
     */
    private <T extends @Nullable Object> T guarded(Supplier<T> read) {
        try {
            return read.get();
        } catch (EngineClosedException | KeyLockedException e) {
            throw e;
        } catch (RuntimeException | AssertionError | InternalError e) {
            onDamage.accept(new StoreException("Reading the store failed: " + e.getMessage(), e));
            throw new EngineClosedException("REPLICA_FAILED: Reading the store failed: " + e.getMessage());
        }
    }
}
