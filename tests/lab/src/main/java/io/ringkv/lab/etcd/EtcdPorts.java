package io.ringkv.lab.etcd;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Plaintext connections to the etcd port of each server, which all callers share. Thread-safe. */
public final class EtcdPorts implements AutoCloseable {
    /** The distance from a server's client port to its etcd port. */
    public static final int OFFSET = 5;

    private final Map<HostPort, ManagedChannel> channels = new HashMap<>();
    private @Nullable EventLoops loops;

    /**
     * Chooses an established connection. A write on any other would count as unknown, and prove less.
     *
     * @param choice any number; consecutive ones choose different servers
     * @throws RingKvException UNAVAILABLE if there is none
     */
    public synchronized EtcdConnection choose(int choice, ShardMap map, Duration timeout) {
        List<ManagedChannel> ready = new ArrayList<>();
        for (ServerRecord server : map.servers()) {
            HostPort address = HostPort.parse(server.clientAddress());
            ManagedChannel channel =
                    channels.computeIfAbsent(new HostPort(address.host(), address.port() + OFFSET), this::open);
            if (channel.getState(true) == ConnectivityState.READY) {
                ready.add(channel);
            }
        }
        if (ready.isEmpty()) {
            channels.values().forEach(ManagedChannel::resetConnectBackoff);
            throw new RingKvException(
                    ErrorCode.UNAVAILABLE,
                    "No etcd port is connected. The servers need RINGKV_ETCD_PORT=+" + OFFSET + ", without TLS");
        }
        return new EtcdConnection(ready.get(Math.floorMod(choice, ready.size())), timeout);
    }

    private ManagedChannel open(HostPort address) {
        if (loops == null) {
            loops = EventLoops.start(1, "lab-etcd");
        }
        return Channels.open(address, loops, loops.group());
    }

    @Override
    public synchronized void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        if (loops != null) {
            loops.close();
        }
    }
}
