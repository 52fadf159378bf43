package io.ringkv.manager.bootstrap;

import io.ringkv.manager.node.FormationRule;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ClusterSettings;
import java.util.List;

/**
 * How a node forms a new cluster.
 *
 * @param peers client addresses of all its first nodes; empty if this node only joins a cluster
 * @param waitMillis how long an empty node listens for an existing cluster first
 * @param shards 0 for the default
 * @param replicationFactor 0 for the default, with which a cluster of fewer than three nodes grows
 */
public record FormationSettings(
        List<String> peers, long waitMillis, int shards, int replicationFactor, boolean autoSplit) {

    /** Sorts the peers, so that all nodes agree on their order. */
    public FormationSettings {
        peers = peers.stream().distinct().sorted().toList();
    }

    BootstrapRequest request() {
        List<String> managers = FormationRule.managers(peers);
        return BootstrapRequest.newBuilder()
                .setAdaptiveDefaults(true)
                .addAllManagerAddresses(managers)
                .setSettings(ClusterSettings.newBuilder()
                        .setExpectedServers(peers.size())
                        .setShards(shards)
                        .setReplicationFactor(replicationFactor)
                        .setAutoSplit(autoSplit)
                        .setGrows(managers.size() == 1 && replicationFactor == 0))
                .build();
    }
}
