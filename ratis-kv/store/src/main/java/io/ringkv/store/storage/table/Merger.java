package io.ringkv.store.storage.table;

import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.Digest;
import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.buffer.MergedCursor;
import io.ringkv.store.storage.table.MergePolicy.Merge;
import io.ringkv.store.storage.table.MergePolicy.Reason;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Carries out the merges of one store in steps. A step writes one table, and takes its key range out of the merged runs
 * in the same manifest. So a merge of any size needs room for a few tables, and can end after any step. Thread-safe.
 *
 * <p>Invariant: a step changes the record of no key. Flushes only add newer runs, and nothing else changes the existing
 * ones, so the runs that a step has read are still the same when it replaces them.
 */
public final class Merger {
    private static final Logger LOG = LoggerFactory.getLogger(Merger.class);

    /** Refuses a merge that the disk may have no room for. */
    @FunctionalInterface
    public interface SpaceCheck {
        void require(long bytes) throws IOException;

        /** The same for a merge that may use the space which is reserved for the log. */
        default void requireWithReserve(long bytes) throws IOException {
            require(bytes);
        }
    }

    private final LayeredStore store;
    private final TableFiles files;
    private final ReentrantLock lock = new ReentrantLock(true);

    /**
     * What is left of the merges that have begun. The first has interrupted the others, and takes only runs that are
     * newer than theirs.
     */
    private final Deque<Merge> begun = new ArrayDeque<>();

    private volatile boolean isStopped;
    private volatile boolean waitsForRoom;

    /** A store must have only one. Close it before the store. */
    public Merger(LayeredStore store) {
        this.store = store;
        this.files = store.files;
    }

    /**
     * Carries out the next step of the merges that {@link MergePolicy} asks for.
     *
     * @return false if no merge is due
     * @throws IOException if the disk has no room or fails; the store is unchanged then
     * @throws StoreException if a table or the manifest is damaged
     */
    public boolean step(boolean eagerly, SpaceCheck space) throws IOException {
        lock.lock();
        try {
            if (isStopped) {
                return false;
            } else if (begun.isEmpty()) {
                store.regroup(files.policy::joined);
            } else {
                store.regroup(runs -> runs.stream().filter(this::isInUse).toList());
            }
            LayeredStore.Flushed flushed = store.acquireFlushed();
            try {
                Merge merge = nextIfRoom(flushed, eagerly, space);
                if (merge != null) {
                    byte[] end = write(merge, flushed, eagerly);
                    begun.pop();
                    if (KeyRange.isBelow(end, merge.range().end())) {
                        begun.push(new Merge(
                                merge.reason(),
                                merge.runs(),
                                new KeyRange(end, merge.range().end())));
                    }
                }
                return merge != null;
            } finally {
                flushed.layers().release(Runnable::run);
            }
        } finally {
            lock.unlock();
        }
    }

    private boolean isInUse(Run run) {
        return !run.slices().isEmpty()
                || begun.stream().anyMatch(merge -> merge.runs().contains(run.id()));
    }

    /** Whether the disk had no room for the last step. */
    public boolean waitsForRoom() {
        return waitsForRoom;
    }

    private @Nullable Merge nextIfRoom(LayeredStore.Flushed flushed, boolean eagerly, SpaceCheck space)
            throws IOException {
        try {
            Merge merge = next(flushed, eagerly, space);
            waitsForRoom = false;
            return merge;
        } catch (IOException noRoom) {
            waitsForRoom = true;
            throw noRoom;
        }
    }

    /** Returns the first of {@link #begun}, after it has added any merge that is due. */
    private @Nullable Merge next(LayeredStore.Flushed flushed, boolean eagerly, SpaceCheck space) throws IOException {
        List<Run> runs = flushed.layers().runs;
        Merge running = begun.peek();
        if (running != null) {
            try {
                requireRoom(
                        running, Math.min(flushed.liveBytes(), files.policy.tableBytes(flushed.liveBytes())), space);
            } catch (IOException noRoom) {
                // The next step may then choose a merge that needs less room.
                begun.clear();
                throw noRoom;
            }
            return flushed.policy()
                    .tooManyRuns(runs.subList(0, firstRunOf(running, runs)))
                    .map(this::begin)
                    .orElse(running);
        }
        IOException noRoom = null;
        for (Merge merge : flushed.policy().due(new MergePolicy.Layout(runs, flushed.liveBytes(), eagerly))) {
            try {
                requireRoom(
                        merge, Math.min(flushed.liveBytes(), flushed.policy().roomFor(merge, runs)), space);
                return begin(merge);
            } catch (IOException e) {
                noRoom = e;
            }
        }
        if (noRoom != null) {
            throw noRoom;
        }
        return null;
    }

    /**
     * Only the rewrite of a single table is sure to give back at once what it takes from the reserve. The next one
     * waits until no snapshot holds the replaced table.
     */
    private void requireRoom(Merge merge, long bytes, SpaceCheck space) throws IOException {
        if (merge.reason() == Reason.LOW_SPACE && store.replacedLinkedBytes() == 0) {
            space.requireWithReserve(bytes);
        } else {
            space.require(bytes);
        }
    }

    private Merge begin(Merge merge) {
        // Small runs are merged after almost every flush.
        LOG.atLevel(merge.reason() == Reason.RUNS ? Level.DEBUG : Level.INFO)
                .log(
                        "event=merge store={} reason={} runs={}",
                        files.manifest().getParent(),
                        merge.reason(),
                        merge.runs().size());
        begun.push(merge);
        return merge;
    }

    private static int firstRunOf(Merge merge, List<Run> runs) {
        return runs.stream().map(Run::id).toList().indexOf(merge.runs().get(0));
    }

    /** Carries out one step, and returns the key before which it has ended. */
    private byte[] write(Merge merge, LayeredStore.Flushed flushed, boolean eagerly) throws IOException {
        List<Run> runs = flushed.layers().runs;
        int first = firstRunOf(merge, runs);
        int count = merge.runs().size();
        List<Run> newer = runs.subList(0, first);
        List<Run> older = runs.subList(first + count, runs.size());
        byte[] end = flushed.policy().stepLimit(merge, runs.get(first + count - 1));
        KeyRange read = new KeyRange(merge.range().from(), end);
        List<StoreCursor> inputs = runs.subList(first, first + count).stream()
                .<StoreCursor>map(run -> run.new Cursor(read))
                .toList();
        MergedCursor entries = new MergedCursor(inputs, null, true);
        try (RunWriter writer = new RunWriter(files, flushed.liveBytes(), flushed.policy().format)) {
            writer.useReserveIf(merge.reason() == Reason.LOW_SPACE);
            if (!eagerly && !store.areMergesBehind()) {
                writer.follow(store.counters.pace());
            }
            while (entries.next()) {
                if (isStopped) {
                    throw new CancellationException("The store is closing.");
                } else if (writer.isTableFull()) {
                    end = entries.key();
                    break;
                }
                Run.Cursor source = (Run.Cursor) Objects.requireNonNull(entries.source());
                if (merge.reason() != Reason.LOW_SPACE || source.equals(inputs.get(count - 1))) {
                    source.table().obsoleteEntries.incrementAndGet();
                    copy(entries.key(), entries.record(), newer, older, writer);
                }
            }
            KeyRange done = new KeyRange(merge.range().from(), end);
            boolean isAll = count == runs.size() && merge.reason() != Reason.LOW_SPACE && done.covers(KeyRange.ALL);
            if (writer.isEmpty()
                    && runs.stream()
                            .allMatch(run -> replace(run, merge, done, List.of())
                                    .slices()
                                    .isEmpty())) {
                // A manifest names at least one table.
                writer.startTable();
            }
            Run written = writer.finish();
            if (isAll) {
                requireDigest(written, flushed);
            }
            store.install(
                    written,
                    current -> current.stream()
                            .map(run -> replace(run, merge, done, written.slices()))
                            .toList());
            store.counters.countMergeStep(Run.bytesOf(List.of(written)));
        }
        return end;
    }

    private static void copy(byte[] key, byte[] record, List<Run> newer, List<Run> older, RunWriter writer)
            throws IOException {
        long hash = newer.isEmpty() && older.isEmpty() ? 0 : BloomFilter.hash(key);
        if (!ChangeSet.isTombstone(record) || Run.newestThatMayHave(older, key, hash) != null) {
            writer.add(key, record);
            if (Run.newestThatMayHave(newer, key, hash) != null) {
                writer.markObsolete();
            }
        }
    }

    private static Run replace(Run run, Merge merge, KeyRange done, List<Slice> written) {
        return merge.rewrites(run) ? run.replacing(done, merge.isTarget(run) ? written : List.of()) : run;
    }

    private static void requireDigest(Run all, LayeredStore.Flushed flushed) {
        try {
            Table.requireDigest(
                    all.tables().map(table -> table.digest).reduce(Digest::plus).orElseThrow(), flushed.recordDigest());
        } catch (StoreException e) {
            all.tables().forEach(table -> table.store.close());
            throw e;
        }
    }

    /** Cancels the running step and all later ones. */
    public void stop() {
        isStopped = true;
    }

    public boolean isStopped() {
        return isStopped;
    }

    /** Like {@link #stop}, and waits for the running step. */
    public void close() {
        stop();
        lock.lock();
        try {
            begun.clear();
        } finally {
            lock.unlock();
        }
    }
}
