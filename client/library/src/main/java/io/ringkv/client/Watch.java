package io.ringkv.client;

import io.ringkv.client.wiring.CallbackThreads;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reports every change of a key or prefix once, and in order for each key, or else {@link WatchEvent.HistoryGone}. It
 * continues by itself after leader changes, moves and outages. It reads ahead of a slow consumer by a bounded amount,
 * and then lags. It sends requests until it is closed.
 *
 * <p>One consumer at a time may use either {@link #next} or the iterator; any thread may close it.
 */
public final class Watch implements Iterable<WatchEvent>, AutoCloseable {
    private static final long BATCH_NANOS = 1_000_000_000;

    private final Calls calls;
    private final ClusterId cluster;
    private final List<WatchedRange> ranges = new ArrayList<>();
    private final CompletableFuture<Watch> started = new ClientFuture<>();
    private final Events events = new Events();
    private final AtomicLong bufferedBytes = new AtomicLong();
    private final long startDeadlineNanos;
    private volatile boolean closed;
    private volatile boolean hasMemoryLimit;
    private volatile LongPredicate memory = bytes -> true;
    private volatile Optional<WatchCursor> initialCursor = Optional.empty();

    // Only on the event loop.
    private boolean listing;
    private int turn;
    private @Nullable CompletableFuture<WatchBatch> pending;
    private @Nullable WatchBatch undelivered;
    private @Nullable Throwable failure;

    private Watch(Calls calls, WatchBatcher batcher, WatchRequest request, ShardMap map) {
        this.calls = calls;
        this.cluster = map.cluster();
        this.listing = request.listing() && request.cursor().isEmpty();
        this.startDeadlineNanos = calls.nanos() + request.timeout().toNanos();

        TokenRange wanted = request.filter().span().tokens();
        request.cursor()
                .map(cursor -> cursor.rangesFor(request, cluster))
                .orElse(Map.of(wanted, WatchedRange.NOW))
                .forEach((range, revision) -> {
                    if (range.intersects(wanted)) {
                        TokenRange tokens = wanted.isFullCircle() ? range : wanted;
                        ranges.add(new WatchedRange(calls, batcher::add, this, request, tokens, revision, listing));
                    }
                });
    }

    static CompletableFuture<Watch> start(Calls calls, WatchBatcher batcher, WatchRequest request) {
        CompletableFuture<Watch> result = new ClientFuture<>();
        var unused = calls.withMap(request.timeout(), map -> {
                    Watch watch = new Watch(calls, batcher, request, map);
                    watch.advance();
                    return watch.started;
                })
                .whenComplete((watch, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else if (!result.complete(watch)) {
                        // The caller has given up waiting, and so never gets the watch to close it.
                        watch.close();
                    }
                });
        return result;
    }

    /**
     * Returns the next events as soon as there are some, or an empty batch after about a second. Fails with
     * HISTORY_GONE after that event, with CLIENT_CLOSED after {@link #close}, and with any error that waiting does not
     * cure. If the future is cancelled or times out, the next call returns its events.
     */
    public CompletableFuture<WatchBatch> next() {
        CompletableFuture<WatchBatch> batch = new ClientFuture<>();
        calls.onLoop(batch, () -> {
            if (pending != null && !pending.isDone()) {
                batch.completeExceptionally(new IllegalStateException("the previous batch has not arrived yet"));
                return;
            }
            pending = batch;
            calls.core().track(batch, Duration.ofNanos(BATCH_NANOS), this::deliver);
            // Deferred, because a consumer that calls this from a callback would otherwise recurse.
            calls.core().loop().later(this::advance);
        });
        return batch;
    }

    /** The position before the first event; empty if the watch begins with a listing. */
    public Optional<WatchCursor> initialCursor() {
        return initialCursor;
    }

    /** About how much memory the changes take that have arrived and are not yet part of a batch. */
    public long bufferedBytes() {
        return bufferedBytes.get();
    }

    /**
     * Bounds the memory of many watches together. The client's event loop asks the predicate before it keeps a page of
     * this many bytes. A refused page is fetched again while the consumer waits, so no change is lost.
     */
    public void limitMemory(LongPredicate admitsBytes) {
        memory = admitsBytes;
        hasMemoryLimit = true;
    }

    boolean hasMemoryLimit() {
        return hasMemoryLimit;
    }

    boolean admits(long bytes) {
        return bytes == 0 || memory.test(bytes);
    }

    void charge(long bytes) {
        bufferedBytes.addAndGet(bytes);
    }

    /**
     * Returns the blocking iterator, always the same one. It ends after {@link WatchEvent.HistoryGone}, or when the
     * watch is closed.
     */
    @Override
    public Iterator<WatchEvent> iterator() {
        return events;
    }

    /** Ends the watch. */
    @Override
    public void close() {
        closed = true;
        calls.core().runIfOpen(() -> end(new RingKvException(ErrorCode.CLIENT_CLOSED, "The watch was closed")));
    }

    /** Hands over what has arrived, and sends the requests that are due. */
    void advance() {
        if (pending != null && undelivered != null && !closed) {
            deliver();
        } else if (failure != null) {
            end(failure);
        } else if (!started.isDone() && ranges.stream().allMatch(WatchedRange::hasBegun)) {
            initialCursor = cursor();
            started.complete(this);
        } else if (pending != null && (hasEvents() || (listing && isListed()))) {
            deliver();
        }
        // A range that splits adds to the list.
        for (int i = 0; i < ranges.size(); i++) {
            ranges.get(i).advance();
        }
    }

    void add(WatchedRange splitOff) {
        ranges.add(splitOff);
        splitOff.advance();
    }

    void failed(Throwable error) {
        boolean mayWait = started.isDone() || startDeadlineNanos - calls.nanos() > 0;
        if (mayWait && WatchedRange.isCurable(error)) {
            advance();
        } else {
            end(Futures.cause(error));
        }
    }

    boolean hasStarted() {
        return started.isDone();
    }

    boolean hasEnded() {
        return failure != null;
    }

    boolean awaitsListing() {
        return pending != null && listing;
    }

    boolean awaitsChanges() {
        return pending != null && !listing;
    }

    private boolean hasEvents() {
        for (WatchedRange range : ranges) {
            if (range.hasEvents(listing)) {
                return true;
            }
        }
        return false;
    }

    private Optional<WatchCursor> cursor() {
        if (listing) {
            return Optional.empty();
        }
        Map<TokenRange, Long> revisions = new HashMap<>();
        ranges.forEach(range -> revisions.put(range.tokens(), range.position()));
        return Optional.of(new WatchCursor(cluster, revisions));
    }

    private boolean isListed() {
        return ranges.stream().noneMatch(WatchedRange::isListing);
    }

    private void deliver() {
        CompletableFuture<WatchBatch> batch = pending;
        if (batch == null) {
            return;
        }
        pending = null;
        WatchBatch due = undelivered == null ? takeBatch() : undelivered;
        // The ranges have moved past these events, so they must be kept if the consumer has given up the future.
        undelivered = batch.complete(due) ? null : due;
    }

    private WatchBatch takeBatch() {
        List<WatchEvent> due = new ArrayList<>();
        WatchEvent.HistoryGone gone = null;
        boolean isConnected = true;
        long now = calls.nanos();
        for (WatchedRange range : ranges) {
            range.handOver(due, listing);
            gone = gone == null ? range.gone() : gone;
            isConnected &= range.isConnected(now);
        }
        if (gone != null) {
            due.add(gone);
            failure = new RingKvException(
                    ErrorCode.HISTORY_GONE, "The watch has missed changes of the tokens " + gone.range());
        } else if (listing && isListed()) {
            listing = false;
            due.add(new WatchEvent.Synced());
            // No cursor is valid before these changes, so they belong to the batch with the first one.
            ranges.stream().filter(WatchedRange::isBehindListing).forEach(range -> range.handOver(due, false));
        } else if (!listing) {
            turn = (turn + 1) % ranges.size();
            ranges.get(turn).giveTurn();
        }
        return new WatchBatch(due, cursor(), isConnected);
    }

    private void end(Throwable reason) {
        Throwable first = failure == null ? reason : failure;
        failure = first;
        started.completeExceptionally(first);
        CompletableFuture<WatchBatch> batch = pending;
        pending = null;
        if (batch != null) {
            batch.completeExceptionally(first);
        }
    }

    private final class Events implements Iterator<WatchEvent> {
        private Iterator<WatchEvent> batch = Collections.emptyIterator();
        private boolean gone;

        /** Outlasts an interrupted wait, so that its events are not lost. */
        private @Nullable CompletableFuture<WatchBatch> requested;

        @Override
        public boolean hasNext() {
            while (!batch.hasNext() && !gone && !closed) {
                CallbackThreads.checkMayBlock();
                try {
                    requested = requested == null ? Watch.this.next() : requested;
                    batch = BlockingRingKvClient.await(requested, ErrorCode.UNAVAILABLE)
                            .events()
                            .iterator();
                    requested = null;
                } catch (RingKvException e) {
                    if (!closed) {
                        throw e;
                    }
                }
            }
            return batch.hasNext();
        }

        @Override
        public WatchEvent next() {
            if (!hasNext()) {
                throw new NoSuchElementException("the watch has ended");
            }
            WatchEvent event = batch.next();
            gone = event instanceof WatchEvent.HistoryGone;
            return event;
        }
    }
}
