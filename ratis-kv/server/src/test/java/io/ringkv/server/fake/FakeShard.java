package io.ringkv.server.fake;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.PutOp;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.feed.ReplicaFeed;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.read.StoredRecord;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The state of one shard in a sorted map: knows PUT and DELETE, answers everything else with OK, and never refuses.
 * Enough to tell whether the frontend brings the right operations in the right order. Thread-safe.
 */
public final class FakeShard implements ShardReader {
    /** The client that has opened every session, unless a test names another. */
    public static final ByteString CLIENT = ByteString.copyFromUtf8("client id 16 byt");

    private record Waiter(long index, Runnable action, Runnable closed) {}

    private final TreeMap<byte[], StoredRecord> records = new TreeMap<>(Arrays::compareUnsigned);
    private final List<Waiter> waiters = new ArrayList<>();
    private final List<Long> sequences = new ArrayList<>();
    private @Nullable ShardMeta meta;
    private long appliedIndex;
    private int gets;
    private boolean closed;
    private volatile boolean inMemory;
    private volatile @Nullable Error storeError;
    private volatile @Nullable ClientId owner = IdMessages.clientId(CLIENT);
    private volatile CompletableFuture<Boolean> disk = CompletableFuture.completedFuture(true);
    private volatile Runnable afterView = () -> {};
    private final AtomicInteger hanging = new AtomicInteger();

    FakeShard(ShardMeta meta) {
        this.meta = meta;
    }

    /** Applies an entry of the log. */
    public EntryOutcome apply(byte[] bytes) {
        List<Runnable> due = new ArrayList<>();
        EntryOutcome outcome;
        synchronized (this) {
            appliedIndex++;
            List<OperationOutcome> outcomes = new ArrayList<>();
            OperationCursor operations = parse(bytes).operations();
            while (operations.next()) {
                sequences.add(operations.sequence());
                outcomes.add(apply(operations));
            }
            outcome = new EntryOutcome(new Position(1, appliedIndex), meta == null ? 0 : meta.revision(), outcomes);
            waiters.removeIf(waiter -> waiter.index() <= appliedIndex && due.add(waiter.action()));
        }
        due.forEach(Runnable::run);
        return outcome;
    }

    private static LogEntry parse(byte[] bytes) {
        try {
            return LogEntry.parse(bytes);
        } catch (Exception e) {
            throw new AssertionError("The batcher wrote an entry that cannot be read.", e);
        }
    }

    private OperationOutcome apply(OperationCursor operation) {
        try {
            ByteBuffer body = ByteBuffer.wrap(operation.array(), operation.bodyOffset(), operation.bodyLength());
            long revision = meta == null ? 0 : meta.revision() + 1;
            switch (operation.type()) {
                case PUT -> {
                    PutOp put = PutOp.parseFrom(body);
                    byte[] key = put.getKey().toByteArray();
                    put(key, put.getValue().toByteArray(), revision);
                }
                case DELETE -> {
                    byte[] key = DeleteOp.parseFrom(body).getKey().toByteArray();
                    if (records.remove(key) == null) {
                        return new OperationOutcome(ErrorCode.OK, 0, 0, 0, null, operation.session(), false);
                    }
                }
                default -> {}
            }
            setRevision(revision);
            return new OperationOutcome(ErrorCode.OK, revision, 1, 0, null, operation.session(), false);
        } catch (Exception e) {
            throw new AssertionError("The frontend let a malformed body into the log.", e);
        }
    }

    private void put(byte[] key, byte[] value, long revision) {
        StoredRecord old = records.get(key);
        long created = old == null ? revision : old.createRevision();
        long version = old == null ? 1 : old.version() + 1;
        records.put(key, new StoredRecord(key, value, created, revision, version));
    }

    /** Writes a record past the log. */
    public synchronized void store(byte[] key, byte[] value) {
        put(key, value, meta == null ? 0 : meta.revision());
    }

    /** Sequences of all operations in the order in which they were applied. */
    public synchronized List<Long> appliedSequences() {
        return List.copyOf(sequences);
    }

    public synchronized void setMeta(@Nullable ShardMeta value) {
        meta = value;
    }

    /** Moves the revision, as entries of other servers' clients would. */
    public synchronized void setRevision(long revision) {
        change(revision, meta == null ? 0 : meta.level());
    }

    public synchronized void setLevel(int level) {
        change(meta == null ? 0 : meta.revision(), level);
    }

    private void change(long revision, int level) {
        ShardMeta old = meta;
        if (old != null) {
            meta = new ShardMeta(
                    old.shard(),
                    old.lineage(),
                    old.incarnation(),
                    old.range(),
                    old.rangeEpoch(),
                    old.replicaEpoch(),
                    old.currentOperation(),
                    revision,
                    old.shardTimeMillis(),
                    level,
                    old.frozen(),
                    old.lowestRetainedRevision());
        }
    }

    /** Applies an entry of others, which brings the shard to this revision. */
    public void applyForeign(long revision) {
        List<Runnable> due = new ArrayList<>();
        synchronized (this) {
            appliedIndex++;
            setRevision(revision);
            waiters.removeIf(waiter -> waiter.index() <= appliedIndex && due.add(waiter.action()));
        }
        due.forEach(Runnable::run);
    }

    public void close() {
        List<Runnable> due = new ArrayList<>();
        synchronized (this) {
            closed = true;
            waiters.forEach(waiter -> due.add(waiter.closed()));
            waiters.clear();
        }
        due.forEach(Runnable::run);
    }

    void whenApplied(long index, Runnable action, Runnable whenClosed) {
        boolean now;
        synchronized (this) {
            now = closed || appliedIndex >= index;
            if (!now) {
                waiters.add(new Waiter(index, action, whenClosed));
            }
        }
        if (now) {
            (isClosed() ? whenClosed : action).run();
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /** Number of callbacks that wait for an index. */
    public synchronized int waiting() {
        return waiters.size();
    }

    /** From now on reads of the store wait for {@link #resumeStore}, as for a disk that does not answer. */
    public void hangStore() {
        disk = new CompletableFuture<>();
    }

    public void resumeStore() {
        disk.complete(true);
    }

    /** Number of reads that are inside the store now. */
    public int hangingReads() {
        return hanging.get();
    }

    /** From now on every access to the store throws this. */
    public void breakStore(Error error) {
        storeError = error;
    }

    private void enterStore() {
        Error error = storeError;
        if (error != null) {
            throw error;
        }
        hanging.incrementAndGet();
        disk.join();
        hanging.decrementAndGet();
    }

    private void checkOpen() {
        if (closed) {
            throw new EngineClosedException("closed by the test");
        }
    }

    @Override
    public @Nullable StoredRecord get(byte[] key) {
        enterStore();
        return getNow(key);
    }

    private synchronized @Nullable StoredRecord getNow(byte[] key) {
        checkOpen();
        gets++;
        return records.get(key);
    }

    /** How often {@link #get} was called. */
    public synchronized int gets() {
        return gets;
    }

    @Override
    public @Nullable List<@Nullable StoredRecord> multiGet(List<byte[]> keys, long byteLimit) {
        enterStore();
        return multiGetNow(keys, byteLimit);
    }

    private synchronized @Nullable List<@Nullable StoredRecord> multiGetNow(List<byte[]> keys, long byteLimit) {
        checkOpen();
        List<@Nullable StoredRecord> found = new ArrayList<>();
        long bytes = 0;
        int count = 0;
        for (byte[] key : keys) {
            StoredRecord each = records.get(key);
            found.add(each);
            if (each != null) {
                bytes += each.key().length + each.value().length;
                count++;
            }
        }
        return count > 1 && bytes > byteLimit ? null : found;
    }

    /** From now on the records are on the heap. Until then, every read of them needs the store. */
    public void keepOnHeap() {
        inMemory = true;
    }

    @Override
    public @Nullable List<@Nullable StoredRecord> multiGetFromMemory(List<byte[]> keys, long byteLimit) {
        return inMemory ? multiGetNow(keys, byteLimit) : null;
    }

    @Override
    public ScanPage scan(ScanRange range) {
        enterStore();
        return scanNow(range);
    }

    @SuppressWarnings("NullAway") // Annotations of array components are not read from class files.
    private synchronized ScanPage scanNow(ScanRange range) {
        checkOpen();
        List<StoredRecord> page = new ArrayList<>();
        byte[] next = null;
        for (StoredRecord each : records.tailMap(range.start(), true).values()) {
            byte[] end = range.end();
            if (end != null && Arrays.compareUnsigned(each.key(), end) >= 0) {
                break;
            }
            if (page.size() == range.limit()) {
                next = each.key();
                break;
            }
            page.add(each);
        }
        return new ScanPage(page, next, meta == null ? 0 : meta.revision());
    }

    @Override
    public synchronized @Nullable ShardMeta meta() {
        checkOpen();
        return meta;
    }

    @Override
    public @Nullable ClientId sessionOwner(long session) {
        return owner;
    }

    /** Sets the client of every session; null if no session is open. */
    public void setSessionOwner(@Nullable ClientId client) {
        owner = client;
    }

    @Override
    public synchronized long appliedIndex() {
        checkOpen();
        return appliedIndex;
    }

    @Override
    public ShardSummary summary() {
        return new ShardState().summary();
    }

    /** Runs this whenever a query has taken its view. */
    public void afterEachView(Runnable action) {
        afterView = action;
    }

    /** Its feed has every revision, and none has changed a key. */
    @Override
    public ReplicaFeed.@Nullable Page readFeed(long after, long throughMax) {
        return after < throughMax ? new ReplicaFeed.Page(List.of(), throughMax) : null;
    }

    @Override
    public <T> T queryHeap(Function<ShardView, T> query) {
        return query(query);
    }

    @Override
    public <T> T query(Function<ShardView, T> query) {
        ShardMeta now = Objects.requireNonNull(meta());
        afterView.run();
        return query.apply(new ShardView() {
            @Override
            public ShardMeta meta() {
                return now;
            }

            @Override
            public ShardSummary summary() {
                return FakeShard.this.summary();
            }

            @Override
            public byte[] record(byte[] key) {
                throw new UnsupportedOperationException("this fake has no internal records");
            }

            @Override
            public StoreCursor reverseCursor(byte[] from, byte[] end) {
                return cursor(from, end);
            }

            @Override
            public StoreCursor cursor(byte[] from, byte @Nullable [] end) {
                throw new UnsupportedOperationException("this fake has no internal records");
            }
        });
    }
}
