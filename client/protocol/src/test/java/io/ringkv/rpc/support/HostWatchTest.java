package io.ringkv.rpc.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.ringkv.common.Await;
import io.ringkv.common.SkippingTimer;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HostWatchTest {
    private final Map<String, String> names = new ConcurrentHashMap<>();
    private final List<List<String>> reports = new CopyOnWriteArrayList<>();
    private final SkippingTimer timer = new SkippingTimer();
    private volatile @Nullable HostPort peer = new HostPort("s1.test", 1);
    private final HostWatch watch = new HostWatch(() -> peer, this::lookUp, Runnable::run, timer, this::record);

    @AfterEach
    void stop() {
        watch.close();
        timer.shutdownNow();
    }

    @Test
    void reportsAnUnknownNameOnceAndThenItsAddress() {
        watch.refresh();
        watch.refresh();
        names.put("s1.test", "127.0.0.5");
        watch.refresh();
        watch.refresh();

        assertThat(reports).containsExactly(List.of(), List.of("127.0.0.5:1"));
    }

    @Test
    void keepsTheAddressWhenALookupFails() {
        names.put("s1.test", "127.0.0.5");
        watch.refresh();
        names.clear();
        watch.refresh();

        assertThat(reports).containsExactly(List.of("127.0.0.5:1"));
    }

    @Test
    void followsANameUnaskedAndDropsTheOldConnectionFirst() {
        names.put("s1.test", "127.0.0.5");
        watch.refresh();
        names.put("s1.test", "127.0.0.6");

        timer.skip(Duration.ofSeconds(2));
        Await.until("the new address", () -> reports.size() == 3);
        assertThat(reports).containsExactly(List.of("127.0.0.5:1"), List.of(), List.of("127.0.0.6:1"));
    }

    @Test
    void forgetsTheAddressOfAPeerThatHasMovedToAnUnknownNameOrMustNotBeContacted() {
        names.put("s1.test", "127.0.0.5");
        watch.refresh();
        peer = new HostPort("elsewhere.test", 1);
        watch.refresh();
        peer = new HostPort("s1.test", 2);
        watch.refresh();
        peer = null;
        watch.refresh();

        assertThat(reports).containsExactly(List.of("127.0.0.5:1"), List.of(), List.of("127.0.0.5:2"), List.of());
    }

    @Test
    void aChannelFollowsItsHostAndStaysThereWhenTheOldServerEnds() throws Exception {
        Server old = serve("127.0.0.5", 0);
        Server moved = serve("127.0.0.6", old.getPort());
        names.put("s1.test", "127.0.0.5");
        try (EventLoops loops = EventLoops.start(1, "moving")) {
            ManagedChannel channel =
                    Channels.open(new HostPort("s1.test", old.getPort()), loops, loops.group(), this::lookUp);
            Supplier<String> answering = () -> ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(10, TimeUnit.SECONDS)
                    .identify(IdentifyRequest.getDefaultInstance())
                    .getVersion();
            assertThat(answering.get()).isEqualTo("127.0.0.5");
            names.put("s1.test", "127.0.0.6");
            Await.until("the new server", () -> answering.get().equals("127.0.0.6"));
            old.shutdown().awaitTermination();
            assertThat(answering.get()).isEqualTo("127.0.0.6");
            channel.shutdownNow();
        } finally {
            old.shutdownNow();
            moved.shutdownNow();
        }
    }

    private static Server serve(String ip, int port) throws IOException {
        return NettyServerBuilder.forAddress(new InetSocketAddress(ip, port))
                .addService(new ClusterGrpc.ClusterImplBase() {
                    @Override
                    public void identify(IdentifyRequest request, StreamObserver<ProcessIdentity> reply) {
                        reply.onNext(ProcessIdentity.newBuilder().setVersion(ip).build());
                        reply.onCompleted();
                    }
                })
                .build()
                .start();
    }

    private InetAddress[] lookUp(String host) throws UnknownHostException {
        String ip = names.get(host);
        if (ip == null) {
            throw new UnknownHostException(host);
        }
        return InetAddress.getAllByName(ip);
    }

    private void record(List<InetSocketAddress> found) {
        reports.add(found.stream()
                .map(address -> address.getAddress().getHostAddress() + ":" + address.getPort())
                .toList());
    }
}
