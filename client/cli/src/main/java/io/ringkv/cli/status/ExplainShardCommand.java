package io.ringkv.cli.status;

import io.ringkv.rpc.ExplainQuestion;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv explain shard N}. */
@Command(
        name = "shard",
        description = "Show which rule placed a shard, what it is waiting for, and how many more failures it "
                + "can tolerate.",
        footer = {"", "Example:", "  ringkv explain shard 12"})
public final class ExplainShardCommand extends ExplainCommand {

    @Parameters(index = "0", paramLabel = "N", description = "Number of the shard.")
    private int shard;

    @Override
    ExplainQuestion.Builder question() {
        return ExplainQuestion.newBuilder().setShard(Math.max(1, shard));
    }
}
