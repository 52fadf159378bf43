package io.ringkv.bench;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.StatusOr;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;

/** Resolves every gRPC target to the same servers. */
final class FixedAddresses extends NameResolver.Factory {
    private final List<EquivalentAddressGroup> servers;

    FixedAddresses(List<InetSocketAddress> servers) {
        this.servers = servers.stream().map(EquivalentAddressGroup::new).toList();
    }

    @Override
    public String getDefaultScheme() {
        return "fixed";
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return new NameResolver() {
            @Override
            public String getServiceAuthority() {
                return "localhost";
            }

            @Override
            public void start(Listener2 listener) {
                listener.onResult(ResolutionResult.newBuilder()
                        .setAddressesOrError(StatusOr.fromValue(servers))
                        .build());
            }

            @Override
            public void shutdown() {}
        };
    }
}
