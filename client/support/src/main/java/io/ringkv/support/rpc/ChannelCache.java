package io.ringkv.support.rpc;

import static com.google.common.base.Preconditions.checkState;

import io.grpc.ManagedChannel;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.Forwarding;
import io.ringkv.rpc.support.HostPort;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** An LRU cache of open gRPC channels, by address. Thread-safe. */
public final class ChannelCache implements AutoCloseable {

    private final EventLoops loops;
    private final int channelsMax;
    private final Map<HostPort, ReconnectingChannel> channels = new LinkedHashMap<>(16, 0.75f, true);
    private final Function<HostPort, Optional<HostPort>> forwarder;
    private boolean closed;

    /**
     * An empty cache.
     *
     * @param channelsMax how many connections to keep
     */
    public ChannelCache(EventLoops loops, int channelsMax) {
        this(loops, channelsMax, address -> Optional.empty());
    }

    /** @param forwarder returns the member that is to forward the calls for an address; empty to connect directly */
    public ChannelCache(EventLoops loops, int channelsMax, Function<HostPort, Optional<HostPort>> forwarder) {
        this.forwarder = forwarder;
        this.loops = loops;
        this.channelsMax = channelsMax;
    }

    /**
     * Returns the channel to an address. A failed channel is replaced immediately, without gRPC's backoff, because the
     * caller decides when to retry.
     *
     * @throws IllegalStateException if the cache is closed
     */
    public synchronized ManagedChannel to(HostPort address) {
        checkState(!closed, "the connections are closed");
        ReconnectingChannel channel = channels.get(address);
        if (channel == null) {
            Optional<HostPort> via = forwarder.apply(address);
            channel = new ReconnectingChannel(
                    via.orElse(address),
                    via.isEmpty() ? loops : loops.withInterceptor(Forwarding.to(address)),
                    loops.group(),
                    0);
            channels.put(address, channel);
            Iterator<ReconnectingChannel> eldestFirst = channels.values().iterator();
            while (channels.size() > channelsMax) {
                eldestFirst.next().close();
                eldestFirst.remove();
            }
        }
        return channel.get();
    }

    /** Ends all connections and the calls on them. */
    @Override
    public synchronized void close() {
        closed = true;
        channels.values().forEach(ReconnectingChannel::close);
        channels.clear();
    }
}
