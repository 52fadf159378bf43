package io.ringkv.cli.replica;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.data.ByteArguments;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.Table;
import io.ringkv.cli.status.InspectCommand;
import io.ringkv.cli.status.MemberChannels;
import io.ringkv.cli.status.view.LabelOrder;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.support.replica.KeyReplica;
import io.ringkv.support.replica.ReplicaReader;
import io.ringkv.support.rpc.ChannelCache;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv replicas KEY}. */
@Command(
        name = "replicas",
        description = {
            "Show the role of each replica of a key, and the revision and value hash that it stores.",
            "Exit code 3 if no replica has the key, and 8 if a replica cannot be read."
        },
        footer = {"", "Example:", "  ringkv replicas greeting"})
public final class ReplicasCommand extends ClientCommand {
    private static final int HASH_DIGITS_SHOWN = 16;

    @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
    private String key = "";

    @Mixin
    private final ByteArguments arguments = new ByteArguments();

    @Override
    protected int run(RingKvClient client, Console console) {
        Bytes keyBytes = arguments.bytes(key);
        Map<String, @Nullable Object> document = Console.document();
        ByteText.putKey(document, keyBytes);
        List<KeyReplica> replicas;
        try (EventLoops loops = startLoops("ringkv-replicas");
                // During a move a shard has one more voter.
                ChannelCache channels = MemberChannels.open(
                        loops,
                        Limits.MAX_REPLICATION_FACTOR + 1,
                        clientOptions().build().endpoints())) {
            ReplicaReader reader = new ReplicaReader(channels, shardMap(client), timeout());
            document.put("shard", reader.shardOf(keyBytes).id().value());
            replicas = reader.lookUp(keyBytes).join().stream()
                    .sorted(Comparator.comparing(ReplicasCommand::label, LabelOrder.INSTANCE))
                    .toList();
        }
        InspectCommand.list(
                console,
                "replicas",
                replicas,
                document,
                ReplicasCommand::describe,
                ReplicasCommand::label,
                () -> table(replicas));
        ExitCode exitCode = replicas.stream().allMatch(each -> each.value() == null) ? ExitCode.NOT_FOUND : ExitCode.OK;
        for (KeyReplica replica : replicas) {
            RingKvException failure = replica.failure();
            if (failure != null) {
                exitCode = ExitCode.UNHEALTHY;
                if (!console.json()) {
                    console.warn(label(replica) + ": " + failure.getMessage());
                }
            }
        }
        return exitCode.value();
    }

    private static Table table(List<KeyReplica> replicas) {
        Table table =
                new Table("SERVER", "ADDRESS", "ROLE", "SHARD REVISION", "KEY REVISION", "BYTES", "VALUE SHA-256");
        for (KeyReplica replica : replicas) {
            KeyReplica.Value value = replica.value();
            boolean isRead = replica.failure() == null;
            table.row(
                    label(replica),
                    replica.server().clientAddress(),
                    role(replica),
                    isRead ? replica.shardRevision() : "-",
                    value == null ? "-" : value.modRevision(),
                    value == null ? "-" : value.bytes(),
                    value != null ? value.sha256().substring(0, HASH_DIGITS_SHOWN) : isRead ? "absent" : "unknown");
        }
        return table;
    }

    private static Map<String, @Nullable Object> describe(KeyReplica replica) {
        KeyReplica.Value value = replica.value();
        RingKvException failure = replica.failure();
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("server", label(replica));
        object.put("address", replica.server().clientAddress());
        object.put("role", role(replica));
        object.put("shardRevision", failure == null ? replica.shardRevision() : null);
        object.put("modRevision", value == null ? null : value.modRevision());
        object.put("version", value == null ? null : value.version());
        object.put("valueBytes", value == null ? null : value.bytes());
        object.put("valueSha256", value == null ? null : value.sha256());
        object.put("error", failure == null ? null : failure.getMessage());
        return object;
    }

    private static String label(KeyReplica replica) {
        return replica.server().label();
    }

    private static String role(KeyReplica replica) {
        return replica.role().name().toLowerCase(Locale.ROOT);
    }
}
