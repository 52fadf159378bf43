package io.ringkv.cli.status;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.Forwarding;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Channels for commands that address single members, which may be reachable only through an endpoint. */
public final class MemberChannels {
    private static final long PROBE_MILLIS = 2_000;

    private MemberChannels() {}

    /** The first use of an address that is not an endpoint blocks until the route to it is known. */
    public static ChannelCache open(EventLoops loops, int channelsMax, List<HostPort> endpoints) {
        return new ChannelCache(
                loops,
                channelsMax,
                member -> endpoints.isEmpty() || endpoints.contains(member)
                        ? Optional.empty()
                        : forwarder(member, endpoints, loops));
    }

    private static Optional<HostPort> forwarder(HostPort member, List<HostPort> endpoints, EventLoops loops) {
        try (ChannelCache direct = new ChannelCache(loops, 1);
                ChannelCache forwarded =
                        new ChannelCache(loops.withInterceptor(Forwarding.to(member)), endpoints.size())) {
            CompletableFuture<Optional<ByteString>> found = clusterAt(direct.to(member));
            List<CompletableFuture<Optional<ByteString>>> expected = endpoints.stream()
                    .map(endpoint -> clusterAt(forwarded.to(endpoint)))
                    .toList();
            // The first answer decides, so that a frozen endpoint delays nothing.
            CompletableFuture<Integer> first = new CompletableFuture<>();
            var unused = CompletableFuture.allOf(IntStream.range(0, endpoints.size())
                            .mapToObj(i ->
                                    expected.get(i).thenAccept(cluster -> cluster.ifPresent(id -> first.complete(i))))
                            .toArray(CompletableFuture<?>[]::new))
                    .thenRun(() -> first.complete(-1));
            int via = first.join();
            // On this network, the address may belong to another cluster.
            return via < 0 || expected.get(via).join().equals(found.join())
                    ? Optional.empty()
                    : Optional.of(endpoints.get(via));
        }
    }

    private static CompletableFuture<Optional<ByteString>> clusterAt(Channel channel) {
        ClusterGrpc.ClusterStub stub =
                ClusterGrpc.newStub(channel).withDeadlineAfter(PROBE_MILLIS, TimeUnit.MILLISECONDS);
        return Unary.call(stub::identify, IdentifyRequest.getDefaultInstance())
                .handle((identity, failure) -> Optional.ofNullable(identity).map(ProcessIdentity::getClusterId));
    }
}
