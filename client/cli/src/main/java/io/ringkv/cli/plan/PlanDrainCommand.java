package io.ringkv.cli.plan;

import io.ringkv.cli.command.MemberNames;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.PlanQuestion;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv plan drain SERVER}. */
@Command(
        name = "drain",
        description = "Show what draining a server would cost.",
        footer = {"", "Example:", "  ringkv plan drain s4 -o json > plan.json && ringkv apply plan.json"})
public final class PlanDrainCommand extends PlanCommand {

    @Parameters(index = "0", paramLabel = MemberNames.SERVER, description = "Label, host name, id or address.")
    private String server = "";

    private DrainServer drain() {
        return DrainServer.newBuilder().setServer(server).setOn(true).build();
    }

    @Override
    PlanQuestion.Builder question() {
        return PlanQuestion.newBuilder().setDrainServer(drain());
    }

    @Override
    ChangeRequest change() {
        return ChangeRequest.newBuilder().setDrainServer(drain()).build();
    }
}
