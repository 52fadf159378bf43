package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.ringkv.client.Backups;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ForwardingIT {
    @Test
    void oneReachableAddressIsEnoughAndGivesNoFurtherRights(@TempDir Path backup) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(2)
                        .withManagers(1)
                        .withShards(2)
                        .withReplicationFactor(1)
                        .withTls(true));
                EventLoops loops = EventLoops.start(1, "tunnel")) {
            String via = cluster.client().shardMap().join().managers().get(0).clientAddress();
            Credentials admin = cluster.enableAuthentication();
            Credentials app = cluster.addUser("app", "app/");
            Function<Credentials, RingKvClient> connect = user -> RingKvClient.connect(ClientOptions.builder()
                    .endpoints(via)
                    .tls(cluster.clientOptions().build().tls().orElseThrow())
                    .eventLoops(loops.withAuthorization(user::authorization).withInterceptor(reachingOnly(via)))
                    .build());
            try (RingKvClient user = connect.apply(app);
                    RingKvClient operator = connect.apply(admin)) {
                Bytes value = Bytes.utf8("v".repeat(100_000));
                IntStream.range(0, 64)
                        .mapToObj(i -> user.put(Bytes.utf8("app/" + i), value))
                        .toList()
                        .forEach(CompletableFuture::join);
                assertThatThrownBy(() -> user.blocking().put("other", "1")).hasMessageContaining("PERMISSION_DENIED");
                assertThat(Backups.create(operator, backup, Duration.ofSeconds(60))
                                .records())
                        .isEqualTo(64);
                try (Watch watch =
                        user.watch(WatchRequest.prefix(Bytes.utf8("app/"))).join()) {
                    user.transact(transaction -> {
                                IntStream.range(0, 64).forEach(i -> transaction.delete(Bytes.utf8("app/" + i)));
                                return CompletableFuture.completedFuture(true);
                            })
                            .join();
                    assertThat(Stream.generate(watch.iterator()::next).limit(64))
                            .hasOnlyElementsOfType(WatchEvent.Delete.class);
                }
            }

            EventLoops secured = ClientTls.apply(cluster.clientOptions().build().tls(), () -> loops)
                    .withAuthorization(admin::authorization);
            try (ChannelCache channels = new ChannelCache(secured, 2, address -> Optional.of(HostPort.parse(via)))) {
                Function<String, ProcessIdentity> identify =
                        address -> ClusterGrpc.newBlockingStub(channels.to(HostPort.parse(address)))
                                .identify(IdentifyRequest.getDefaultInstance());
                ServerRecord server =
                        cluster.client().shardMap().join().servers().get(0);
                assertThat(identify.apply(server.clientAddress()).getServer().getLabel())
                        .isEqualTo(server.label());
                assertThatThrownBy(() -> identify.apply(server.peerAddress()))
                        .hasMessageContaining("not that of a member");
            }
        }
    }

    @Test
    void theTargetSeesTheCallersCertificateAndBelievesOnlyMembers() {
        PeerIdentity member = new PeerIdentity(true, true, "member");
        PeerIdentity other = new PeerIdentity(true, false, "other");
        for (PeerIdentity caller : List.of(new PeerIdentity(true, false, "app"), new PeerIdentity(true, false, null))) {
            Metadata headers = new Metadata();
            caller.forwardIn(headers);
            assertThat(member.originOf(headers)).isEqualTo(caller);
            assertThat(other.originOf(headers)).isEqualTo(other);
        }
    }

    private static ClientInterceptor reachingOnly(String address) {
        return new ClientInterceptor() {
            @Override
            public <Q, P> ClientCall<Q, P> interceptCall(
                    MethodDescriptor<Q, P> method, CallOptions options, Channel next) {
                return next.newCall(
                        next.authority().equals(address)
                                ? method
                                : method.toBuilder()
                                        .setFullMethodName("unreachable/Server")
                                        .build(),
                        options);
            }
        };
    }
}
