package io.ringkv.etcd.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.admission.Admission;
import io.ringkv.admission.CpuPressure;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.KeyspaceReadOp;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SerializableReadsTest {
    private final List<Long> timeoutSeconds = new ArrayList<>();
    private final ShardCalls unavailable = (ShardCalls) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {ShardCalls.class}, (proxy, method, arguments) -> {
                if (method.getName().equals("level")) {
                    return FeatureLevel.HIGHEST;
                }
                timeoutSeconds.add(((OperationRequest) arguments[0]).timeout().toSeconds());
                return CompletableFuture.failedFuture(new RingKvException(ErrorCode.STARTING, "No answer"));
            });
    private final RemoteKeyspace keyspace = new RemoteKeyspace(
            unavailable,
            "k",
            () -> 1,
            1,
            () -> 0,
            new EmbeddedChannel().eventLoop(),
            new Admission(true, Duration.ofHours(1), () -> 0, CpuPressure.NONE),
            new Random(1),
            revision -> CompletableFuture.allOf());

    @Test
    void aReplicaGetsTheTimeOfTheClient() {
        assertThat(keyspace.serializableReads(Duration.ofSeconds(7)).read(KeyspaceReadOp.newBuilder()))
                .isCompletedExceptionally();
        assertThat(timeoutSeconds).containsExactly(2L, 7L);
    }

    @Test
    void theReadsOfAStatusEndBeforeTheTimeoutOfEtcdctl() {
        assertThat(keyspace.serializableReads().read(KeyspaceReadOp.newBuilder()))
                .isCompletedExceptionally();
        assertThat(timeoutSeconds).containsExactly(2L, 2L);
    }
}
