package io.ringkv.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.WatchedRange.Step;
import io.ringkv.client.operation.ChangeCursor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.KeyFilterIndex;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the RETAIN and CHANGES requests of one user's watches. The ranges that need the same from a shard in one
 * iteration of the event loop share a request. Idle ranges are answered together and so stay together, which makes the
 * number of requests nearly independent of the number of idle watches. Runs on the client's event loop.
 */
final class WatchBatcher {

    private static final int FILTER_BYTES_MAX = 64 << 10;

    /**
     * A watch with a memory limit is asked only once it has a whole revision. So such watches collect larger ones than
     * this in turn.
     */
    private static final int LARGE_REVISION_BYTES = 4 << 20;

    /** @param revision see {@link WatchedRange#sharedRevision} */
    private record Group(Step step, TokenRange tokens, long revision, Duration timeout, boolean previous) {}

    private final Calls calls;
    private List<WatchedRange> queued = new ArrayList<>();

    WatchBatcher(Calls calls) {
        this.calls = calls;
    }

    /** Sends the range's next request soon, and reports the outcome to it. */
    void add(WatchedRange range) {
        if (queued.isEmpty()) {
            calls.core().loop().later(this::flush);
        }
        queued.add(range);
    }

    private void flush() {
        List<WatchedRange> ranges = queued;
        queued = new ArrayList<>();
        long now = calls.nanos();
        Map<Group, List<WatchedRange>> groups = new LinkedHashMap<>();
        for (WatchedRange range : ranges) {
            TokenRange shard = range.fitToShard();
            Group group = new Group(
                    range.step(now), shard, range.sharedRevision(now), range.timeout(), range.wantsPrevious());
            groups.computeIfAbsent(group, first -> new ArrayList<>()).add(range);
        }
        groups.forEach(this::sendInParts);
    }

    private void sendInParts(Group group, List<WatchedRange> ranges) {
        int from = 0;
        int bytes = 0;
        for (int to = 1; to <= ranges.size(); to++) {
            bytes += ranges.get(to - 1).filter().key().size();
            if (to == ranges.size() || to - from == Limits.MAX_WATCH_FILTERS || bytes >= FILTER_BYTES_MAX) {
                send(group, ranges.subList(from, to));
                from = to;
                bytes = 0;
            }
        }
    }

    private void send(Group group, List<WatchedRange> ranges) {
        TokenRange tokens = ranges.size() == 1 ? ranges.get(0).tokens() : group.tokens;
        boolean retains = group.step == Step.RETAIN;
        MessageLite body = retains
                ? RetainOp.newBuilder()
                        .setRange(ShardMapMessages.toMessage(tokens))
                        .build()
                : KeyFilter.toOperation(
                                ranges.stream().map(WatchedRange::filter).toList())
                        .setRange(ShardMapMessages.toMessage(tokens))
                        .setFromNow(group.step == Step.START)
                        .setWithPrevious(group.previous)
                        .setAfterRevision(ranges.stream()
                                .mapToLong(WatchedRange::revision)
                                .min()
                                .orElseThrow())
                        .build();
        CompletableFuture<Reply> sent = body instanceof ChangesOp changes
                ? wholeRevisions(
                        changes, group, ByteString.EMPTY, ranges.stream().anyMatch(WatchedRange::hasMemoryLimit))
                : calls.call(Calls.bulkRequest(
                        OperationType.OPERATION_TYPE_RETAIN, body, tokens.endInclusive(), group.timeout));
        var unused = sent.thenApply(reply -> {
                    answered(group, ranges, reply);
                    return true;
                })
                .exceptionally(failure -> {
                    failed(group, ranges, failure);
                    return false;
                });
    }

    /**
     * Reads changes, and continues a page that ends inside a revision.
     *
     * @param earlier the changes so far as an encoded result; protobuf merges concatenated messages
     * @param needsTurn whether to wait for the other large revisions once this one proves to be large
     */
    private CompletableFuture<Reply> wholeRevisions(
            ChangesOp operation, Group group, ByteString earlier, boolean needsTurn) {
        if (needsTurn && earlier.size() > LARGE_REVISION_BYTES) {
            return calls.core().largeRevisions().run(() -> wholeRevisions(operation, group, earlier, false));
        }
        return calls.call(Calls.bulkRequest(
                        OperationType.OPERATION_TYPE_CHANGES,
                        operation,
                        new Token(operation.getRange().getEndInclusive()),
                        group.timeout))
                .thenCompose(reply -> {
                    if (!group.previous || reply.getCode() != 0) {
                        return Calls.done(reply);
                    }
                    ChangeCursor end = ChangeCursor.after(reply, Replies.body(reply, ChangesResult.parser()));
                    ByteString all = earlier.concat(reply.getBody());
                    return end.isInsideRevision()
                            ? wholeRevisions(end.read(operation.toBuilder()), group, all, needsTurn)
                            : Calls.done(reply.toBuilder().setBody(all).build());
                });
    }

    private void answered(Group group, List<WatchedRange> ranges, Reply reply) {
        long now = calls.nanos();
        if (ranges.size() == 1 && WatchedRange.isGone(reply)) {
            ranges.get(0).lost(reply.getRevision());
            return;
        }
        Replies.succeed(reply);
        if (group.step != Step.POLL) {
            ranges.forEach(range -> range.prepared(group.step, reply.getRevision(), now));
            return;
        }
        ChangesResult page = Replies.body(reply, ChangesResult.parser());
        Map<WatchedRange, List<Change>> matches = new HashMap<>();
        if (page.getChangesCount() > 0) {
            KeyFilterIndex<WatchedRange> index = new KeyFilterIndex<>();
            ranges.forEach(range -> index.add(range.filter(), range));
            for (Change change : page.getChangesList()) {
                index.matching(change.getEntry().getKey())
                        .forEach(range -> matches.computeIfAbsent(range, first -> new ArrayList<>())
                                .add(change));
            }
        }
        ranges.forEach(range ->
                range.polled(matches.getOrDefault(range, List.of()), reply.getRevision(), page.getMore(), now));
    }

    private void failed(Group group, List<WatchedRange> ranges, Throwable failure) {
        ErrorCode code = Calls.codeOf(failure);
        if (WatchedRange.isCurable(failure)) {
            // One pause for all, so that they stay together.
            var unused = calls.pause(WatchedRange.RETRY_MILLIS)
                    .whenComplete((over, closed) ->
                            ranges.forEach(range -> range.failed(group.step, closed == null ? failure : closed)));
        } else if (ranges.size() == 1 || code == ErrorCode.TOO_MANY_WATCHES || code == ErrorCode.CLIENT_CLOSED) {
            ranges.forEach(range -> range.failed(group.step, failure));
        } else {
            // The refusal may concern only some of them, such as a missing right or lost history. Bisection finds
            // those.
            send(group, ranges.subList(0, ranges.size() / 2));
            send(group, ranges.subList(ranges.size() / 2, ranges.size()));
        }
    }
}
