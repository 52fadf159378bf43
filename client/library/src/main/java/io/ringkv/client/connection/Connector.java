package io.ringkv.client.connection;

import io.grpc.ManagedChannel;
import io.ringkv.rpc.support.HostPort;
import java.util.Optional;

/** Creates channels whose callbacks run on the client's event loop. */
@FunctionalInterface
public interface Connector {

    /** A channel to the address; it connects with its first call. The caller shuts it down. */
    ManagedChannel open(HostPort address);

    /** A channel to the address through this member; empty if calls cannot be forwarded. */
    default Optional<ManagedChannel> openThrough(HostPort via, HostPort address) {
        return Optional.empty();
    }

    /** A channel to the address through another member; empty if no other can be asked. */
    default Optional<ManagedChannel> openForwarded(HostPort address) {
        return Optional.empty();
    }
}
