package io.ringkv.cli.status;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ShardStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv keyrange}. */
@Command(
        name = "keyrange",
        description = "List the token ranges of the ring, each with its shard, leader and replicas.",
        footer = {
            "",
            "Examples:",
            "  ringkv keyrange",
            "  ringkv keyrange -o raw        # tab-separated, without a header",
            "  ringkv keyrange --at 12       # at an earlier ring epoch"
        })
public final class KeyRangeCommand extends InspectCommand {
    @Option(
            names = "--at",
            paramLabel = "EPOCH",
            description = "Show the ranges at this ring epoch; past leaders are not recorded. See ringkv ring history.")
    private long at;

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        return at == 0
                ? super.run(client, console)
                : inspect(new ClusterView(RingAt.status(RingAt.ask(client, at, timeout()))), console);
    }

    @Override
    protected int inspect(ClusterView view, Console console) {
        List<ShardStatus> arcs = view.shards().stream()
                .sorted(Comparator.comparing(
                        (ShardStatus shard) -> ClusterView.range(shard).endInclusive()))
                .toList();
        Map<String, @Nullable Object> document = Console.document();
        document.put("ringEpoch", view.status().getRingEpoch());
        list(
                console,
                "ranges",
                arcs,
                document,
                shard -> describe(view, shard),
                shard -> raw(view, shard),
                () -> table(view, arcs));
        return 0;
    }

    private static String raw(ClusterView view, ShardStatus shard) {
        return String.join(
                "\t",
                ClusterView.range(shard).startExclusive().toString(),
                ClusterView.range(shard).endInclusive().toString(),
                Integer.toString(shard.getRecord().getShard()),
                view.leader(shard),
                view.replicas(shard));
    }

    private static Table table(ClusterView view, List<ShardStatus> arcs) {
        Table table = new Table("FROM (EXCLUSIVE)", "TO (INCLUSIVE)", "OF RING", "SHARD", "LEADER", "REPLICAS");
        for (ShardStatus shard : arcs) {
            table.row(
                    ClusterView.range(shard).startExclusive(),
                    ClusterView.range(shard).endInclusive(),
                    String.format(
                            Locale.ROOT, "%.1f %%", ClusterView.range(shard).fraction() * 100),
                    shard.getRecord().getShard(),
                    view.leader(shard),
                    view.replicas(shard));
        }
        return table;
    }
}
