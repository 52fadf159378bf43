package io.ringkv.cli.compact;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.MemberNames;
import io.ringkv.cli.output.ProgressLine;
import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.status.MemberChannels;
import io.ringkv.cli.status.view.LabelOrder;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.support.rpc.ChannelCache;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code ringkv compact}. */
@Command(
        name = "compact",
        description = {
            "Free the disk space of deleted and overwritten data now.",
            "Compacts one replica at a time while the cluster keeps serving. Servers also do this by themselves when a"
                    + " replica's files are much larger than its data. --timeout applies to each replica (default: 1h)."
        },
        footer = {"", "Examples:", "  ringkv compact", "  ringkv compact --server s2 --shard 4"})
public final class CompactCommand extends ClientCommand {
    @Option(
            names = "--server",
            paramLabel = MemberNames.SERVER,
            description = "Only this server, by label, id or address. Default: all.")
    private @Nullable String server;

    @Option(names = "--shard", paramLabel = "N", description = "Only this shard. Default: all.")
    private @Nullable Integer shard;

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofHours(1);
    }

    @Override
    protected int run(RingKvClient client, Console console) {
        List<ServerCompaction> servers = plan(shardMap(client));
        compact(servers, console);
        print(servers, console);
        return servers.stream()
                .flatMap(each -> each.failures().stream())
                .map(failure -> failure.code().exitCode())
                .findFirst()
                .orElse(ExitCode.OK)
                .value();
    }

    private List<ServerCompaction> plan(ShardMap map) {
        if (map.shards().isEmpty()) {
            throw new RingKvException(ErrorCode.NOT_PLACED, "The cluster has no shards to compact");
        }
        List<ShardRecord> shards = map.shards().stream()
                .filter(each -> shard == null || shard == each.id().value())
                .toList();
        if (shard != null && shards.isEmpty()) {
            throw new RingKvException(ErrorCode.SHARD_NOT_FOUND, "No shard has the number " + shard);
        }
        List<ServerRecord> named = map.servers().stream()
                .filter(each -> each.state() != ServerState.REMOVED)
                .filter(each -> server == null
                        || server.equals(each.label())
                        || server.equals(each.id().toString()))
                .sorted(Comparator.comparing(ServerRecord::label, LabelOrder.INSTANCE))
                .toList();
        if (server != null && named.isEmpty()) {
            throw new RingKvException(ErrorCode.SERVER_NOT_FOUND, "No server has the id or label '" + server + "'");
        }
        List<ServerCompaction> servers = new ArrayList<>();
        for (ServerRecord each : named) {
            List<ShardId> held = shards.stream()
                    .filter(record -> record.voters().contains(each.id()))
                    .map(ShardRecord::id)
                    .toList();
            if (!held.isEmpty()) {
                servers.add(new ServerCompaction(each, held));
            }
        }
        return servers;
    }

    /** Takes one server after the other, so that a shard never has two replicas that are busy with it. */
    private void compact(List<ServerCompaction> servers, Console console) {
        ProgressLine progress = new ProgressLine(context().errTerminal(), console::draw);
        long total = servers.stream().mapToLong(ServerCompaction::replicas).sum();
        try (EventLoops loops = startLoops("ringkv-compact");
                ChannelCache channels =
                        MemberChannels.open(loops, 1, clientOptions().build().endpoints())) {
            long done = 0;
            for (ServerCompaction each : servers) {
                long before = done;
                each.run(
                        channels,
                        timeout(),
                        index -> progress.show(before + index, total, "compacting " + each.label(), System.nanoTime()));
                done += each.replicas();
            }
        } finally {
            progress.end();
        }
    }

    private static void print(List<ServerCompaction> servers, Console console) {
        long before = servers.stream().mapToLong(ServerCompaction::bytesBefore).sum();
        long after = servers.stream().mapToLong(ServerCompaction::bytesAfter).sum();
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("bytesBefore", before);
            document.put("bytesAfter", after);
            document.put(
                    "servers", servers.stream().map(ServerCompaction::toJson).toList());
            console.document(document);
            return;
        }
        Table table = new Table("SERVER", "COMPACTED", "BEFORE", "AFTER");
        for (ServerCompaction each : servers) {
            table.row(
                    each.label(),
                    each.compacted() + " of " + each.replicas(),
                    Sizes.bytes(each.bytesBefore()),
                    Sizes.bytes(each.bytesAfter()));
        }
        console.table(table);
        console.line("Freed " + Sizes.bytes(Math.max(0, before - after)) + ".");
        for (ServerCompaction each : servers) {
            each.failures().forEach(failure -> console.warn(each.label() + ": " + failure.getMessage()));
        }
    }
}
