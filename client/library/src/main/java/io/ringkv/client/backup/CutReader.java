package io.ringkv.client.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.Entry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state at one cut, however much is overwritten meanwhile. A thread follows the changes, and saves the value
 * that each changed key had at the cut. When a source has collected much history, it takes a later cut and releases the
 * earlier one. A scan that then finds its revision gone continues at the later cut, and takes the changed keys from the
 * saved values.
 *
 * <p>Invariant: a source is read at a later cut only after all its changes up to that cut were seen.
 *
 * <p>Each source may be read once, by any thread.
 */
final class CutReader implements AutoCloseable {
    /** An eighth of what a shard keeps for a pin, which leaves room for the feed to lag. */
    private static final long HISTORY_BYTES_MAX = 128L << 20;

    /** About what a change adds to the history, besides its key and the entry that it replaced. */
    private static final int CHANGE_BYTES = 64;

    private static final int MEMORY_BYTES = 32 << 20;

    /** A short backup reads no changes. It is also the wait after a failure. */
    private static final long DELAY_MILLIS = 1_000;

    private final PinnedState first;
    private final SortedSpool.Disk disk;
    private final long historyBytesMax;
    private final Executor cutting;
    private final Map<KeySource, Scan> scans = new LinkedHashMap<>();
    private final ChangeFeed<Scan> feed;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread = Threads.daemon("backup-changes", this::run);
    private PinnedState current;

    /** A cut may wait a whole timeout for a shard without a leader, so another thread takes it. */
    private @Nullable CompletableFuture<PinnedState> next;

    private volatile long pausedMillis;
    private volatile @Nullable IOException diskFailure;

    CutReader(PinnedState state, SortedSpool.Disk disk, long historyBytesMax, Executor cutting) {
        this.cutting = cutting;
        this.first = state;
        this.current = state;
        this.disk = disk;
        this.historyBytesMax = historyBytesMax;
        this.pausedMillis = state.cut().pausedMillis();
        this.feed = new ChangeFeed<>(state.shards(), state.timeout(), true, new ChangeFeed.Listener<>() {
            @Override
            public void changed(KeySource source, Scan scan, long after, long through, List<Change> changes) {
                changes.forEach(scan::save);
            }

            @Override
            public void ended(KeySource source, Scan scan, RingKvException reason) {
                scan.hasGap = true;
            }
        });
        state.revisions().forEach((source, revision) -> scans.put(source, new Scan(source, revision)));
        scans.forEach((source, scan) -> feed.follow(source, scan.revision, scan));
    }

    /** Takes over the cut. */
    static CutReader start(PinnedState state, SortedSpool.Disk disk) {
        CutReader reader = new CutReader(
                state,
                disk,
                HISTORY_BYTES_MAX,
                cut -> Threads.daemon("backup-cut", cut).start());
        reader.thread.start();
        return reader;
    }

    private void run() {
        while (!Uninterruptibles.awaitUninterruptibly(closed, DELAY_MILLIS, TimeUnit.MILLISECONDS)) {
            try {
                while (closed.getCount() > 0) {
                    advance(System.nanoTime());
                    feed.await();
                }
            } catch (UncheckedIOException e) {
                diskFailure = e.getCause();
                return;
            } catch (RingKvException ignored) {
                // The current cut stays pinned, and a scan reports it if that is not enough.
            }
        }
    }

    void advance(long nowNanos) {
        feed.poll(nowNanos);
        CompletableFuture<PinnedState> taking = next;
        if (taking == null && scans.values().stream().anyMatch(scan -> scan.historyBytes >= historyBytesMax)) {
            next = CompletableFuture.supplyAsync(this::takeCut, cutting);
        } else if (taking != null && taking.isDone()) {
            next = null;
            PinnedState later = Waits.result(taking);
            if (!feed.hasReached(later)) {
                next = taking;
                return;
            }
            scans.values().forEach(scan -> scan.historyBytes = 0);
            scans.values().stream().filter(scan -> !scan.hasGap).forEach(scan -> scan.readable = later);
            PinnedState earlier = current;
            current = later;
            earlier.cut().close();
        }
    }

    private PinnedState takeCut() {
        PinnedState state =
                PinnedState.take(first.shards(), first.timeout(), () -> Cut.take(first.shards(), first.timeout()));
        pausedMillis = Math.max(pausedMillis(), state.cut().pausedMillis());
        return state;
    }

    /** The longest pause of all cuts. */
    long pausedMillis() {
        return pausedMillis;
    }

    /** Passes on the leases of a keyspace, and then the entries in key order. */
    void read(KeySource source, Consumer<Entry> entries) {
        first.leases(source).forEachRemaining(entries);
        try {
            Objects.requireNonNull(scans.get(source)).read(entries);
        } catch (IOException e) {
            throw BackupFiles.unsortable(disk, e);
        }
    }

    @Override
    public void close() {
        closed.countDown();
        Uninterruptibles.joinUninterruptibly(thread);
        scans.values().forEach(scan -> scan.spool.close());
        try {
            current.cut().close();
        } finally {
            if (next != null) {
                // Leaving in the middle of a cut would keep the shards paused for 2 s.
                next.thenAccept(later -> later.cut().close())
                        .exceptionally(failure -> null)
                        .join();
            }
        }
    }

    private final class Scan {
        final KeySource source;
        final long revision;
        final SortedSpool spool =
                new SortedSpool(disk, MEMORY_BYTES / first.revisions().size());
        final SortedSpool.Cursor saved = spool.cursor();
        volatile PinnedState readable = first;

        /** The last key that was passed on. */
        volatile ByteString passed = ByteString.EMPTY;

        long historyBytes;
        boolean hasGap;
        PinnedState reading = first;
        ByteString scanned = ByteString.EMPTY;
        Iterator<Entry> rest = Collections.emptyIterator();

        Scan(KeySource source, long revision) {
            this.source = source;
            this.revision = revision;
        }

        synchronized void save(Change change) {
            Entry old = change.getPrevious();
            historyBytes += CHANGE_BYTES + change.getEntry().getKey().size() + old.getSerializedSize();
            if (isWanted(old)) {
                try {
                    spool.add(old.getKey().toByteArray(), old.toByteArray());
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }

        /** Whether the entry was current at the first cut, and is still to be passed on. */
        private boolean isWanted(Entry entry) {
            return entry.getModRevision() <= revision && KeyspaceMessages.KEY_ORDER.compare(entry.getKey(), passed) > 0;
        }

        void read(Consumer<Entry> entries) throws IOException {
            rest = first.scan(source, scanned);
            while (hasNext()) {
                Entry entry = rest.next();
                scanned = entry.getKey();
                while (saved.key() != null && Arrays.compareUnsigned(saved.key(), scanned.toByteArray()) <= 0) {
                    pass(Entry.parseFrom(saved.take()), entries);
                }
                pass(entry, entries);
            }
            while (saved.key() != null) {
                pass(Entry.parseFrom(saved.take()), entries);
            }
        }

        private void pass(Entry entry, Consumer<Entry> entries) {
            if (reading.cut() == first.cut() || isWanted(entry)) {
                passed = entry.getKey();
                entries.accept(entry);
            }
        }

        private boolean hasNext() throws IOException {
            while (true) {
                try {
                    return rest.hasNext();
                } catch (RingKvException e) {
                    if (e.code() != ErrorCode.HISTORY_GONE) {
                        throw e;
                    }
                    resume(e);
                }
            }
        }

        private synchronized void resume(RingKvException gone) throws IOException {
            IOException failure = diskFailure;
            if (failure != null) {
                throw failure;
            }
            if (reading.equals(readable)) {
                throw gone;
            }
            reading = readable;
            saved.refresh();
            rest = reading.scan(source, scanned);
        }
    }
}
