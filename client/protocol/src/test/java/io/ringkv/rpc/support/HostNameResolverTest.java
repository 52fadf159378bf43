package io.ringkv.rpc.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.IdentifyRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class HostNameResolverTest {
    @Test
    void failsCallsToAnUnknownHostAsUnsentWithoutLoggingAndConnectsOnceItResolves() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        AtomicBoolean resolves = new AtomicBoolean();
        HostWatch.Lookup lookup = host -> {
            if (!resolves.get()) {
                throw new UnknownHostException(host);
            }
            return new InetAddress[] {loopback};
        };
        List<String> logged = new CopyOnWriteArrayList<>();
        Logger grpcLog = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");
        grpcLog.setFilter(record -> logged.add(Arrays.toString(record.getParameters())));
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress(loopback, 0))
                .build()
                .start();
        try (EventLoops loops = EventLoops.start(1, "test-loop")) {
            ManagedChannel channel =
                    Channels.open(new HostPort("late.test", server.getPort()), loops, loops.group(), lookup);

            RingKvException failure = failureOfCall(channel);
            assertThat(failure.code()).isEqualTo(ErrorCode.UNAVAILABLE);
            assertThat(failure).hasMessageContaining("unknown host late.test");
            assertThat(logged).noneMatch(line -> line.contains("late.test"));

            resolves.set(true);
            Await.until(
                    "the reply of a server without services",
                    () -> failureOfCall(channel).code() == ErrorCode.OPERATION_UNSUPPORTED);
            channel.shutdownNow();
        } finally {
            grpcLog.setFilter(null);
            server.shutdownNow();
        }
    }

    private static RingKvException failureOfCall(ManagedChannel channel) {
        return FailureStatus.ofChange(catchThrowableOfType(
                StatusRuntimeException.class,
                () -> ClusterGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                        .identify(IdentifyRequest.getDefaultInstance())));
    }
}
