package io.ringkv.lab.sabotage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class SabotagedClientsTest {
    /** A workload may put gates in front of any client. */
    @Test
    void canBeIntercepted() throws IOException {
        Reply answer = Reply.newBuilder().setRevision(7).build();
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                RingKvClient client = RingKvClient.connect(ClientOptions.builder()
                        .endpoints("127.0.0.1:" + silent.getLocalPort())
                        .build())) {
            for (Sabotage sabotage : Sabotage.values()) {
                RingKvClient view = ShardCalls.intercepted(
                        sabotage.client(client), (request, send) -> CompletableFuture.completedFuture(answer));

                assertThat(ShardCalls.of(view)
                                .call(
                                        OperationType.OPERATION_TYPE_RETAIN,
                                        RetainOp.getDefaultInstance(),
                                        new Target.Shard(new ShardId(1)),
                                        Duration.ofMinutes(1))
                                .join())
                        .as("%s", sabotage)
                        .isEqualTo(answer);
            }
        }
    }
}
