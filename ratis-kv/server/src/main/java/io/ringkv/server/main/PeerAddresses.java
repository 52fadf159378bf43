package io.ringkv.server.main;

import io.grpc.ManagedChannel;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.raft.workaround.MemberAddresses;
import io.ringkv.rpc.support.HostPort;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves server ids to addresses from the latest shard map, for the read barrier, the replication streams and Ratis'
 * transport. Addresses are parsed once per map, because the barrier looks them up thousands of times a second.
 *
 * <p>Invariant: while the map lists this server at other addresses than its own, it connects to no peer. It may be a
 * copy of the listed process, and two processes must never ask for votes or confirmations under one id.
 *
 * <p>Thread-safe.
 */
final class PeerAddresses implements Function<ServerId, @Nullable HostPort> {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAddresses.class);

    private final ServerId self;
    private final ProcessAddresses own;
    private final MemberAddresses raft;
    private final Map<ServerId, ManagedChannel> streams = new HashMap<>();
    private volatile Map<ServerId, HostPort> addresses = Map.of();
    private long ringEpoch;

    /** @param hasMoved whether this server last registered with other addresses */
    PeerAddresses(ServerId self, ProcessAddresses own, boolean hasMoved, MemberAddresses raft) {
        this.self = self;
        this.own = own;
        this.raft = raft;
        if (hasMoved) {
            raft.isolate();
        }
    }

    /** Switches to a map if it is newer, and closes the replication streams to addresses that it no longer has. */
    synchronized void update(ShardMap map) {
        if (map.ringEpoch() <= ringEpoch) {
            return;
        }
        ringEpoch = map.ringEpoch();
        Map<ServerId, HostPort> before = addresses;
        ServerRecord listed = map.server(self);
        if (listed != null && !ProcessAddresses.of(listed).equals(own)) {
            addresses = Map.of();
            raft.isolate();
        } else {
            follow(map);
        }
        streams.forEach((server, channel) -> {
            if (!Objects.equals(before.get(server), addresses.get(server))) {
                channel.shutdownNow();
            }
        });
    }

    private void follow(ShardMap map) {
        Map<ServerId, HostPort> peerPorts = new HashMap<>();
        Map<Long, String> raftPorts = new HashMap<>();
        for (ServerRecord server : map.servers()) {
            HostPort address = HostPort.parseOrNull(server.peerAddress());
            if (address == null) {
                LOG.warn("event=peer-address-unusable server={}", server.id());
            } else {
                peerPorts.put(server.id(), address);
            }
            raftPorts.put(server.id().value(), server.raftAddress());
        }
        addresses = Map.copyOf(peerPorts);
        raft.update(raftPorts);
    }

    /** Opens the channel of the replication stream to a server; null if its address is unknown. */
    synchronized @Nullable ManagedChannel openStream(ServerId server, Function<HostPort, ManagedChannel> open) {
        HostPort address = addresses.get(server);
        if (address == null) {
            return null;
        }
        ManagedChannel channel = open.apply(address);
        streams.put(server, channel);
        return channel;
    }

    @Override
    public @Nullable HostPort apply(ServerId server) {
        return addresses.get(server);
    }
}
