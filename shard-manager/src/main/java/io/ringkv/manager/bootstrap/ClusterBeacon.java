package io.ringkv.manager.bootstrap;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.gateway.Gateway;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.member.NodeHost;
import io.ringkv.rpc.FindManagersRequest;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps calling the nodes whose settings let them form a cluster. One that has lost its data thereby learns of this
 * cluster, even if it has no peers, or all of them are empty too. Thread-safe.
 */
public final class ClusterBeacon {

    /** How often {@link #tick} is to be called; well below the default of {@code initial.wait}. */
    public static final long TICK_MILLIS = 500;

    private final NodeHost host;
    private final List<String> configured;
    private final ManagerPeers peers;

    /** @param configured this node's peers and join addresses */
    public ClusterBeacon(NodeHost host, List<HostPort> configured, ChannelCache channels) {
        this.host = host;
        this.configured = configured.stream().map(HostPort::toString).toList();
        this.peers = new ManagerPeers(channels);
    }

    /** Calls those of the configured nodes, the managers and the first managers that still belong to the cluster. */
    public void tick(ClusterState state) {
        ShardMap map = host.runtime().maps().current().orElse(null);
        if (map == null) {
            return;
        }
        Set<String> addresses = new HashSet<>(configured);
        map.managers().forEach(manager -> addresses.add(manager.clientAddress()));
        if (state.exists()) {
            state.requireBootstrapRecord().managers().forEach(manager -> addresses.add(manager.clientAddress()));
        }
        addresses.retainAll(Gateway.clientAddresses(map));
        addresses.remove(host.clientAddress());
        FindManagersRequest request = FindManagersRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(map.cluster()))
                .build();
        addresses.forEach(address -> call(HostPort.parse(address), request));
    }

    /** Only a node outside the cluster gets this node's address, because a hint makes a member search for managers. */
    private void call(HostPort address, FindManagersRequest request) {
        var unused = peers.findManagers(address, request)
                .exceptionallyCompose(
                        failure -> FailureStatus.toException(failure).code() == ErrorCode.WRONG_CLUSTER
                                ? peers.findManagers(
                                        address,
                                        request.toBuilder()
                                                .addHints(host.clientAddress())
                                                .build())
                                : CompletableFuture.failedFuture(failure));
    }
}
