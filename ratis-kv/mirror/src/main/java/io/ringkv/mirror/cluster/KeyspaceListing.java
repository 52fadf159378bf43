package io.ringkv.mirror.cluster;

import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the keyspaces of a cluster shard by shard, so that a shard which does not answer hides only its own. Not
 * thread-safe.
 */
public final class KeyspaceListing {
    /**
     * The latest answer of one shard.
     *
     * @param nanos a time before the shard was asked
     * @param keyspaces by name; none after a failure
     */
    public record Part(
            TokenRange range,
            long nanos,
            Map<String, KeyspaceRecord> keyspaces,
            @Nullable RingKvException failure) {}

    /**
     * The latest answers of all shards.
     *
     * @param isComplete whether each token is in a part, be it one with a failure
     */
    public record Result(List<Part> parts, boolean isComplete) {
        public Stream<KeyspaceRecord> keyspaces() {
            return parts.stream().flatMap(part -> part.keyspaces().values().stream());
        }

        /** Null if the shard of this name has yet to answer. */
        public @Nullable Part partOf(String name) {
            Token token = KeyspaceMessages.tokenOf(name);
            return parts.stream()
                    .filter(part -> part.range().contains(token))
                    .findFirst()
                    .orElse(null);
        }

        public List<RingKvException> failures() {
            return parts.stream()
                    .flatMap(part -> Stream.ofNullable(part.failure()))
                    .toList();
        }
    }

    /**
     * How long {@link #list} waits for a shard that has failed before, while the keyspaces of the others wait for the
     * command.
     */
    private static final Duration SECOND_CHANCE = Duration.ofMillis(200);

    private final Shards shards;
    private final Duration timeout;
    private final NanoClock clock;
    private final Map<TokenRange, CompletableFuture<Part>> asked = new HashMap<>();
    private final Map<TokenRange, Part> latest = new HashMap<>();

    public KeyspaceListing(Shards shards, Duration timeout, NanoClock clock) {
        this.shards = shards;
        this.timeout = timeout;
        this.clock = clock;
    }

    /** Returns as soon as one shard has answered, and throws if none does. */
    public void requireReachable() {
        List<CompletableFuture<Part>> pending =
                new ArrayList<>(shards.map().shards().stream().map(this::ask).toList());
        RingKvException failure = null;
        while (!pending.isEmpty()) {
            Part part = (Part) Waits.result(CompletableFuture.anyOf(pending.toArray(CompletableFuture<?>[]::new)));
            failure = part.failure();
            if (failure == null) {
                return;
            }
            pending.removeIf(each -> each.isDone() && each.join().equals(part));
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Asks each shard that has answered its last request, and waits that long for those. */
    public Result poll(Duration patience) {
        List<ShardRecord> all = shards.map().shards();
        List<CompletableFuture<Part>> started = new ArrayList<>();
        for (ShardRecord shard : all) {
            asked.computeIfAbsent(shard.range(), range -> {
                started.add(ask(shard));
                return started.get(started.size() - 1);
            });
        }
        await(started, patience);
        return collect(all);
    }

    /** A listing in which every answer is later than this call. */
    public Result list() {
        return list(timeout.multipliedBy(2));
    }

    /** The same, but a shard that has not answered after this time counts as failed. */
    public Result list(Duration patience) {
        while (true) {
            List<ShardRecord> all = shards.map().shards();
            List<CompletableFuture<Part>> healthy = new ArrayList<>();
            latest.values().removeIf(part -> part.failure() == null);
            asked.clear();
            for (ShardRecord shard : all) {
                CompletableFuture<Part> answer = ask(shard);
                asked.put(shard.range(), answer);
                if (!latest.containsKey(shard.range())) {
                    healthy.add(answer);
                }
            }
            await(healthy, patience);
            await(asked.values(), SECOND_CHANCE);
            for (ShardRecord shard : all) {
                RingKvException silence =
                        new RingKvException(ErrorCode.UNAVAILABLE, "Shard " + shard.id() + " has not answered in time");
                Objects.requireNonNull(asked.get(shard.range()))
                        .complete(new Part(shard.range(), clock.nanos(), Map.of(), silence));
            }
            Result result = collect(all);
            if (result.isComplete()) {
                return result;
            }
            Waits.sleep(SECOND_CHANCE.toMillis());
        }
    }

    private static void await(Collection<CompletableFuture<Part>> answers, Duration patience) {
        Waits.result(CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, patience.toMillis(), TimeUnit.MILLISECONDS));
    }

    private Result collect(List<ShardRecord> all) {
        asked.values().removeIf(answer -> {
            Part part = answer.getNow(null);
            if (part == null) {
                return false;
            }
            // After a split, the next shard map has other ranges.
            if (part.failure() == null || part.failure().code() != ErrorCode.RANGE_CHANGED) {
                latest.put(part.range(), part);
            }
            return true;
        });
        latest.keySet().retainAll(all.stream().map(ShardRecord::range).toList());
        List<Part> parts = all.stream()
                .flatMap(shard -> Stream.ofNullable(latest.get(shard.range())))
                .toList();
        return new Result(parts, parts.size() == all.size() && shards.map().isComplete());
    }

    private CompletableFuture<Part> ask(ShardRecord shard) {
        long nanos = clock.nanos();
        return shards.keyspacesIn(shard.id(), shard.range(), timeout)
                .thenApply(keyspaces -> {
                    Map<String, KeyspaceRecord> byName = new TreeMap<>();
                    keyspaces.forEach(keyspace -> byName.put(keyspace.getName(), keyspace));
                    return new Part(shard.range(), nanos, byName, null);
                })
                .exceptionally(failure -> new Part(shard.range(), nanos, Map.of(), failureOf(shard.id(), failure)));
    }

    private static RingKvException failureOf(ShardId shard, Throwable failure) {
        return Futures.cause(failure) instanceof RingKvException known
                ? known
                : new RingKvException(ErrorCode.INTERNAL, "Shard " + shard + " could not be listed", failure);
    }
}
