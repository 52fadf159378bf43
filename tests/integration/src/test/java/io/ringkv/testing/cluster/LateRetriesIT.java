package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.IncrementOp;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Clients that were frozen or cut off send again what they had no answer to, long after everything that only remembers
 * for a while has forgotten them. Guards against: an increment that counts twice, or a result that is another one.
 */
@Tag("soak")
final class LateRetriesIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /** Ratis keeps replies for up to a minute. */
    private static final Duration LATER = Duration.ofSeconds(75);

    private static final Bytes COUNTER = Bytes.utf8("counter");
    private static final int CLIENTS = 50;

    @Test
    void anIncrementThatIsSentAgainAfterMoreThanAMinuteCountsOnce() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3);
                EventLoops loops = EventLoops.start(1, "late-retries")) {
            ShardMap map = cluster.client().blocking().shardMap();
            List<ManagedChannel> servers = map.servers().stream()
                    .map(ServerRecord::clientAddress)
                    .map(address -> Channels.open(HostPort.parse(address), loops, loops.group()))
                    .toList();
            ShardRecord shard = Objects.requireNonNull(map.shardFor(KeyHash.token(COUNTER.toByteArray())));
            List<Reply> first = new ArrayList<>();
            for (int client = 0; client < CLIENTS; client++) {
                first.add(execute(servers, increment(shard, client)));
            }
            long endNanos = System.nanoTime() + LATER.toNanos();
            for (String name : cluster.runningServers()) {
                cluster.kill(name);
                cluster.restart(name);
                cluster.awaitReady(PATIENCE);
            }
            EmbeddedCluster.await(LATER.plus(PATIENCE), () -> System.nanoTime() - endNanos > 0, () -> "the time");

            for (int client = 0; client < CLIENTS; client++) {
                Reply again = execute(servers, increment(shard, client));
                assertThat(again.getDuplicate())
                        .as("client %d: %s", client, again)
                        .isTrue();
                assertThat(again.getNumber()).isEqualTo(first.get(client).getNumber());
                assertThat(again.getRevision()).isEqualTo(first.get(client).getRevision());
            }
            assertThat(cluster.client().blocking().increment(COUNTER, 0).value())
                    .isEqualTo(CLIENTS);
            servers.forEach(ManagedChannel::shutdownNow);
        }
    }

    /** The first and only write of a client. */
    private static ExecuteRequest increment(ShardRecord shard, int client) {
        ByteBuffer id = ByteBuffer.allocate(16).putLong(7).putLong(client).flip();
        return ExecuteRequest.newBuilder()
                .setRequest(Request.newBuilder()
                        .setId(1)
                        .setShard(shard.id().value())
                        .setIncarnation(shard.incarnation())
                        .setType(OperationType.OPERATION_TYPE_INCREMENT)
                        .setBody(IncrementOp.newBuilder()
                                .setKey(ByteString.copyFrom(COUNTER.toByteArray()))
                                .setDelta(1)
                                .build()
                                .toByteString())
                        .setClientId(ByteString.copyFrom(id))
                        .setSequence(1)
                        .setFloor(1))
                .build();
    }

    /**
     * Asks one server after the other, as often as it takes, until one has done it: the same request may be sent again.
     */
    private static Reply execute(List<ManagedChannel> servers, ExecuteRequest request) {
        List<Reply> done = new ArrayList<>();
        EmbeddedCluster.await(
                PATIENCE,
                () -> {
                    for (ManagedChannel server : servers) {
                        try {
                            Reply reply = KvGrpc.newBlockingStub(server)
                                    .withDeadlineAfter(5, TimeUnit.SECONDS)
                                    .execute(request)
                                    .getReply();
                            if (reply.getCode() == ErrorCode.OK.number()) {
                                done.add(reply);
                                return true;
                            }
                        } catch (StatusRuntimeException unreachable) {
                            // The next one may be the leader.
                        }
                    }
                    return false;
                },
                () -> "an answer to " + request);
        return done.get(0);
    }
}
