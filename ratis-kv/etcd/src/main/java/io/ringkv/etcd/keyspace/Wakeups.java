package io.ringkv.etcd.keyspace;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.IdleKeyspaces;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.support.FailureStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Lets the hubs of idle keyspaces share one long poll for each shard. Confined to the port's event loop. */
public final class Wakeups {
    /** A keyspace that changes more often keeps its own poll, which saves its events a round trip. */
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** Replies that concern no waiter are this far apart on average, so that many busy neighbours cause few polls. */
    private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * So many of them may follow each other at once, as the first list and the first changes of a few neighbours do.
     */
    private static final int BURST = 4;

    private final Supplier<Shards> shards;
    private final Supplier<Optional<ShardMap>> maps;
    private final EventExecutor loop;
    private final NanoClock clock;
    private final Map<TokenRange, Poll> polls = new HashMap<>();

    public Wakeups(Supplier<Shards> shards, Supplier<Optional<ShardMap>> maps, EventExecutor loop, NanoClock clock) {
        this.shards = shards;
        this.maps = maps;
        this.loop = loop;
        this.clock = clock;
    }

    /** Returns what the hub of a keyspace calls with its position. The result completes when the hub should poll. */
    public LongFunction<CompletableFuture<Void>> of(String keyspace) {
        Token token = KeyspaceMessages.tokenOf(keyspace);
        return new LongFunction<>() {
            private long lastRevision;
            private long changedNanos = clock.nanos() - BUSY_NANOS;

            @Override
            public CompletableFuture<Void> apply(long revision) {
                boolean isBusy = revision != lastRevision && clock.nanos() - changedNanos < BUSY_NANOS;
                changedNanos = revision != lastRevision ? clock.nanos() : changedNanos;
                lastRevision = revision;
                return maps.get()
                        .filter(_ -> !isBusy)
                        .map(map -> map.shardFor(token))
                        .map(shard -> polls.computeIfAbsent(shard.range(), range -> new Poll(shard))
                                .await(keyspace, revision))
                        .orElseGet(CompletableFuture::allOf);
            }
        };
    }

    private final class Poll {
        private final ShardRecord shard;
        private final IdleKeyspaces idle;
        private boolean isRunning;

        /** The time from which a poll may follow a reply that has concerned no waiter. */
        private long restedNanos = clock.nanos() - BURST * REST_NANOS;

        Poll(ShardRecord shard) {
            this.shard = shard;
            this.idle = new IdleKeyspaces(shard.range());
        }

        CompletableFuture<Void> await(String keyspace, long revision) {
            CompletableFuture<Void> woken = idle.await(keyspace, revision);
            // Also if it is woken at once, because the last list may be old.
            if (!isRunning) {
                send();
            }
            return woken;
        }

        private void send() {
            isRunning = true;
            var unused = shards.get()
                    .call(
                            shard.id(),
                            OperationType.OPERATION_TYPE_KEYSPACE_READ,
                            idle.requestIgnoringBusy(),
                            RemoteKeyspace.TIMEOUT)
                    .thenApplyAsync(idle::accept, loop)
                    .whenCompleteAsync(this::answered, loop);
        }

        private void answered(@Nullable Boolean hasWoken, @Nullable Throwable failure) {
            if (failure != null) {
                polls.remove(shard.range(), this);
                // Watchers that require a leader must not wait for a second timeout.
                // After a split or another failure, each hub polls for itself.
                idle.wakeAll(
                        Set.of(ErrorFamily.UNAVAILABLE, ErrorFamily.NOT_LEADER, ErrorFamily.OUTCOME_UNKNOWN)
                                        .contains(FailureStatus.toException(failure)
                                                .family())
                                ? failure
                                : null);
            } else if (idle.isEmpty()) {
                isRunning = false;
            } else if (Boolean.TRUE.equals(hasWoken)) {
                send();
            } else {
                long now = clock.nanos();
                restedNanos = now + Math.max(restedNanos - now, -BURST * REST_NANOS) + REST_NANOS;
                var unused = loop.schedule(this::send, Math.max(0, restedNanos - now), TimeUnit.NANOSECONDS);
            }
        }
    }
}
