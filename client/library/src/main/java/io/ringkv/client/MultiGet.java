package io.ringkv.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.PendingOperation;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.wiring.ClientCore;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.time.Deadline;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads several keys with one request per shard, or more if the keys or values do not fit into one. If shard ranges
 * change meanwhile, the affected keys are regrouped.
 *
 * <p>Runs on the client's event loop after {@link #start}.
 */
final class MultiGet {

    /** Requests with more keys than this may have large replies, so they use the bulk stream. */
    private static final int SMALL_KEYS = 16;

    /** Maximum total size of the keys in one request. */
    private static final int KEY_BYTES_MAX = Limits.MAX_OPERATION_BYTES / 2;

    private static final long REGROUP_PAUSE_MILLIS = 50;

    private final ClientCore core;
    private final Set<Bytes> keys;
    private final ReadOptions options;
    private final @Nullable Listener listener;
    private final Deadline deadline;
    private final CompletableFuture<MultiGetResult> future = new ClientFuture<>();
    private final Map<Bytes, KeyValue> found = new HashMap<>();
    private final List<ReadFreshness> freshness = new ArrayList<>();
    private int parts;
    private long claim;
    /** Why keys are waiting to be regrouped; null if none are. */
    private @Nullable RingKvException waitsFor;

    /** Sees each reply, on the event loop. */
    interface Listener {
        /** Takes a reply, with the entries of its keys and of earlier replies. */
        void replied(List<Bytes> keys, Map<Bytes, KeyValue> found, Reply reply);
    }

    /** @param listener of a transaction, whose servers are new enough to leave out values */
    MultiGet(ClientCore core, List<Bytes> keys, ReadOptions options, @Nullable Listener listener) {
        this.listener = listener;
        keys.forEach(key -> LimitChecks.checkKeyLength(key.size()));
        this.core = core;
        this.keys = new LinkedHashSet<>(keys);
        this.options = options;
        this.deadline = Deadline.after(core.loop().clock(), options.timeout());
    }

    /** Lets the leader delay the read until this claim is granted. */
    MultiGet after(long claimId) {
        claim = claimId;
        return this;
    }

    CompletableFuture<MultiGetResult> start() {
        core.run(() -> {
            core.track(future, options.timeout(), this::deadlinePassed);
            core.whenMapKnown(future, () -> send(List.copyOf(keys)));
        });
        return future;
    }

    /** A part that is in flight fails by itself now, and knows the cause. */
    private void deadlinePassed() {
        if (parts == 0 || waitsFor != null) {
            expire();
        }
    }

    private void expire() {
        if (waitsFor != null) {
            fail(waitsFor);
            return;
        }
        fail(
                core.router().map() == null
                        ? core.noRoute()
                        : new RingKvException(
                                ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED,
                                "Not all of the " + keys.size() + " keys were read within "
                                        + options.timeout().toMillis() + " ms"));
    }

    private void send(List<Bytes> wanted) {
        Map<ShardId, List<Bytes>> byShard = new TreeMap<>();
        List<Bytes> nowhere = new ArrayList<>();
        for (Bytes key : wanted) {
            ShardRoute route = core.router().route(Operations.token(key));
            if (route == null) {
                nowhere.add(key);
            } else {
                byShard.computeIfAbsent(route.id(), any -> new ArrayList<>()).add(key);
            }
        }
        byShard.forEach(this::sendToShard);
        if (!nowhere.isEmpty()) {
            regroup(nowhere, core.noRoute());
        }
        completeIfDone();
    }

    private void sendToShard(ShardId shard, List<Bytes> shardKeys) {
        List<Bytes> part = new ArrayList<>();
        long bytes = 0;
        for (Bytes key : shardKeys) {
            if (part.size() == Limits.MAX_GET_KEYS || bytes + key.size() > KEY_BYTES_MAX) {
                sendPart(shard, part);
                part = new ArrayList<>();
                bytes = 0;
            }
            part.add(key);
            bytes += key.size();
        }
        sendPart(shard, part);
    }

    private void sendPart(ShardId shard, List<Bytes> part) {
        long remainingMillis = deadline.remainingMillis(core.loop().clock());
        if (remainingMillis == 0) {
            // Fail instead of skipping: a key without a reply would look like a missing key.
            expire();
        }
        if (future.isDone()) {
            return;
        }
        OperationRequest request = new OperationRequest(
                OperationType.OPERATION_TYPE_MULTI_GET,
                Operations.multiGet(part, listener != null && options.metadataOnly()),
                new Target.Shard(shard),
                Operations.toMessage(options.consistency()),
                part.size() > SMALL_KEYS,
                Duration.ofMillis(remainingMillis),
                claim,
                0);
        parts++;
        try {
            core.submit(new Part(request, shard, part));
        } catch (RingKvException e) {
            fail(e);
        }
    }

    private void took(Reply reply, ShardRecord shard) throws InvalidProtocolBufferException {
        Replies.succeed(reply);
        for (Entry entry :
                io.ringkv.rpc.MultiGetResult.parseFrom(reply.getBody()).getEntriesList()) {
            KeyValue read = Replies.keyValue(entry);
            found.put(read.key(), options.metadataOnly() ? withoutValue(read) : read);
        }
        freshness.add(Replies.freshness(reply, shard, options.consistency()));
    }

    private static KeyValue withoutValue(KeyValue read) {
        return new KeyValue(read.key(), Bytes.empty(), read.createRevision(), read.modRevision(), read.version());
    }

    private void refused(ShardId shard, List<Bytes> part, RingKvException failure) {
        if (failure.code() == ErrorCode.FRAME_TOO_LARGE && part.size() > 1) {
            sendPart(shard, part.subList(0, part.size() / 2));
            sendPart(shard, part.subList(part.size() / 2, part.size()));
        } else if (failure.family() == ErrorFamily.STALE || failure.code() == ErrorCode.BATCH_SPANS_SHARDS) {
            regroup(part, failure);
        } else {
            fail(failure);
        }
    }

    /** Retries after a short pause, with the shard map known by then. */
    private void regroup(List<Bytes> again, RingKvException reason) {
        waitsFor = reason;
        parts++;
        core.loop().after(TimeUnit.MILLISECONDS.toNanos(REGROUP_PAUSE_MILLIS), () -> {
            parts--;
            waitsFor = null;
            if (!future.isDone()) {
                send(again);
            }
        });
    }

    private void completeIfDone() {
        if (parts > 0 || future.isDone()) {
            return;
        }
        Map<Bytes, KeyValue> inOrder = new LinkedHashMap<>();
        for (Bytes key : keys) {
            KeyValue read = found.get(key);
            if (read != null) {
                inOrder.put(key, read);
            }
        }
        freshness.sort(Comparator.comparing(ReadFreshness::shard).thenComparing(ReadFreshness::revision));
        future.complete(new MultiGetResult(inOrder, freshness));
    }

    private void fail(RingKvException failure) {
        future.completeExceptionally(failure);
    }

    /** The keys of one request. */
    private final class Part extends PendingOperation {

        private final ShardId shard;
        private final List<Bytes> partKeys;

        Part(OperationRequest request, ShardId shard, List<Bytes> partKeys) {
            super(request);
            this.shard = shard;
            this.partKeys = List.copyOf(partKeys);
        }

        @Override
        protected void succeeded(Reply reply, ShardRecord record) {
            parts--;
            if (future.isDone()) {
                // The read has failed, so further values would only take memory.
                return;
            }
            try {
                took(reply, record);
                if (listener != null) {
                    listener.replied(partKeys, found, reply);
                }
            } catch (RingKvException e) {
                fail(e);
            } catch (InvalidProtocolBufferException e) {
                fail(new RingKvException(ErrorCode.MALFORMED_FRAME, "The reply has a malformed body", e));
            }
            completeIfDone();
        }

        @Override
        protected void failed(RingKvException failure) {
            parts--;
            refused(shard, partKeys, failure);
            completeIfDone();
        }
    }
}
