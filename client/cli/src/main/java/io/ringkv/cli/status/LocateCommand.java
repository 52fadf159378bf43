package io.ringkv.cli.status;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.TextArgument;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.rpc.ShardStatus;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv locate KEY}. */
@Command(
        name = "locate",
        description = "Show the token, shard, leader and replicas of a key, whether or not the key exists.",
        footer = {"", "Example:", "  ringkv locate greeting"})
public final class LocateCommand extends InspectCommand {
    @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
    private String key = "";

    @Override
    protected int inspect(ClusterView view, Console console) {
        byte[] bytes = TextArgument.bytes(key).toByteArray();
        LimitChecks.checkKeyLength(bytes.length);
        Token token = KeyHash.token(bytes);
        ShardStatus shard = view.shards().stream()
                .filter(candidate -> ClusterView.range(candidate).contains(token))
                .findFirst()
                .orElseThrow(() -> new RingKvException(ErrorCode.NOT_PLACED, "No shard holds token " + token + " yet"));
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("key", key);
            document.put("token", token.toString());
            document.putAll(describe(view, shard));
            console.document(document);
        } else {
            console.line("token     " + token);
            console.line("shard     " + shard.getRecord().getShard() + "  " + ClusterView.range(shard));
            console.line("leader    " + view.leader(shard));
            console.line("replicas  " + view.replicas(shard));
        }
        return 0;
    }
}
