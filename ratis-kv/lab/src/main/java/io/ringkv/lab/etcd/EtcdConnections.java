package io.ringkv.lab.etcd;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Connections to the etcd port of each server, which all callers share. Thread-safe. */
public final class EtcdConnections implements AutoCloseable {
    private final Map<String, ManagedChannel> channels = new TreeMap<>();
    private Optional<TlsOptions> tls = Optional.empty();
    private @Nullable EventLoops loops;

    /** Call it before the first connection is chosen. */
    public synchronized void useTls(TlsOptions files) {
        tls = Optional.of(files);
    }

    /**
     * Chooses an established connection. A write on any other would count as unknown, and prove less.
     *
     * @param choice any number; consecutive ones choose different servers
     * @param client finds the ports, whenever none is connected
     * @throws RingKvException UNAVAILABLE if there is none
     */
    public synchronized EtcdConnection choose(int choice, BlockingRingKvClient client, Duration timeout) {
        List<ManagedChannel> ready = channels.values().stream()
                .filter(channel -> channel.getState(true) == ConnectivityState.READY)
                .toList();
        if (ready.isEmpty()) {
            for (ServerStatus server :
                    client.status(ReadOptions.defaults().withTimeout(timeout)).getServersList()) {
                String address = server.getVitals().getEtcdAddressesOrDefault("etcd", "");
                if (!address.isEmpty()) {
                    channels.computeIfAbsent(address, this::open).resetConnectBackoff();
                }
            }
            throw new RingKvException(ErrorCode.UNAVAILABLE, "No server accepts connections on etcd.port");
        }
        return new EtcdConnection(ready.get(Math.floorMod(choice, ready.size())), timeout);
    }

    private ManagedChannel open(String address) {
        if (loops == null) {
            loops = ClientTls.apply(tls, () -> EventLoops.start(1, "lab-etcd"));
        }
        return Channels.open(HostPort.parse(address), loops, loops.group());
    }

    @Override
    public synchronized void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        if (loops != null) {
            loops.close();
        }
    }
}
