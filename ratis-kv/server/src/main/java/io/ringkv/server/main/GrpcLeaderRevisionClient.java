package io.ringkv.server.main;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.ExecuteReply;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.server.frontend.LeaderRevisionClient;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.support.rpc.ChannelCache;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches a shard's revision from its leader through the client API. It sends a linearizable scan of an empty range,
 * whose reply carries the revision and needs no store lookup. Thread-safe.
 */
final class GrpcLeaderRevisionClient implements LeaderRevisionClient {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcLeaderRevisionClient.class);
    private static final int TIMEOUT_MILLIS = 1_000;

    private final ShardMapPublisher maps;
    private final ChannelCache channels;

    GrpcLeaderRevisionClient(ShardMapPublisher maps, ChannelCache channels) {
        this.maps = maps;
        this.channels = channels;
    }

    @Override
    public void askRevision(ServerId leader, ShardReplica replica, LongConsumer answer) {
        ShardMap map = maps.current().orElse(null);
        ServerRecord server = map == null ? null : map.server(leader);
        if (server == null) {
            return;
        }
        Request request = Request.newBuilder()
                .setId(1)
                .setShard(replica.shard().value())
                .setIncarnation(replica.incarnation())
                .setType(OperationType.OPERATION_TYPE_SCAN)
                .setBody(EMPTY_SCAN.toByteString())
                .setBudgetMillis(TIMEOUT_MILLIS)
                .build();
        try {
            KvGrpc.KvStub stub = KvGrpc.newStub(channels.to(HostPort.parse(server.clientAddress())))
                    .withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
            CompletableFuture<ExecuteReply> reply = Unary.call(
                    stub::execute,
                    ExecuteRequest.newBuilder().setRequest(request).build());
            CompletableFuture<Void> unused = reply.handle((answered, failure) -> {
                if (failure == null && answered.getReply().getCode() == 0) {
                    answer.accept(answered.getReply().getRevision());
                }
                return null;
            });
        } catch (RingKvException | IllegalStateException e) {
            LOG.debug("event=leader-not-asked server={} shard={}", leader, replica.shard(), e);
        }
    }
}
