package io.ringkv.cli.plan;

import io.ringkv.cli.command.MemberNames;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.RemoveServer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv plan remove SERVER}. */
@Command(
        name = "remove",
        description = "Show what removing a server would cost, and what would be lost.",
        footer = {"", "Example:", "  ringkv plan remove s4 --force"})
public final class PlanRemoveCommand extends PlanCommand {

    @Parameters(index = "0", paramLabel = MemberNames.SERVER, description = "Label, host name, id or address.")
    private String server = "";

    @Option(names = "--force", description = "Plan the removal even if the server holds replicas.")
    private boolean force;

    private RemoveServer remove() {
        return RemoveServer.newBuilder().setServer(server).setForce(force).build();
    }

    @Override
    PlanQuestion.Builder question() {
        return PlanQuestion.newBuilder().setRemoveServer(remove());
    }

    @Override
    ChangeRequest change() {
        return ChangeRequest.newBuilder().setRemoveServer(remove()).build();
    }
}
