package io.ringkv.support.restore;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.StageReply;
import io.ringkv.rpc.StageRequest;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.rpc.StagingGrpc;
import io.ringkv.rpc.support.FailureStatus;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Sends the records of a restore to all replicas of their shards, which build tables from them. Used by one thread. */
final class TableStaging implements AutoCloseable {
    private final ShardMap map;
    private final long openingTimeMillis;
    private final Duration timeout;
    private final Map<ServerId, Stream> streams = new HashMap<>();
    private RecordDigest digest = RecordDigest.EMPTY;

    /**
     * Connects to the servers, and makes sure that each replica can take records.
     *
     * @param openingTimeMillis the shard time from which the TTLs of the records count
     */
    TableStaging(Shards shards, long openingTimeMillis, Duration timeout) {
        this.map = Cut.completeMap(shards);
        this.openingTimeMillis = openingTimeMillis;
        this.timeout = timeout;
        try {
            for (ShardRecord shard : map.shards()) {
                for (ReplicaRecord replica : shard.replicas()) {
                    streams.computeIfAbsent(
                            replica.server(), id -> new Stream(shards, Objects.requireNonNull(map.server(id))));
                }
            }
            map.shards().stream()
                    .map(shard -> add(shard.id(), List.of()))
                    .toList()
                    .forEach(Waits::result);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Completes when all replicas have taken the records. */
    CompletableFuture<?> add(ShardId shard, List<Entry> records) {
        return CompletableFuture.allOf(
                send(shard, StageRequest.newBuilder().addAllEntries(records)).toArray(CompletableFuture<?>[]::new));
    }

    /** Only the first replica computes the backup's digest. The others must end with the same records as that one. */
    private List<CompletableFuture<StageReply>> send(ShardId shard, StageRequest.Builder request) {
        List<CompletableFuture<StageReply>> replies = new ArrayList<>();
        request.setShard(shard.value()).setDigestTimeMillis(openingTimeMillis);
        for (ReplicaRecord replica : Objects.requireNonNull(map.shard(shard)).replicas()) {
            replies.add(Objects.requireNonNull(streams.get(replica.server())).send(request));
            request.clearDigestTimeMillis();
        }
        return replies;
    }

    /** Returns what all replicas of a shard have staged durably. */
    StagedRecords finish(ShardId shard) {
        List<StageReply> replies = send(shard, StageRequest.newBuilder().setFinish(true)).stream()
                .map(Waits::result)
                .toList();
        StageReply first = replies.get(0);
        if (!replies.stream().allMatch(reply -> reply.getStaged().equals(first.getStaged()))) {
            throw new RingKvException(
                    ErrorCode.RESTORE_MISMATCH, "The replicas of shard " + shard + " have staged different records");
        }
        digest = digest.plus(
                new RecordDigest(first.getStaged().getKeys(), first.getBackupDigestHigh(), first.getBackupDigestLow()));
        return first.getStaged();
    }

    /** The digest of the finished shards. */
    RecordDigest digest() {
        return digest;
    }

    /** Fails if a shard has got a replica that has not received the records. */
    void requireSameReplicas(ShardMap now) {
        for (ShardRecord shard : now.shards()) {
            ShardRecord staged = map.shard(shard.id());
            if (staged == null || !serversOf(staged).containsAll(serversOf(shard))) {
                throw new RingKvException(ErrorCode.UNAVAILABLE, "Shard " + shard.id() + " has got another replica");
            }
        }
    }

    private static List<ServerId> serversOf(ShardRecord shard) {
        return shard.replicas().stream().map(ReplicaRecord::server).toList();
    }

    @Override
    public void close() {
        streams.values().forEach(Stream::close);
    }

    /** The call to one server. Replies arrive on the client's event loop. */
    private final class Stream implements StreamObserver<StageReply> {
        private final ServerRecord server;
        private final ManagedChannel channel;
        private final StreamObserver<StageRequest> requests;
        private final Queue<CompletableFuture<StageReply>> unanswered = new ArrayDeque<>();
        private @Nullable RingKvException failure;

        Stream(Shards shards, ServerRecord server) {
            this.server = server;
            this.channel = shards.connect(server)
                    .orElseThrow(() ->
                            new RingKvException(ErrorCode.OPERATION_UNSUPPORTED, "The client cannot address servers"));
            this.requests = StagingGrpc.newStub(channel).stage(this);
        }

        CompletableFuture<StageReply> send(StageRequest.Builder request) {
            CompletableFuture<StageReply> reply = new CompletableFuture<>();
            synchronized (this) {
                if (failure != null) {
                    throw failure;
                }
                unanswered.add(reply);
            }
            requests.onNext(request.setServerId(server.id().value()).build());
            return reply.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS).exceptionally(cause -> {
                throw cause instanceof RingKvException known
                        ? known
                        : unavailable("it did not answer within the timeout of " + timeout.toMillis() + " ms");
            });
        }

        private RingKvException unavailable(String reason) {
            return new RingKvException(
                    ErrorCode.UNAVAILABLE, "The server " + server.label() + " cannot build tables: " + reason);
        }

        @Override
        public synchronized void onNext(StageReply reply) {
            unanswered.remove().complete(reply);
        }

        @Override
        public synchronized void onError(Throwable cause) {
            RingKvException error = FailureStatus.toException(cause);
            // A server that stops cancels its calls, which counts as INTERNAL.
            failure = Waits.isTransient(error)
                            || error.code() == ErrorCode.INTERNAL
                            || error.code() == ErrorCode.WRONG_SERVER
                    ? unavailable(String.valueOf(error.getMessage()))
                    : error;
            unanswered.forEach(reply -> reply.completeExceptionally(failure));
        }

        @Override
        public void onCompleted() {
            onError(new RingKvException(ErrorCode.UNAVAILABLE, "The call has ended"));
        }

        synchronized void close() {
            if (unanswered.isEmpty()) {
                requests.onCompleted();
                channel.shutdown();
            } else {
                channel.shutdownNow();
            }
        }
    }
}
