package io.ringkv.cli.compact;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.CompactReply;
import io.ringkv.rpc.CompactRequest;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.MaintenanceGrpc;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/** Has one server compact its replicas, one after the other, and collects the results. Used by one thread. */
final class ServerCompaction {
    /** A server that hangs is skipped after this time, rather than after the long timeout of a compaction. */
    private static final long REACH_MILLIS = 10_000;

    private final ServerRecord server;
    private final HostPort address;
    private final List<ShardId> shards;
    private final List<CompactReply> replies = new ArrayList<>();
    private final List<RingKvException> failures = new ArrayList<>();

    ServerCompaction(ServerRecord server, List<ShardId> shards) {
        this.server = server;
        this.address = HostPort.parse(server.clientAddress());
        this.shards = shards;
    }

    /**
     * Makes the calls. A failure is recorded, and ends them only if it concerns the whole server.
     *
     * @param timeout of one replica
     * @param progress is told before each call how many have ended
     */
    void run(ChannelCache channels, Duration timeout, IntConsumer progress) {
        boolean proceeds = true;
        for (int i = 0; i < shards.size() && proceeds; i++) {
            progress.accept(i);
            proceeds = isReachable(channels) && compact(channels, shards.get(i), timeout);
        }
    }

    private boolean isReachable(ChannelCache channels) {
        ClusterGrpc.ClusterStub stub =
                ClusterGrpc.newStub(channels.to(address)).withDeadlineAfter(REACH_MILLIS, TimeUnit.MILLISECONDS);
        try {
            var unused = Unary.call(stub::identify, IdentifyRequest.getDefaultInstance())
                    .join();
            return true;
        } catch (CompletionException e) {
            fail(ErrorCode.UNAVAILABLE, "The server does not answer at " + address, "Compact it when it is back");
            return false;
        }
    }

    /** Returns whether to continue with the server's next replica. */
    private boolean compact(ChannelCache channels, ShardId shard, Duration timeout) {
        MaintenanceGrpc.MaintenanceStub stub = MaintenanceGrpc.newStub(channels.to(address))
                .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
        CompactRequest request = CompactRequest.newBuilder()
                .setServerId(server.id().value())
                .setShard(shard.value())
                .build();
        try {
            replies.add(Unary.call(stub::compact, request).join());
            return true;
        } catch (CompletionException e) {
            RingKvException failure = FailureStatus.toException(e);
            ErrorCode code = failure.code();
            if (code == ErrorCode.OUTCOME_UNKNOWN) {
                fail(
                        code,
                        "The compaction of shard " + shard + " did not end within the timeout, and continues",
                        "Run the command again with a longer --timeout");
            } else if (code != ErrorCode.UNKNOWN_SHARD) {
                // A replica that has moved away takes no space here.
                failures.add(failure);
            }
            return code != ErrorCode.OUTCOME_UNKNOWN && code != ErrorCode.WRONG_SERVER;
        }
    }

    private void fail(ErrorCode code, String sentence, String advice) {
        failures.add(
                RingKvException.builder(code).sentence(sentence).advice(advice).build());
    }

    String label() {
        return server.label();
    }

    int replicas() {
        return shards.size();
    }

    int compacted() {
        return replies.size();
    }

    long bytesBefore() {
        return replies.stream().mapToLong(CompactReply::getBytesBefore).sum();
    }

    long bytesAfter() {
        return replies.stream().mapToLong(CompactReply::getBytesAfter).sum();
    }

    List<RingKvException> failures() {
        return failures;
    }

    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("label", label());
        json.put("replicas", replicas());
        json.put("compacted", compacted());
        json.put("bytesBefore", bytesBefore());
        json.put("bytesAfter", bytesAfter());
        json.put("errors", failures.stream().map(ServerCompaction::toJson).toList());
        return json;
    }

    private static Map<String, Object> toJson(RingKvException failure) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("code", failure.code().name());
        json.put("message", String.valueOf(failure.getMessage()));
        return json;
    }
}
