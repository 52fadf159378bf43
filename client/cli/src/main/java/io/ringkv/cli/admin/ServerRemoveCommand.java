package io.ringkv.cli.admin;

import io.ringkv.cli.MemberNames;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.RemoveServer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv server remove SERVER}. */
@Command(
        name = "remove",
        description = {
            "Remove a server from the cluster permanently. Its process then stops automatically.",
            "Refused while the server holds replicas: drain it first."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv server drain s4 --wait && ringkv server remove s4",
            "  ringkv server remove s4 --force     # it is DOWN and will not return"
        })
public final class ServerRemoveCommand extends PlannedChangeCommand {

    @Parameters(index = "0", paramLabel = MemberNames.SERVER, description = "Label, id or address of the server.")
    private String server = "";

    @Option(
            names = "--force",
            description = "Remove the server even though it holds replicas. Allowed only if it is DOWN and all "
                    + "its shards keep a healthy majority. Its replicas are replaced, and it can never rejoin"
                    + " with its data.")
    private boolean force;

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setRemoveServer(RemoveServer.newBuilder().setServer(server).setForce(force));
    }

    @Override
    PlanQuestion plan() {
        return PlanQuestion.newBuilder()
                .setRemoveServer(change().getRemoveServer())
                .build();
    }

    @Override
    String describe(ChangeReply reply) {
        return "Server " + server + (reply.getChanged() ? " is removed." : " was already removed.");
    }
}
