package io.ringkv.lab;

import com.google.protobuf.ByteString;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.GetResult;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.KeyValue;
import io.ringkv.client.PutResult;
import io.ringkv.client.ReadFreshness;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Replica;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ShardRecord;
import io.ringkv.rpc.ShardStatus;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory shard that can be told to misbehave; it implements only what the lab's tests need. Safe for use by any
 * thread.
 */
public final class FakeStore implements InvocationHandler {
    private static final ShardId SHARD = new ShardId(1);
    private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 2));

    private final Map<Bytes, Long> data = new HashMap<>();
    private long revision = 1;

    /** So many writes fail from now on. */
    public volatile int refusedWrites;

    /** Whether reads fail. */
    public volatile boolean refusesReads;

    /** Whether increments are acknowledged and forgotten. */
    public volatile boolean forgets;

    /** Is thrown after the next increment has taken effect. */
    public volatile @Nullable RuntimeException defect;

    /** What managers say. */
    public volatile Supplier<ClusterStatus> status = this::equalReplicas;

    /** A client of it. */
    public RingKvClient client() {
        return (RingKvClient)
                Proxy.newProxyInstance(RingKvClient.class.getClassLoader(), new Class<?>[] {RingKvClient.class}, this);
    }

    /** A cluster with one shard on three servers, of which each has said what its state was after an entry. */
    public static ClusterStatus replicas(long index, String... digests) {
        ShardRecord.Builder record = ShardRecord.newBuilder().setShard(1).setGroupId(ByteString.copyFromUtf8("group"));
        ShardStatus.Builder shard = ShardStatus.newBuilder().setLeader(1).setHealthyReplicas(digests.length);
        for (int server = 1; server <= digests.length; server++) {
            record.addReplicas(Replica.newBuilder().setServerId(server));
            shard.addReplicas(ReplicaStatus.newBuilder()
                    .setCaughtUp(true)
                    .setServerId(server)
                    .setDigestIndex(index)
                    .setDigest(ByteString.copyFromUtf8(digests[server - 1])));
        }
        return ClusterStatus.newBuilder()
                .setComplete(true)
                .setPlaced(true)
                .addShards(shard.setRecord(record))
                .build();
    }

    private synchronized ClusterStatus equalReplicas() {
        String digest = "after " + revision;
        return replicas(revision, digest, digest, digest);
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        if (method.isDefault()) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        Object first = arguments == null ? "" : arguments[0];
        return switch (method.getName()) {
            case "blocking" -> new BlockingRingKvClient((RingKvClient) proxy);
            case "shardMap" -> CompletableFuture.completedFuture(ShardMap.empty(CLUSTER));
            case "status" -> CompletableFuture.completedFuture(status.get());
            case "get" -> get((Bytes) first);
            case "put" -> change((Bytes) first, 0);
            case "increment" -> change((Bytes) first, 1);
            case "close" -> null;
            default -> throw new UnsupportedOperationException(method.toString());
        };
    }

    private synchronized CompletableFuture<GetResult> get(Bytes key) {
        if (refusesReads) {
            return CompletableFuture.failedFuture(new RingKvException(ErrorCode.UNAVAILABLE, "No reads"));
        }
        Long number = data.get(key);
        Optional<KeyValue> entry = number == null
                ? Optional.empty()
                : Optional.of(new KeyValue(key, Bytes.utf8(number.toString()), 1, revision, 1));
        return CompletableFuture.completedFuture(new GetResult(
                entry, new ReadFreshness(SHARD, Consistency.LINEARIZABLE, revision, OptionalLong.empty())));
    }

    private synchronized CompletableFuture<?> change(Bytes key, long delta) {
        if (refusedWrites > 0) {
            refusedWrites--;
            return CompletableFuture.failedFuture(new RingKvException(ErrorCode.UNAVAILABLE, "No writes"));
        }
        revision++;
        long sum = data.getOrDefault(key, 0L) + delta;
        if (!forgets) {
            data.put(key, sum);
        }
        RuntimeException thrown = defect;
        if (thrown != null && delta > 0) {
            defect = null;
            throw thrown;
        }
        return CompletableFuture.completedFuture(
                delta == 0 ? new PutResult(SHARD, revision, 1) : new IncrementResult(SHARD, sum, revision));
    }
}
