package io.ringkv.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The position of a watch in a token range that lies within one shard. It has at most one request in flight or one page
 * buffered.
 *
 * <p>Invariant: the events that were handed over or are buffered are exactly the matching changes up to {@code revision}.
 * The two change together, from one reply. Runs on the client's event loop.
 */
final class WatchedRange {
    /** In place of a revision: the watch begins at the shard's current one. */
    static final long NOW = -1;

    /** A leader answers within a second, so the request moves to another replica after this time. */
    private static final Duration SILENCE = Duration.ofSeconds(3);

    private static final Duration RETAIN_EVERY = Duration.ofMinutes(10);
    private static final long RETRY_MILLIS = 200;

    private final Calls calls;
    private final WatchRequest request;
    private final List<WatchEvent> events = new ArrayList<>();
    private TokenRange range;
    private long revision;
    private @Nullable ByteString listFrom;
    private @Nullable Long retainedNanos;
    private long answeredNanos;
    private boolean busy;
    private WatchEvent.@Nullable HistoryGone gone;

    WatchedRange(Calls calls, WatchRequest request, TokenRange range, long revision, boolean listing) {
        this.calls = calls;
        this.request = request;
        this.range = range;
        this.revision = revision;
        this.listFrom = listing ? Operations.view(request.key()) : null;
    }

    /** Whether the shard keeps history, and the revision is fixed. */
    boolean hasBegun() {
        return retainedNanos != null;
    }

    boolean isListing() {
        return listFrom != null;
    }

    boolean hasEvents() {
        return !events.isEmpty() || gone != null;
    }

    boolean isIdle() {
        return !busy && !hasEvents();
    }

    boolean isConnected() {
        return calls.nanos() - answeredNanos < SILENCE.toNanos();
    }

    Optional<WatchEvent.HistoryGone> gone() {
        return Optional.ofNullable(gone);
    }

    void handOver(List<WatchEvent> batch, Map<TokenRange, Long> revisions) {
        batch.addAll(events);
        events.clear();
        addPosition(revisions);
    }

    void addPosition(Map<TokenRange, Long> revisions) {
        revisions.put(range, revision);
    }

    /** Gives up the tokens that the shard map places on other shards than the last token. They keep their position. */
    Optional<WatchedRange> splitOff() {
        ShardRoute route = calls.core().router().route(range.endInclusive());
        if (route == null || route.record().range().contains(range)) {
            return Optional.empty();
        }
        Token boundary = route.record().range().startExclusive();
        WatchedRange lower =
                new WatchedRange(calls, request, new TokenRange(range.startExclusive(), boundary), revision, false);
        lower.listFrom = listFrom;
        lower.retainedNanos = retainedNanos;
        lower.answeredNanos = answeredNanos;
        range = new TokenRange(boundary, range.endInclusive());
        return Optional.of(lower);
    }

    /** Sends the next request. A curable failure is reported after a pause. Call {@link #stepped} afterwards. */
    CompletableFuture<Boolean> step() {
        busy = true;
        return request()
                .exceptionallyCompose(failure -> isCurable(failure)
                        ? calls.pause(RETRY_MILLIS).thenCompose(over -> CompletableFuture.failedFuture(failure))
                        : CompletableFuture.failedFuture(failure));
    }

    void stepped() {
        busy = false;
    }

    static boolean isCurable(Throwable failure) {
        ErrorCode code = Calls.codeOf(failure);
        return code == ErrorCode.RANGE_CHANGED || (Calls.isTransient(failure) && code != ErrorCode.TOO_MANY_WATCHES);
    }

    private CompletableFuture<Boolean> request() {
        io.ringkv.rpc.TokenRange tokens = ShardMapMessages.toMessage(range);
        ByteString key = Operations.view(request.key());
        if (retainedNanos == null || calls.nanos() - retainedNanos > RETAIN_EVERY.toNanos()) {
            return send(
                    OperationType.OPERATION_TYPE_RETAIN,
                    RetainOp.newBuilder().setRange(tokens).build(),
                    this::retained);
        }
        if (listFrom != null) {
            ScanOp.Builder scan = ScanOp.newBuilder().setStart(listFrom).setPrefix(key);
            scan.setEnd(
                    request.isPrefix()
                            ? ByteString.EMPTY
                            : Operations.view(request.key().successor()));
            return send(
                    OperationType.OPERATION_TYPE_SCAN_AT,
                    ScanAtOp.newBuilder()
                            .setScan(scan)
                            .setRange(tokens)
                            .setRevision(revision)
                            .build(),
                    this::listed);
        }
        ChangesOp changes = ChangesOp.newBuilder()
                .setKey(key)
                .setPrefix(request.isPrefix())
                .setRange(tokens)
                .setAfterRevision(revision)
                .build();
        return send(OperationType.OPERATION_TYPE_CHANGES, changes, this::changed);
    }

    /** Uses the bulk stream, so that waiting watches do not use up the credit of small requests. */
    private CompletableFuture<Boolean> send(OperationType type, MessageLite body, Page page) {
        Duration timeout = hasBegun() ? SILENCE : request.timeout();
        OperationRequest operation = new OperationRequest(
                type,
                body.toByteString(),
                Target.key(range.endInclusive()),
                io.ringkv.rpc.Consistency.CONSISTENCY_LINEARIZABLE,
                true,
                timeout);
        return calls.call(operation, (reply, shard) -> {
            answeredNanos = calls.nanos();
            ErrorCode code = ErrorCode.ofWire(reply.getCode());
            // A shard lacks the revision only if it was restored from an older copy.
            if (code == ErrorCode.HISTORY_GONE || code == ErrorCode.REVISION_NOT_REACHED) {
                gone = new WatchEvent.HistoryGone(range, reply.getRevision());
            } else {
                Replies.succeed(reply);
                page.take(reply);
            }
            return true;
        });
    }

    private void retained(Reply reply) {
        retainedNanos = calls.nanos();
        revision = revision == NOW ? reply.getRevision() : revision;
    }

    private void listed(Reply reply) throws InvalidProtocolBufferException {
        ScanResult page = ScanResult.parseFrom(reply.getBody());
        page.getEntriesList().forEach(entry -> events.add(new WatchEvent.Listed(Replies.keyValue(entry))));
        listFrom = page.getMore() ? page.getNextStart() : null;
    }

    private void changed(Reply reply) throws InvalidProtocolBufferException {
        ChangesResult.parseFrom(reply.getBody()).getChangesList().forEach(change -> events.add(Replies.event(change)));
        revision = reply.getRevision();
    }

    private interface Page {
        void take(Reply reply) throws InvalidProtocolBufferException;
    }
}
