package io.ringkv.cli.status;

import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Asks the processes at the given addresses, and no others, for their identity. Used by one thread. */
public final class ProcessProbe implements AutoCloseable {
    private final List<HostPort> addresses;
    private final EventLoops loops;
    private final ChannelCache channels;

    /** Takes over the loops, and closes them. */
    public ProcessProbe(List<HostPort> addresses, EventLoops loops) {
        this(addresses, loops, List.of());
    }

    /** Reaches a process through one of the endpoints if its own address does not answer. */
    public ProcessProbe(List<HostPort> addresses, EventLoops loops, List<HostPort> endpoints) {
        this.addresses = addresses;
        this.loops = loops;
        this.channels = MemberChannels.open(loops, Math.max(1, addresses.size()), endpoints);
    }

    /** Asks all processes concurrently and keeps their order. One that does not answer in time maps to empty. */
    public Map<HostPort, Optional<ProcessIdentity>> identify(long timeoutMillis) {
        Map<HostPort, CompletableFuture<Optional<ProcessIdentity>>> asked = new LinkedHashMap<>();
        for (HostPort address : addresses) {
            ClusterGrpc.ClusterStub stub =
                    ClusterGrpc.newStub(channels.to(address)).withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
            asked.put(
                    address,
                    Unary.call(stub::identify, IdentifyRequest.getDefaultInstance())
                            .handle((identity, failure) -> Optional.ofNullable(identity)));
        }
        Map<HostPort, Optional<ProcessIdentity>> found = new LinkedHashMap<>();
        asked.forEach((address, answer) -> found.put(address, answer.join()));
        return found;
    }

    @Override
    public void close() {
        channels.close();
        loops.close();
    }
}
