package io.ringkv.manager.bootstrap;

import io.ringkv.manager.node.FormationRule;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ClusterSettings;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.RestoreOffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a node forms a new cluster.
 *
 * @param peers client addresses of all its first nodes; empty if this node only joins a cluster
 * @param waitMillis how long an empty node listens for an existing cluster first
 * @param shards 0 for the default
 * @param replicationFactor 0 for the default, with which a cluster of fewer than three nodes grows
 * @param ownName the entry of the peers that this host resolves to a loopback address, on which the node may not
 *     listen; empty if there is none
 * @param restore null unless the node was started with a backup
 */
public record FormationSettings(
        List<String> peers,
        long waitMillis,
        int shards,
        int replicationFactor,
        boolean autoSplit,
        String ownName,
        @Nullable RestoreOffer restore) {

    /** Sorts the peers, so that all nodes agree on their order. */
    public FormationSettings {
        peers = peers.stream().distinct().sorted().toList();
    }

    /**
     * Names the managers by their advertised addresses, because a name of the peers may not work on its own host.
     *
     * @param answers of all peers, in their order
     */
    BootstrapRequest request(List<ProcessIdentity> answers) {
        List<String> managers = FormationRule.managers(answers.stream()
                .map(answer -> answer.getManager().getClientAddress())
                .toList());
        RestoreOffer backup = answers.stream()
                .filter(ProcessIdentity::hasRestore)
                .map(ProcessIdentity::getRestore)
                .findFirst()
                .orElse(RestoreOffer.getDefaultInstance());
        return BootstrapRequest.newBuilder()
                .setAdaptiveDefaults(true)
                .addAllManagerAddresses(managers)
                .setRestoreBytes(backup.getRestoreBytes())
                .setSettings(ClusterSettings.newBuilder()
                        .setExpectedServers(peers.size())
                        .setShards(shards)
                        .setReplicationFactor(replicationFactor)
                        .setAutoSplit(autoSplit)
                        .setBackupId(backup.getBackupId())
                        .setRestoreRevision(backup.getRestoreRevision())
                        .setGrows(managers.size() == 1 && replicationFactor == 0))
                .build();
    }
}
