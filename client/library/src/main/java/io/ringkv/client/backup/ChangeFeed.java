package io.ringkv.client.backup;

import io.ringkv.client.keyspace.IdleKeyspaces;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.ChangeCursor;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.KeyspaceChange;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows the changes of many sources, with one open request each, so that a shard without a leader delays no other.
 * Not thread-safe, except for {@link #await}.
 *
 * <p>Invariant: the listener gets every change of a source in order, until the source ends. A gap ends it, and is never
 * bridged.
 *
 * @param <T> what the user keeps with a source. Both halves of a split inherit it
 */
public final class ChangeFeed<T> {
    /** A source that has caught up rests this long, so that a page has many changes. */
    private static final long REST_MILLIS = 100;

    /** So often a shard is asked which of its idle keyspaces have changed. */
    private static final long IDLE_MILLIS = 1_000;

    private static final Set<ErrorCode> ENDS =
            Set.of(ErrorCode.HISTORY_GONE, ErrorCode.REVISION_NOT_REACHED, ErrorCode.KEYSPACE_NOT_FOUND);

    /** Is called by {@link #poll}. */
    public interface Listener<T> {
        /** These complete the changes in {@code (after, through]}, and may begin those of the next revision. */
        void changed(KeySource source, T tag, long after, long through, List<Change> changes);

        /** The source has lost its history, or was deleted. */
        void ended(KeySource source, T tag, RingKvException reason);

        /** A request has failed, and will be repeated. */
        default void failed(RingKvException failure) {}
    }

    private record Page(List<Change> changes, ChangeCursor end, boolean more) {}

    private final class Cursor {
        final KeySource source;
        final T tag;
        ChangeCursor position;
        long restMillis = REST_MILLIS;
        boolean mayBeIdle;

        @Nullable
        CompletableFuture<Page> page;

        Cursor(KeySource source, T tag, long revision) {
            this.source = source;
            this.tag = tag;
            this.mayBeIdle = !source.isNative();
            this.position = ChangeCursor.after(revision);
        }
    }

    /** The idle keyspaces of one shard. */
    private final class Listing {
        final ShardRecord shard;
        final IdleKeyspaces idle;

        @Nullable
        CompletableFuture<Reply> reply;

        boolean hasListed;

        Listing(ShardRecord shard) {
            this.shard = shard;
            this.idle = new IdleKeyspaces(shard.range());
        }

        void poll(boolean isDue) {
            if (reply == null && (isDue || !hasListed)) {
                reply = shards.call(
                        shard.id(), OperationType.OPERATION_TYPE_KEYSPACE_READ, idle.request(false), timeout);
                var unused = reply.whenComplete((page, failure) -> replies.release());
            }
            CompletableFuture<Reply> arrived = reply;
            if (arrived != null && arrived.isDone()) {
                reply = null;
                hasListed = true;
                try {
                    idle.accept(Waits.result(arrived));
                } catch (RingKvException e) {
                    if (e.code() == ErrorCode.RANGE_CHANGED || ENDS.contains(e.code())) {
                        listings.remove(shard.range());
                        idle.wakeAll(null);
                    } else {
                        listener.failed(e);
                    }
                }
            }
        }
    }

    private final Shards shards;
    private final Duration timeout;
    private final boolean withPrevious;
    private final Listener<T> listener;
    private final Map<KeySource, Cursor> cursors = new LinkedHashMap<>();

    /** The cursors that do not wait in a listing. */
    private final Set<Cursor> active = new LinkedHashSet<>();

    private final Map<TokenRange, Listing> listings = new LinkedHashMap<>();
    private final Semaphore replies = new Semaphore(0);
    private long polledMillis = Long.MIN_VALUE;

    /**
     * With {@code withPrevious}, a change has the entry that it replaced. Only the history has those, and not the
     * replicas' feeds.
     */
    public ChangeFeed(Shards shards, Duration timeout, boolean withPrevious, Listener<T> listener) {
        this.shards = shards;
        this.timeout = timeout;
        this.withPrevious = withPrevious;
        this.listener = listener;
    }

    /** Starts after a revision, unless keys of the source are being followed. */
    public void follow(KeySource source, long revision, T tag) {
        if (overlapping(source).findAny().isEmpty()) {
            Cursor cursor = new Cursor(source, tag, revision);
            cursors.put(source, cursor);
            active.add(cursor);
        }
    }

    /** Null if the source has ended or was split. */
    public @Nullable T tagOf(KeySource source) {
        Cursor cursor = cursors.get(source);
        return cursor == null ? null : cursor.tag;
    }

    /** Whether the listener has all changes up to a cut, except those of sources that have ended. */
    public boolean hasReached(PinnedState state) {
        return state.revisions().entrySet().stream()
                .allMatch(goal ->
                        overlapping(goal.getKey()).allMatch(cursor -> cursor.position.revision() >= goal.getValue()));
    }

    private Stream<Cursor> overlapping(KeySource source) {
        Cursor same = cursors.get(source);
        // Only a shard has parts.
        return same != null || !source.isNative()
                ? Stream.ofNullable(same)
                : cursors.values().stream()
                        .filter(cursor -> cursor.source.contains(source) || source.contains(cursor.source));
    }

    /** Passes on the pages that have arrived, and asks for the next ones. */
    public void poll(long nowNanos) {
        ShardMap map = Cut.completeMap(shards);
        long previous = polledMillis;
        polledMillis = TimeUnit.NANOSECONDS.toMillis(nowNanos);
        for (Listing listing : List.copyOf(listings.values())) {
            listing.poll(polledMillis / IDLE_MILLIS != previous / IDLE_MILLIS);
        }
        for (Cursor cursor : List.copyOf(active)) {
            CompletableFuture<Page> page = cursor.page;
            if (page == null && cursor.mayBeIdle) {
                rest(cursor, map);
            } else if (page == null && polledMillis / cursor.restMillis != previous / cursor.restMillis) {
                request(cursor, map);
            } else if (page != null && page.isDone()) {
                receive(cursor, page, map);
            }
        }
    }

    private void rest(Cursor cursor, ShardMap map) {
        String name = cursor.source.keyspace();
        ShardRecord shard = Objects.requireNonNull(map.shardFor(KeyspaceMessages.tokenOf(name)));
        active.remove(cursor);
        cursor.mayBeIdle = false;
        cursor.restMillis = REST_MILLIS;
        var unused = listings.computeIfAbsent(shard.range(), range -> new Listing(shard))
                .idle
                .await(name, cursor.position.revision())
                .thenRun(() -> active.add(cursor));
    }

    private void remove(Cursor cursor) {
        cursors.remove(cursor.source);
        active.remove(cursor);
    }

    /** Waits until another poll is worthwhile. */
    public void await() {
        try {
            if (replies.tryAcquire(REST_MILLIS, TimeUnit.MILLISECONDS)) {
                replies.drainPermits();
            }
        } catch (InterruptedException e) {
            throw Futures.interrupted(e);
        }
    }

    private void receive(Cursor cursor, CompletableFuture<Page> reply, ShardMap map) {
        cursor.page = null;
        Page page;
        try {
            page = Waits.result(reply);
        } catch (RingKvException e) {
            if (ENDS.contains(e.code())) {
                remove(cursor);
                listener.ended(cursor.source, cursor.tag, e);
            } else if (e.code() != ErrorCode.RANGE_CHANGED) {
                listener.failed(e);
            }
            return;
        }
        ChangeCursor start = cursor.position;
        cursor.mayBeIdle = page.end.equals(start) && !cursor.source.isNative();
        cursor.restMillis = cursor.mayBeIdle ? IDLE_MILLIS : REST_MILLIS;
        if (!page.end.equals(start)) {
            cursor.position = page.end;
            if (page.more) {
                request(cursor, map);
            }
            listener.changed(cursor.source, cursor.tag, start.revision(), page.end.revision(), page.changes);
        }
    }

    private void request(Cursor cursor, ShardMap map) {
        TokenRange range = cursor.source.range();
        ShardRecord owner = Objects.requireNonNull(map.shardFor(range.endInclusive()));
        if (cursor.source.isNative() && !owner.range().contains(range)) {
            // Both halves of a split have the history of the whole.
            remove(cursor);
            map.shards().stream()
                    .filter(half -> range.contains(half.range()))
                    .forEach(half -> follow(KeySource.of(half.range()), cursor.position.revision(), cursor.tag));
            return;
        }
        cursor.page = cursor.source.isNative()
                ? readShard(owner.id(), range, cursor.position)
                : readKeyspace(cursor.source, cursor.position);
        var unused = cursor.page.whenComplete((page, failure) -> replies.release());
    }

    private CompletableFuture<Page> readShard(ShardId shard, TokenRange range, ChangeCursor from) {
        ChangesOp read = from.read(ChangesOp.newBuilder()
                .setPrefix(true)
                .setRange(ShardMapMessages.toMessage(range))
                .setWithPrevious(withPrevious)
                .setFeed(!withPrevious));
        return shards.call(shard, OperationType.OPERATION_TYPE_CHANGES, read, timeout)
                .thenApply(reply -> {
                    ChangesResult page = KeyspaceCalls.body(ChangesResult.parser(), reply);
                    return new Page(page.getChangesList(), ChangeCursor.after(reply, page), page.getMore());
                });
    }

    private CompletableFuture<Page> readKeyspace(KeySource source, ChangeCursor from) {
        KeyspaceReadOp.Builder read = from.read(KeyspaceReadOp.Changes.newBuilder()
                        .setSpan(KeyspaceMessages.ALL_KEYS)
                        .setWithFormer(withPrevious))
                .setId(source.id());
        return shards.keyspace(source.keyspace(), timeout)
                .read(read)
                .thenApply(page -> new Page(
                        page.getChangesList().stream().map(ChangeFeed::toChange).toList(),
                        ChangeCursor.after(page),
                        page.getThrough() < page.getRevision()));
    }

    private static Change toChange(KeyspaceChange change) {
        return Change.newBuilder()
                .setEntry(change.getEntry())
                .setPrevious(change.getFormer())
                .build();
    }
}
