package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.HistorySettings;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.rpc.VersionsResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads earlier values of keys. A shard keeps history while it is watched and for an hour afterwards, while it is
 * backed up, or always after {@link #configure}. Revisions of different shards do not compare. Thread-safe.
 */
public final class ClusterHistory {
    private static final Duration KEEP_MAX = Duration.ofMillis(Limits.MAX_HISTORY_MILLIS);

    private final RingKvClient client;
    private final Calls calls;
    private final Duration timeout;

    ClusterHistory(RingKvClient client, Calls calls, Duration timeout) {
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        this.client = client;
        this.calls = calls;
        this.timeout = timeout;
    }

    /** Returns a view whose requests have this timeout instead of 5 s. */
    public ClusterHistory withTimeout(Duration changed) {
        return new ClusterHistory(client, calls, changed);
    }

    /** Reads a key as it was at a revision of its shard. Fails with HISTORY_GONE or REVISION_NOT_REACHED. */
    public CompletableFuture<Optional<KeyValue>> get(Bytes key, long revision) {
        if (revision < 0) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "The revision is " + revision + "; it must be 0 or more");
        }
        ScanAtOp scan = ScanAtOp.newBuilder()
                .setScan(ScanOp.newBuilder().setStart(Operations.view(key)).setEnd(Operations.view(key.successor())))
                .setRange(ShardMapMessages.toMessage(Operations.rangeOf(key)))
                .setRevision(revision)
                .build();
        // A key that has not changed since needs no history.
        return client.get(key, ReadOptions.defaults().withTimeout(timeout))
                .thenCompose(now -> revision <= now.freshness().revision()
                                && now.entry()
                                        .filter(entry -> entry.modRevision() <= revision)
                                        .isPresent()
                        ? Calls.done(now.entry())
                        : calls.acrossSplits(
                                timeout,
                                () -> calls.succeed(
                                        OperationType.OPERATION_TYPE_SCAN_AT,
                                        scan,
                                        Operations.token(key),
                                        timeout,
                                        (reply, shard) ->
                                                ScanResult.parseFrom(reply.getBody()).getEntriesList().stream()
                                                        .findFirst()
                                                        .map(Replies::keyValue))));
    }

    /** Returns up to {@code limit} of a key's retained changes, newest first. */
    public CompletableFuture<KeyHistory> changes(Bytes key, int limit) {
        return changes(key, limit, 0, true);
    }

    /**
     * Like {@link #changes}, but ends after about 1 MiB. The page is empty if there are no such changes.
     *
     * @param before only changes before this revision; 0 for all
     */
    public CompletableFuture<KeyHistory> page(Bytes key, int limit, long before) {
        if (before < 0) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "The revision is " + before + "; it must be 0 or more");
        }
        return changes(key, limit, before, false);
    }

    private CompletableFuture<KeyHistory> changes(Bytes key, int limit, long before, boolean allPages) {
        LimitChecks.checkKeyLength(key.size());
        if (limit < 1) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The limit is " + limit + "; it must be 1 or more");
        }
        return changes(key, limit, before, allPages, new ArrayList<>());
    }

    private CompletableFuture<KeyHistory> changes(
            Bytes key, int limit, long before, boolean allPages, List<WatchEvent> found) {
        VersionsOp versions = VersionsOp.newBuilder()
                .setKey(Operations.view(key))
                .setBeforeRevision(before)
                .build();
        return versions(calls, versions, timeout).thenCompose(page -> {
            page.getChangesList().stream()
                    .limit(limit - found.size())
                    .map(Replies::event)
                    .forEach(found::add);
            return allPages && page.getMore() && found.size() < limit
                    ? changes(
                            key,
                            limit,
                            page.getChanges(page.getChangesCount() - 1)
                                    .getEntry()
                                    .getModRevision(),
                            true,
                            found)
                    : Calls.done(new KeyHistory(found, page.getFloor(), page.getRetaining()));
        });
    }

    static CompletableFuture<VersionsResult> versions(Calls calls, VersionsOp versions, Duration timeout) {
        return calls.acrossSplits(
                timeout,
                () -> calls.succeed(
                        OperationType.OPERATION_TYPE_VERSIONS,
                        versions,
                        Operations.token(Bytes.wrap(versions.getKey().toByteArray())),
                        timeout,
                        (reply, shard) -> VersionsResult.parseFrom(reply.getBody())));
    }

    /**
     * Sets how all shards keep history. If it fails, some shards may have the new settings; call it again.
     *
     * @param always whether to keep history even while nothing asks for it
     * @param keep how long to keep a change, 1 s to 365 days; the default is 10 min. A shard keeps at most 64 MiB
     */
    public CompletableFuture<Void> configure(boolean always, Duration keep) {
        if (keep.compareTo(Duration.ofSeconds(1)) < 0 || keep.compareTo(KEEP_MAX) > 0) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The time to keep history must be 1 s to 365 days");
        }
        RetainOp.Builder retain = RetainOp.newBuilder()
                .setSettings(HistorySettings.newBuilder().setAlways(always).setKeepMillis(keep.toMillis()));
        return calls.onEveryShard(
                OperationType.OPERATION_TYPE_RETAIN,
                range -> retain.setRange(ShardMapMessages.toMessage(range)).build(),
                timeout);
    }
}
