package io.ringkv.cli.status.view;

import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Says why a shard has no leader or too few healthy replicas, as far as its servers have reported it. Pure. */
public final class ShardCauses {

    private static final int SHARDS_NAMED = 5;

    private ShardCauses() {}

    /**
     * One line for each of the first few shards that have no leader, or have a failed replica. Servers that are down
     * are named elsewhere, so shards with a failed replica come before those that only lack servers.
     */
    static List<String> summary(ClusterView view) {
        List<ShardStatus> affected = view.shards().stream()
                .filter(shard ->
                        !ClusterHealth.isLed(shard) || (!view.isFullyReplicated(shard) && hasFailure(view, shard)))
                .filter(shard -> !of(view, shard).isEmpty())
                .sorted(Comparator.comparing(ClusterHealth::isLed).thenComparing(shard -> !hasFailure(view, shard)))
                .toList();
        List<String> lines = new ArrayList<>();
        for (ShardStatus shard : affected.subList(0, Math.min(SHARDS_NAMED, affected.size()))) {
            lines.add("shard " + shard.getRecord().getShard()
                    + (ClusterHealth.isLed(shard) ? " has a failed replica: " : " has no leader: ")
                    + String.join("; ", of(view, shard)));
        }
        if (affected.size() > SHARDS_NAMED) {
            lines.add(
                    "for the causes of " + (affected.size() - SHARDS_NAMED) + " more, run ringkv shard list -o jsonl");
        }
        return lines;
    }

    /** What is known to be wrong with each replica of the shard. */
    public static List<String> of(ClusterView view, ShardStatus shard) {
        return shard.getReplicasList().stream()
                .map(replica -> cause(view, replica))
                .filter(cause -> !cause.isEmpty())
                .toList();
    }

    private static boolean hasFailure(ClusterView view, ShardStatus shard) {
        return shard.getReplicasList().stream()
                .anyMatch(replica -> view.isInService(replica.getServerId())
                        && !replica.getFailure().isEmpty());
    }

    private static String cause(ClusterView view, ReplicaStatus replica) {
        ServerStatus server = view.server(replica.getServerId());
        String label = view.label(replica.getServerId());
        if (!view.isInService(replica.getServerId())) {
            return label + " is " + ClusterView.state(server.getServer().getState());
        }
        if (!replica.getReported()) {
            return label + (server.hasHeartbeatAgeMillis() ? " has no replica" : " has not reported yet");
        }
        // A reason may quote a file name or damaged bytes.
        String failure = ByteText.visible(Bytes.utf8(replica.getFailure()));
        if (replica.getLedgerState() == LedgerState.LEDGER_STATE_LOST) {
            return label + " has lost its replica: " + failure;
        }
        if (!failure.isEmpty()) {
            return label + ": " + failure;
        }
        return replica.getLifeCycle().equals("OPENING") ? label + " is opening its replica" : "";
    }
}
