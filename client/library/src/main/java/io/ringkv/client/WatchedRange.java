package io.ringkv.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The position of a watch in a token range that lies within one shard. It follows the shard's changes also while it
 * lists keys or its consumer is busy, so that writes to other keys cannot push its position out of the history.
 *
 * <p>Invariant: the changes that were handed over, are buffered or are part of the listing are exactly the matching
 * ones up to {@code revision}, and all buffered ones are after {@code position}. Runs on the client's event loop.
 */
final class WatchedRange {
    /** In place of a revision: the watch begins at the shard's current one. */
    static final long NOW = -1;

    static final long RETRY_MILLIS = 200;

    /** A leader answers within a second, so the request moves to another replica after this time. */
    private static final Duration SILENCE = Duration.ofSeconds(3);

    private static final long RETAIN_EVERY_NANOS = Duration.ofMinutes(10).toNanos();

    /** The limit for buffered changes that the consumer has not asked for, in all ranges of a watch together. */
    private static final long READ_AHEAD_BYTES = 256 << 10;

    /** Charged for the objects of a buffered change. */
    private static final int CHANGE_BYTES = 128;

    /** What a range asks its shard for. */
    enum Step {
        /** To keep history. */
        RETAIN,
        /** A first revision that includes all acknowledged transactions. */
        START,
        /** The next changes. */
        POLL
    }

    private final Calls calls;
    private final Consumer<WatchedRange> sender;
    private final Watch watch;
    private final WatchRequest request;
    private final KeyFilter filter;
    private final List<WatchEvent> listed = new ArrayList<>();
    private final List<Change> changes = new ArrayList<>();
    private TokenRange range;
    private long revision;
    private long position;
    private long bufferedBytes;
    private @Nullable Long retainedNanos;
    private long answeredNanos;
    private boolean needsStart;
    private boolean isPolling;

    /** Whether the consumer was waiting when the current poll was sent. */
    private boolean wasDemanded;

    /** The size of the last page if it exceeded the limit for reading ahead, or else 0. */
    private long excessBytes;

    /** Whether the next poll counts as demanded, although other ranges keep the consumer from waiting. */
    private boolean hasTurn;

    /** Whether the last poll reached the shard's revision without a matching change. */
    private boolean isQuiet;

    private @Nullable ByteString listFrom;
    private boolean isScanning;

    /** The shard cannot list its keys below this revision. */
    private long floor;

    private WatchEvent.@Nullable HistoryGone gone;

    /** @param sender sends the next request of a range soon, and reports the outcome to it */
    WatchedRange(
            Calls calls,
            Consumer<WatchedRange> sender,
            Watch watch,
            WatchRequest request,
            TokenRange range,
            long revision,
            boolean listing) {
        this.calls = calls;
        this.sender = sender;
        this.watch = watch;
        this.request = request;
        this.filter = request.filter();
        this.range = range;
        this.revision = revision;
        this.position = revision;
        this.needsStart = revision == NOW;
        this.listFrom = listing ? filter.key() : null;
    }

    boolean wantsPrevious() {
        return request.previous();
    }

    boolean hasMemoryLimit() {
        return watch.hasMemoryLimit();
    }

    KeyFilter filter() {
        return filter;
    }

    TokenRange tokens() {
        return range;
    }

    long revision() {
        return revision;
    }

    /** The revision for a cursor. */
    long position() {
        return position;
    }

    /** Whether the shard keeps history, and the first revision is fixed. */
    boolean hasBegun() {
        return retainedNanos != null && !needsStart;
    }

    boolean isListing() {
        return listFrom != null;
    }

    boolean hasEvents(boolean listing) {
        return !(listing ? listed : changes).isEmpty() || gone != null;
    }

    boolean isConnected(long nowNanos) {
        return nowNanos - answeredNanos < SILENCE.toNanos();
    }

    WatchEvent.@Nullable HistoryGone gone() {
        return gone;
    }

    void handOver(List<WatchEvent> batch, boolean listing) {
        if (listing) {
            batch.addAll(listed);
            listed.clear();
        } else if (!changes.isEmpty()) {
            changes.forEach(change -> batch.add(Replies.event(change)));
            discard(change -> true);
        }
    }

    /** Whether later pages were listed after {@code position}, so that a cursor there would repeat their changes. */
    boolean isBehindListing() {
        return position < floor;
    }

    void giveTurn() {
        hasTurn = isFull();
    }

    private boolean isFull() {
        return excessBytes > 0 && watch.bufferedBytes() + excessBytes > READ_AHEAD_BYTES;
    }

    private void charge(long bytes) {
        bufferedBytes += bytes;
        watch.charge(bytes);
    }

    private void discard(Predicate<Change> condition) {
        changes.removeIf(condition);
        charge(bytesOf(changes) - bufferedBytes);
        position = changes.isEmpty() ? revision : position;
    }

    private static long bytesOf(List<Change> page) {
        return page.stream()
                .mapToLong(change -> CHANGE_BYTES + change.getSerializedSize())
                .sum();
    }

    private boolean owns(Entry entry) {
        return range.contains(KeyHash.token(entry.getKey().toByteArray()));
    }

    /**
     * Gives the tokens that the shard map places on other shards than the last token to a new range of the watch, with
     * the same position. Returns the tokens of the shard.
     */
    TokenRange fitToShard() {
        ShardRoute route = calls.core().router().route(range.endInclusive());
        TokenRange shard = route == null ? range : route.record().range();
        if (!shard.contains(range)) {
            TokenRange below = new TokenRange(range.startExclusive(), shard.startExclusive());
            WatchedRange lower = new WatchedRange(calls, sender, watch, request, below, revision, false);
            range = new TokenRange(shard.startExclusive(), range.endInclusive());
            lower.position = position;
            lower.floor = floor;
            lower.listFrom = listFrom;
            lower.needsStart = needsStart;
            lower.retainedNanos = retainedNanos;
            lower.answeredNanos = answeredNanos;
            lower.changes.addAll(changes);
            lower.discard(change -> owns(change.getEntry()));
            discard(change -> !owns(change.getEntry()));
            watch.add(lower);
        }
        return shard;
    }

    /** Sends the requests that are due. */
    void advance() {
        if (gone != null || watch.hasEnded()) {
            return;
        }
        boolean isDemanded = (hasTurn || watch.awaitsChanges()) && changes.isEmpty();
        if (!isPolling && (!isFull() || isDemanded) && (watch.hasStarted() || !hasBegun())) {
            isPolling = true;
            wasDemanded = isDemanded;
            hasTurn = false;
            sender.accept(this);
        }
        if (listFrom != null
                && !isScanning
                && listed.isEmpty()
                && watch.awaitsListing()
                && (revision >= floor || !isPolling)) {
            scan(listFrom);
        }
    }

    Step step(long nowNanos) {
        if (retainedNanos == null || nowNanos - retainedNanos > RETAIN_EVERY_NANOS) {
            return Step.RETAIN;
        }
        return needsStart ? Step.START : Step.POLL;
    }

    /** Ranges share a request if this is equal, so that one that is busy or lags does not burden the idle ones. */
    long sharedRevision(long nowNanos) {
        return !hasBegun() || (isQuiet && isConnected(nowNanos)) ? NOW : revision;
    }

    Duration timeout() {
        return hasBegun() ? SILENCE : request.timeout();
    }

    /** The shard has answered RETAIN or START at this revision. */
    void prepared(Step step, long current, long nowNanos) {
        if (step == Step.START || revision == NOW) {
            revision = current;
            position = current;
            isQuiet = true;
        }
        if (step == Step.START) {
            needsStart = false;
        } else {
            retainedNanos = nowNanos;
        }
        answeredNanos = nowNanos;
        isPolling = false;
        watch.advance();
    }

    /** Takes the matching changes up to a revision. A shared poll may have begun earlier, and cover more tokens. */
    void polled(List<Change> page, long reached, boolean more, long nowNanos) {
        answeredNanos = nowNanos;
        isPolling = false;
        isQuiet = page.isEmpty() && !more && reached >= revision;
        if (page.isEmpty()) {
            excessBytes = 0;
            moveTo(reached);
            advance();
            return;
        }
        List<Change> fresh = page.stream()
                .filter(change -> change.getEntry().getModRevision() > revision && owns(change.getEntry()))
                .toList();
        long bytes = bytesOf(fresh);
        excessBytes = watch.bufferedBytes() + bytes > READ_AHEAD_BYTES ? bytes : 0;
        if (excessBytes == 0 || wasDemanded || watch.awaitsChanges()) {
            if (watch.admits(bytes)) {
                changes.addAll(fresh);
                charge(bytes);
                moveTo(reached);
            } else {
                excessBytes = READ_AHEAD_BYTES + bytes;
            }
        }
        watch.advance();
    }

    private void moveTo(long reached) {
        revision = Math.max(revision, reached);
        position = changes.isEmpty() ? revision : position;
    }

    void lost(long shardFloor) {
        gone = new WatchEvent.HistoryGone(range, shardFloor);
        answeredNanos = calls.nanos();
        watch.advance();
    }

    void failed(Step step, Throwable failure) {
        isPolling = false;
        if (step == Step.START && Calls.codeOf(failure) == ErrorCode.PERMISSION_DENIED) {
            // The first batch reports a missing right.
            needsStart = false;
            watch.advance();
        } else {
            watch.failed(failure);
        }
    }

    static boolean isCurable(Throwable failure) {
        ErrorCode code = Calls.codeOf(failure);
        return code == ErrorCode.RANGE_CHANGED || (Calls.isTransient(failure) && code != ErrorCode.TOO_MANY_WATCHES);
    }

    /** A shard has not reached a revision only if it was restored from an older copy. */
    static boolean isGone(Reply reply) {
        return reply.getCode() == ErrorCode.HISTORY_GONE.number()
                || reply.getCode() == ErrorCode.REVISION_NOT_REACHED.number();
    }

    /**
     * Lists a page. Up to {@code position}, the matching keys are as they were at the start. If the shard has dropped
     * that state, the page is read at the latest revision whose changes are known, and replaces them.
     */
    private void scan(ByteString from) {
        isScanning = true;
        fitToShard();
        long at = position >= floor ? position : revision;
        ScanOp.Builder bounds = ScanOp.newBuilder()
                .setStart(from)
                .setPrefix(filter.key())
                .setEnd(
                        filter.isPrefix()
                                ? ByteString.EMPTY
                                : Operations.view(request.key().successor()));
        ScanAtOp scan = ScanAtOp.newBuilder()
                .setScan(bounds)
                .setRange(ShardMapMessages.toMessage(range))
                .setRevision(at)
                .build();
        var unused = calls.call(
                        Calls.bulkRequest(OperationType.OPERATION_TYPE_SCAN_AT, scan, range.endInclusive(), SILENCE),
                        (reply, shard) -> {
                            scanned(reply, from, at);
                            return true;
                        })
                .exceptionallyCompose(failure ->
                        isCurable(failure) ? calls.pause(RETRY_MILLIS) : CompletableFuture.failedFuture(failure))
                // Deferred, because the request may fail while the watch still iterates over its ranges.
                .whenComplete((done, failure) -> calls.core().loop().later(() -> {
                    isScanning = false;
                    if (failure == null) {
                        watch.advance();
                    } else {
                        watch.failed(failure);
                    }
                }));
    }

    private void scanned(Reply reply, ByteString from, long at) throws InvalidProtocolBufferException {
        answeredNanos = calls.nanos();
        if (isGone(reply)) {
            floor = reply.getRevision();
            if (floor <= at || (floor > revision && !isPolling)) {
                lost(floor);
            }
            return;
        }
        Replies.succeed(reply);
        if (!watch.admits(reply.getBody().size())) {
            return;
        }
        ScanResult page = ScanResult.parseFrom(reply.getBody());
        page.getEntriesList().stream()
                .filter(this::owns)
                .forEach(entry -> listed.add(new WatchEvent.Listed(Replies.keyValue(entry))));
        listFrom = page.getMore() ? page.getNextStart() : null;
        // The later pages are read at this revision or a later one, so they include these changes too.
        floor = Math.max(floor, at);
        discard(change -> change.getEntry().getModRevision() <= at
                && ByteString.unsignedLexicographicalComparator()
                                .compare(change.getEntry().getKey(), from)
                        >= 0);
        if (changes.stream().allMatch(change -> change.getEntry().getModRevision() > at)) {
            position = Math.max(position, at);
        }
    }
}
