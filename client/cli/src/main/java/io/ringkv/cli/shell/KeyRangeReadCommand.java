package io.ringkv.cli.shell;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.status.InspectCommand;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.Replica;
import io.ringkv.rpc.ReplicaRole;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Implements {@code ringkv keyrange_read}. */
@Command(
        name = "keyrange_read",
        description = {
            "List, for each token range, every server that can answer reads, with its address.",
            "The leader answers all reads, and the followers those with --consistency session or stale."
        },
        footer = {"", "Examples:", "  ringkv keyrange_read", "  ringkv keyrange_read -o json"})
public final class KeyRangeReadCommand extends InspectCommand {
    @Override
    protected int inspect(ClusterView view, Console console) {
        Map<Long, String> addresses = new HashMap<>();
        view.servers()
                .forEach(server -> addresses.put(
                        server.getServer().getServerId(), server.getServer().getClientAddress()));
        List<ShardStatus> shards = new ArrayList<>(view.shards());
        shards.sort(Comparator.comparing(shard -> ClusterView.range(shard).endInclusive()));
        List<Map<String, @Nullable Object>> rows = new ArrayList<>();
        Table table = new Table("FROM (EXCLUSIVE)", "TO (INCLUSIVE)", "SHARD", "SERVER", "ADDRESS", "ROLE");
        for (ShardStatus shard : shards) {
            TokenRange range = ClusterView.range(shard);
            for (Replica replica : shard.getRecord().getReplicasList()) {
                if (replica.getRole() == ReplicaRole.REPLICA_ROLE_VOTER) {
                    Map<String, @Nullable Object> row = new LinkedHashMap<>();
                    row.put("start", range.startExclusive().toString());
                    row.put("end", range.endInclusive().toString());
                    row.put("shard", shard.getRecord().getShard());
                    row.put("server", view.label(replica.getServerId()));
                    row.put("address", addresses.getOrDefault(replica.getServerId(), ""));
                    row.put("role", shard.getLeader() == replica.getServerId() ? "leader" : "follower");
                    rows.add(row);
                    table.row(row.values().toArray());
                }
            }
        }
        Map<String, @Nullable Object> document = Console.document();
        document.put("ringEpoch", view.status().getRingEpoch());
        list(console, "readers", rows, document, row -> row, KeyRangeReadCommand::raw, () -> table);
        return 0;
    }

    private static String raw(Map<String, @Nullable Object> row) {
        return row.values().stream().map(String::valueOf).collect(Collectors.joining("\t"));
    }
}
