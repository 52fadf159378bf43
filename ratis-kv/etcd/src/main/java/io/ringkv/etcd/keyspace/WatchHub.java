package io.ringkv.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.client.operation.ChangeCursor;
import io.ringkv.client.operation.Turns;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.KeyFilterIndex;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.fairness.Work;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * Delivers the changes of one keyspace. All subscribers that are up to date share one long poll, which rests while the
 * keyspace is idle. One that starts in the past or cannot keep up reads the shard's history on its own until it has
 * caught up, so the port buffers nothing for it.
 *
 * <p>Invariant: a synced subscriber has accepted all its changes up to {@code position}. A subscriber becomes synced
 * only once it has reached that revision. Confined to the port's event loop.
 */
public final class WatchHub {
    private static final int CATCH_UPS_MAX = 4;
    private static final long RETRY_MILLIS = 200;

    /** After this much work on the events of one page, the keyspace's share may hold back the rest. */
    private static final long SLICE_COST = 2 * Work.REQUEST;

    /** After this much, the event loop serves its other connections, even if no share holds the keyspace back. */
    private static final long TASK_COST = 64 * Work.REQUEST;

    private static final int HASHED_BYTES_PER_COST = 32;

    /** The heap that a change and its event take beyond their encoded size. */
    private static final int CHANGE_BYTES = 256;

    private final Function<KeyspaceReadOp.Builder, CompletableFuture<KeyspacePage>> reads;
    private final LongFunction<CompletableFuture<Void>> wakeups;
    private final AdmissionQueue queue;
    private final EventExecutor loop;
    private final Map<KeyFilter, Group> groups = new HashMap<>();
    private final KeyFilterIndex<Group> index = new KeyFilterIndex<>();
    private final Set<Runnable> listeners = new LinkedHashSet<>();

    // Each subscriber is in exactly one of these sets: it follows the shared poll, waits for its turn to read the
    // history, is reading it, or could not take its changes and waits for a retry.
    private final Set<Subscriber> synced = new LinkedHashSet<>();
    private final Set<Subscriber> unsynced = new LinkedHashSet<>();
    private final Set<Subscriber> catchingUp = new HashSet<>();
    private final Set<Subscriber> paused = new LinkedHashSet<>();

    /**
     * Completes when the latest revision that needs several pages is whole. Only one is read at a time, to bound their
     * memory.
     */
    private final Turns largeRevisions = new Turns();

    private CompletableFuture<Void> wakeup = CompletableFuture.allOf();
    private long position;

    /**
     * The last revision of the page that is being delivered, which only those get that were synced before; otherwise 0.
     */
    private long delivering;

    private int catchUps;
    private boolean isPolling;
    private boolean wantsPrevKv;
    private boolean isRetryScheduled;

    WatchHub(
            Function<KeyspaceReadOp.Builder, CompletableFuture<KeyspacePage>> reads,
            LongFunction<CompletableFuture<Void>> wakeups,
            AdmissionQueue queue,
            EventExecutor loop) {
        this.queue = queue;
        this.wakeups = wakeups;
        this.reads = reads;
        this.loop = loop;
    }

    /** Starts to deliver the changes after the revision that the subscriber names. */
    public void add(Subscriber subscriber) {
        enter(subscriber);
        startCatchUps();
    }

    /** Stops all deliveries to the subscriber. Does nothing if it was removed before. */
    public void remove(Subscriber subscriber) {
        leave(subscriber);
        unsynced.remove(subscriber);
        catchingUp.remove(subscriber);
        paused.remove(subscriber);
    }

    public boolean isSynced(Subscriber subscriber) {
        return synced.contains(subscriber);
    }

    /** Returns the revision up to which every synced subscriber has accepted its changes. */
    public long position() {
        return position;
    }

    /** The callbacks that run whenever the position has risen or a subscriber has caught up. */
    public Set<Runnable> listeners() {
        return listeners;
    }

    public EventExecutor loop() {
        return loop;
    }

    /** Ends the rest of an idle keyspace before a write, so that its events need no further round trip. */
    void expectChange() {
        wakeup.complete(null);
    }

    /** Lets the paused subscribers read their changes again, in a later task of the event loop. */
    public void resumeSoon() {
        loop.execute(this::resume);
    }

    private void resume() {
        unsynced.addAll(paused);
        paused.clear();
        startCatchUps();
    }

    private void pause(Subscriber subscriber) {
        leave(subscriber);
        paused.add(subscriber);
        if (!isRetryScheduled) {
            isRetryScheduled = true;
            var unused = loop.schedule(
                    () -> {
                        isRetryScheduled = false;
                        resume();
                    },
                    RETRY_MILLIS,
                    TimeUnit.MILLISECONDS);
        }
    }

    private void enter(Subscriber subscriber) {
        if (isPolling && subscriber.after >= Math.max(position, delivering) && subscriber.sweptFrom.isEmpty()) {
            synced.add(subscriber);
            groups.computeIfAbsent(subscriber.filter(), this::newGroup).members.add(subscriber);
            subscriber.syncChanged(true);
            wantsPrevKv |= subscriber.wantsPrevKv;
        } else {
            unsynced.add(subscriber);
        }
    }

    private Group newGroup(KeyFilter filter) {
        Group group = new Group();
        index.add(filter, group);
        return group;
    }

    private void leave(Subscriber subscriber) {
        if (synced.remove(subscriber)) {
            KeyFilter filter = subscriber.filter();
            Group group = Objects.requireNonNull(groups.get(filter));
            group.members.remove(subscriber);
            if (group.members.isEmpty()) {
                groups.remove(filter);
                index.remove(filter, group);
            }
            subscriber.syncChanged(false);
            subscriber.after = Math.max(subscriber.after, position);
            if (synced.isEmpty()) {
                wakeup.complete(null);
            }
        }
    }

    private void startCatchUps() {
        while (catchUps < CATCH_UPS_MAX && !unsynced.isEmpty()) {
            Subscriber subscriber = unsynced.iterator().next();
            unsynced.remove(subscriber);
            if (!subscriber.isReady()) {
                pause(subscriber);
                continue;
            }
            catchUps++;
            catchingUp.add(subscriber);
            var unused = fetchFor(subscriber)
                    .whenCompleteAsync(
                            (page, failure) -> {
                                catchUps--;
                                if (failure == null) {
                                    caughtUp(subscriber, page);
                                } else if (catchingUp.remove(subscriber)) {
                                    pause(subscriber);
                                    subscriber.failed(failure);
                                }
                                advanced();
                            },
                            loop);
        }
    }

    private void caughtUp(Subscriber subscriber, KeyspacePage page) {
        boolean isAccepted = catchingUp.contains(subscriber) && offer(subscriber, page);
        if (!catchingUp.remove(subscriber)) {
            return;
        }
        if (!isAccepted) {
            pause(subscriber);
            return;
        }
        subscriber.after = page.getThrough();
        subscriber.sweptFrom = page.getNext();
        if (!isPolling && page.getThrough() == page.getRevision()) {
            position = page.getThrough();
            wantsPrevKv = subscriber.wantsPrevKv;
            poll();
        }
        enter(subscriber);
    }

    private static boolean offer(Subscriber subscriber, KeyspacePage page) {
        if (!page.getNext().isEmpty()) {
            return subscriber.acceptPart(page.getChangesList(), subscriber.after + 1);
        }
        return !stopsAtSweep(page, subscriber.after)
                && ((page.getChangesCount() == 0 && subscriber.sweptFrom.isEmpty())
                        || subscriber.accept(page.getChangesList(), page.getThrough()));
    }

    private static boolean stopsAtSweep(KeyspacePage page, long after) {
        return page.getThrough() == after && page.getRevision() > after;
    }

    private void poll() {
        isPolling = true;
        wakeup = wakeups.apply(position);
        if (wakeup.isDone()) {
            read();
            return;
        }
        var unused = wakeup.whenCompleteAsync(
                (woken, failure) -> {
                    if (failure == null && !synced.isEmpty()) {
                        read();
                        return;
                    }
                    if (failure != null) {
                        failed(failure);
                    }
                    isPolling = false;
                    advanced();
                },
                loop);
    }

    private void failed(Throwable failure) {
        List<Subscriber> all = List.copyOf(synced);
        all.forEach(this::pause);
        // A subscriber may be ahead of the failed poll, so each learns from its own read whether its history is gone.
        if (!Futures.hasCode(failure, ErrorCode.HISTORY_GONE)) {
            all.forEach(subscriber -> subscriber.failed(failure));
        }
    }

    private void read() {
        boolean hasPrevKv = wantsPrevKv;
        var unused = fetch(
                        ChangeCursor.after(position),
                        KeyspaceReadOp.Changes.newBuilder()
                                .setSpan(KeyspaceMessages.ALL_KEYS)
                                .setWithFormer(hasPrevKv)
                                .setWait(true))
                .whenCompleteAsync(
                        (page, failure) -> {
                            if (failure == null && stopsAtSweep(page, position)) {
                                // Each reads that revision on its own, so that only those whose keys it deletes wait
                                // for it.
                                unsynced.addAll(synced);
                                List.copyOf(synced).forEach(this::leave);
                            } else if (failure == null) {
                                delivering = page.getThrough();
                                distribute(new Delivery(page, hasPrevKv));
                                return;
                            } else {
                                failed(failure);
                            }
                            polled();
                        },
                        loop);
    }

    private void polled() {
        isPolling = false;
        if (!synced.isEmpty()) {
            poll();
        }
        advanced();
    }

    private void advanced() {
        startCatchUps();
        List.copyOf(listeners).forEach(Runnable::run);
    }

    /** Goes on in slices, for each of which the keyspace is charged. */
    private void distribute(Delivery delivery) {
        long taskCost = 0;
        while (!delivery.isDone()) {
            if (taskCost >= TASK_COST) {
                // Unlike a plain task, a scheduled one runs only after the loop has read its sockets.
                var unused = loop.schedule(() -> distribute(delivery), 0, TimeUnit.NANOSECONDS);
                return;
            }
            long cost = 0;
            while (!delivery.isDone() && cost < SLICE_COST) {
                cost += delivery.step();
            }
            taskCost += cost;
            if (!queue.sent(cost, () -> distribute(delivery))) {
                return;
            }
        }
        position = delivering;
        delivering = 0;
        polled();
    }

    /** The synced subscribers with one filter. */
    private static final class Group {
        final Set<Subscriber> members = new LinkedHashSet<>(2);
    }

    /**
     * One page on its way to the subscribers. A step takes one change or one subscriber, so none takes time that grows
     * with the product of their numbers.
     */
    private final class Delivery {
        private final KeyspacePage page;
        private final boolean hasPrevKv;

        /** The changes that each group's filter matches. */
        private final Map<Group, BitSet> matches = new LinkedHashMap<>();

        private final Deque<Group> waitingGroups = new ArrayDeque<>();
        private final Deque<Subscriber> waitingMembers = new ArrayDeque<>();
        private BitSet candidates = new BitSet();
        private int matched;

        Delivery(KeyspacePage page, boolean hasPrevKv) {
            this.page = page;
            this.hasPrevKv = hasPrevKv;
        }

        boolean isDone() {
            return matched == page.getChangesCount() && waitingGroups.isEmpty() && waitingMembers.isEmpty();
        }

        /** Returns its cost. */
        long step() {
            if (matched < page.getChangesCount()) {
                return match(matched++);
            }
            if (!waitingMembers.isEmpty()) {
                return deliver(waitingMembers.remove());
            }
            Group next = waitingGroups.remove();
            candidates = Objects.requireNonNull(matches.remove(next));
            waitingMembers.addAll(next.members);
            return Work.WATCH_COMPARISON;
        }

        private long match(int at) {
            ByteString key = page.getChanges(at).getEntry().getKey();
            List<Group> found = index.matching(key);
            for (Group group : found) {
                if (matches.putIfAbsent(group, new BitSet(0)) == null) {
                    waitingGroups.add(group);
                }
                Objects.requireNonNull(matches.get(group)).set(at);
            }
            // The index hashes the key once for each length of a prefix.
            return Work.WATCH_COMPARISON * (1 + found.size())
                    + (long) Math.min(groups.size(), key.size()) * key.size() / HASHED_BYTES_PER_COST;
        }

        /** A subscriber may have left and caught up since the page has arrived. */
        private long deliver(Subscriber subscriber) {
            if (!isSynced(subscriber) || subscriber.after >= page.getThrough()) {
                return Work.WATCH_COMPARISON;
            }
            if ((subscriber.wantsPrevKv && !hasPrevKv) || !subscriber.isReady()) {
                return leaveIfMatched(subscriber);
            }
            long cost = Work.WATCH_COMPARISON * candidates.cardinality();
            List<KeyspaceChange> changes = candidates.stream()
                    .mapToObj(page::getChanges)
                    .filter(change -> isFor(subscriber, change))
                    .toList();
            if (changes.isEmpty()) {
                return cost;
            }
            if (subscriber.accept(changes, page.getThrough())) {
                subscriber.after = page.getThrough();
            } else if (isSynced(subscriber)) {
                pause(subscriber);
            }
            for (KeyspaceChange change : changes) {
                cost += Work.WATCH_EVENT + change.getSerializedSize();
            }
            return cost + Work.WATCH_REPLY;
        }

        /** Lets a subscriber that cannot take its changes from this page read them on its own. */
        private long leaveIfMatched(Subscriber subscriber) {
            long cost = 0;
            for (int at = candidates.nextSetBit(0);
                    at >= 0 && isSynced(subscriber);
                    at = candidates.nextSetBit(at + 1)) {
                cost += Work.WATCH_COMPARISON;
                if (isFor(subscriber, page.getChanges(at))) {
                    leave(subscriber);
                    // The next catch-up pauses it if it is not ready.
                    unsynced.add(subscriber);
                }
            }
            return cost;
        }

        private static boolean isFor(Subscriber subscriber, KeyspaceChange change) {
            Entry entry = change.getEntry();
            return entry.getModRevision() > subscriber.after
                    && KeyspaceMessages.contains(subscriber.span, entry.getKey());
        }
    }

    private CompletableFuture<KeyspacePage> fetchFor(Subscriber subscriber) {
        KeyspaceReadOp.Changes.Builder changes =
                KeyspaceReadOp.Changes.newBuilder().setSpan(subscriber.span).setWithFormer(subscriber.wantsPrevKv);
        return fetch(new ChangeCursor(subscriber.after, 0, subscriber.sweptFrom), changes)
                .thenCompose(page -> page.getNext().isEmpty() || subscriber.takesParts(subscriber.after + 1)
                        ? CompletableFuture.completedFuture(page)
                        : largeRevisions.run(() -> collectSwept(subscriber, changes, page)));
    }

    /** Adds the other swept keys to the first page of a revision. The result is still a part if they are too many. */
    private CompletableFuture<KeyspacePage> collectSwept(
            Subscriber subscriber, KeyspaceReadOp.Changes.Builder changes, KeyspacePage first) {
        KeyspacePage.Builder whole = first.toBuilder();
        long[] bytes = {heapBytesOf(first)};
        return new KeyspacePager(
                        first.getNext(), from -> reads.apply(new ChangeCursor(subscriber.after, 0, from).read(changes)))
                .forEachWhile(
                        page -> {
                            whole.clearNext().mergeFrom(page);
                            bytes[0] += heapBytesOf(page);
                        },
                        () -> bytes[0] <= subscriber.revisionBytesMax() && catchingUp.contains(subscriber))
                .thenApply(last -> whole.build());
    }

    private static long heapBytesOf(KeyspacePage page) {
        return page.getSerializedSize() + (long) CHANGE_BYTES * page.getChangesCount();
    }

    /** Reads the next changes, in whole revisions except for their swept keys. */
    private CompletableFuture<KeyspacePage> fetch(ChangeCursor from, KeyspaceReadOp.Changes.Builder changes) {
        return reads.apply(from.read(changes)).thenCompose(page -> {
            if (page.getSkip() == 0) {
                return CompletableFuture.completedFuture(page);
            }
            if (page.getThrough() > from.revision()) {
                return CompletableFuture.completedFuture(page.toBuilder()
                        .clearChanges()
                        .addAllChanges(page.getChangesList().stream()
                                .filter(change -> change.getEntry().getModRevision() <= page.getThrough())
                                .toList())
                        .build());
            }
            return largeRevisions.run(() -> complete(from, changes, page.toBuilder()));
        });
    }

    private CompletableFuture<KeyspacePage> complete(
            ChangeCursor from, KeyspaceReadOp.Changes.Builder changes, KeyspacePage.Builder part) {
        return part.getSkip() == 0
                ? CompletableFuture.completedFuture(part.build())
                : reads.apply(new ChangeCursor(from.revision(), part.getSkip(), from.sweptFrom()).read(changes))
                        .thenCompose(
                                page -> complete(from, changes, part.clearSkip().mergeFrom(page)));
    }
}
