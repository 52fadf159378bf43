package io.ringkv.cli.plan;

import io.ringkv.rpc.PlanNothing;
import io.ringkv.rpc.PlanQuestion;
import picocli.CommandLine.Command;

/** Implements {@code ringkv plan now}. */
@Command(
        name = "now",
        description = "Show the operations that the manager would start for the cluster as it is now.",
        footer = {"", "Example:", "  ringkv plan now"})
public final class PlanNowCommand extends PlanCommand {
    @Override
    PlanQuestion.Builder question() {
        return PlanQuestion.newBuilder().setNothing(PlanNothing.getDefaultInstance());
    }
}
