package io.ringkv.client.backup;

import com.google.protobuf.MessageLite;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.CutResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Timelines;
import io.ringkv.rpc.TxnOp;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The shards as a backup reads them. Revisions repeat in a cluster that has gone back to a cold copy, so this compares
 * the timelines of each reply with the newest that it has seen. Thread-safe.
 *
 * <p>Invariant: all reads that succeed are of one history. After the first reply of another, all fail with
 * {@code HISTORY_GONE}.
 */
public final class OneHistory implements Shards {
    private static final Set<OperationType> READS = Set.of(
            OperationType.OPERATION_TYPE_SCAN_AT,
            OperationType.OPERATION_TYPE_CHANGES,
            OperationType.OPERATION_TYPE_KEYSPACE_READ);

    private final Shards shards;
    private final Map<TokenRange, Timelines> newest = new LinkedHashMap<>();
    private volatile boolean hasEnded;

    /** @param position of an earlier reader, which the cluster must continue */
    public OneHistory(Shards shards, List<Timelines> position) {
        this.shards = shards;
        position.forEach(seen -> newest.put(ShardMapMessages.fromMessage(seen.getRange()), seen));
    }

    /** The newest state of each token range. It covers all replies so far. */
    public synchronized List<Timelines> position() {
        return List.copyOf(newest.values());
    }

    public boolean hasEnded() {
        return hasEnded;
    }

    /** Whether a shard has reached the later state by way of the earlier one. */
    static boolean continues(Timelines later, Timelines earlier) {
        long end = later.getRevision();
        for (int i = later.getTimelinesCount() - 1; i >= 0 && earlier.getTimelinesCount() > 0; i--) {
            if (later.getTimelines(i).equals(earlier.getTimelines(earlier.getTimelinesCount() - 1))) {
                return earlier.getRevision() <= end;
            }
            end = later.getTimelines(i).getAfterRevision();
        }
        return false;
    }

    private synchronized void see(Timelines state) {
        if (hasEnded || state.getTimelinesCount() == 0) {
            // A reply without timelines may be of a copy from before the first cut, or from before the upgrade.
            hasEnded |=
                    newest.keySet().stream().anyMatch(range -> !state.hasRange() || range.intersects(rangeOf(state)));
            return;
        }
        TokenRange range = rangeOf(state);
        List<TokenRange> met =
                newest.keySet().stream().filter(range::intersects).toList();
        boolean isNewest = true;
        for (TokenRange other : met) {
            // What was seen of a half replaces what was seen before the split.
            boolean isReplaced =
                    met.stream().anyMatch(half -> !half.equals(other) && other.contains(half) && half.contains(range));
            Timelines seen = newest.getOrDefault(other, state);
            if (!isReplaced && !continues(state, seen)) {
                // Replies may overtake each other.
                hasEnded |= !continues(seen, state);
                isNewest = false;
            }
        }
        if (isNewest) {
            newest.put(range, state);
        }
    }

    private static TokenRange rangeOf(Timelines state) {
        return ShardMapMessages.fromMessage(state.getRange());
    }

    private Reply checked(OperationType type, Reply reply) {
        if (type == OperationType.OPERATION_TYPE_CUT) {
            // It does not fail, so that its pin can be removed. The next read fails.
            see(KeyspaceCalls.body(CutResult.parser(), reply).getTimelines());
        } else if (READS.contains(type) && reply.getCode() == 0) {
            see(reply.getTimelines());
            if (hasEnded) {
                throw RingKvException.builder(ErrorCode.HISTORY_GONE)
                        .sentence("The cluster does not continue the history that was read so far")
                        .reason("It may have gone back to a cold copy")
                        .advice("Run the command again")
                        .build();
            }
        }
        return reply;
    }

    @Override
    public CompletableFuture<Reply> call(ShardId shard, OperationType type, MessageLite body, Duration timeout) {
        return shards.call(shard, type, body, timeout).thenApply(reply -> checked(type, reply));
    }

    @Override
    public KeyspaceCalls keyspace(String name, Duration timeout) {
        KeyspaceCalls unchecked = shards.keyspace(name, timeout);
        ShardCalls calls = new ShardCalls() {
            @Override
            public CompletableFuture<Reply> call(OperationRequest request) {
                return unchecked.calls().call(request).thenApply(reply -> checked(request.type(), reply));
            }

            @Override
            public CompletableFuture<Reply> call(Reservation reservation, TxnOp operation, Duration wait) {
                return unchecked.calls().call(reservation, operation, wait);
            }

            @Override
            public CompletableFuture<Reservation> reserve(ShardId shard, Duration wait) {
                return unchecked.calls().reserve(shard, wait);
            }
        };
        return new KeyspaceCalls(calls, name, unchecked.timeout());
    }

    @Override
    public ShardMap map() {
        return shards.map();
    }

    @Override
    public AccessRules users(Duration timeout) {
        return shards.users(timeout);
    }

    @Override
    public void installUsers(AccessRules rules, Duration timeout) {
        shards.installUsers(rules, timeout);
    }
}
