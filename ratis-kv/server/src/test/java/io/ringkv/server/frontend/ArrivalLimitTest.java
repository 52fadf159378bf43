package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.stub.StreamObserver;
import io.ringkv.process.rpc.ArrivalLimit;
import io.ringkv.process.rpc.Listener;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Guards against: beginnings of messages to the lesser services fill the memory, which those of reads and writes may
 * not.
 */
class ArrivalLimitTest {

    @Test
    void endsACallWhoseRequestDoesNotArriveWhole() throws Exception {
        try (EventLoops loops = EventLoops.start(2, "test-loop")) {
            Server server = Listener.builder(new InetSocketAddress("localhost", 0), loops)
                    .addService(ServerInterceptors.intercept(new Identity(), new ArrivalLimit(loops.group(), 200)))
                    .build()
                    .start();
            ManagedChannel channel = Channels.open(new HostPort("localhost", server.getPort()), loops, loops.group());
            try (HalfCall half = new HalfCall(server.getPort(), "ringkv.v1.Cluster/Identify", 1 << 20, 50_000)) {
                half.awaitEnd();
                assertThat(ClusterGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(20, TimeUnit.SECONDS)
                                .identify(IdentifyRequest.getDefaultInstance())
                                .getVersion())
                        .as("whole ones are answered")
                        .isEqualTo("7");
            } finally {
                channel.shutdownNow();
                server.shutdownNow();
                assertThat(server.awaitTermination(10, TimeUnit.SECONDS)).isTrue();
            }
        }
    }

    private static final class Identity extends ClusterGrpc.ClusterImplBase {
        @Override
        public void identify(IdentifyRequest request, StreamObserver<ProcessIdentity> reply) {
            reply.onNext(ProcessIdentity.newBuilder().setVersion("7").build());
            reply.onCompleted();
        }
    }
}
