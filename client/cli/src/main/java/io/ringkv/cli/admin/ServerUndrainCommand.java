package io.ringkv.cli.admin;

import io.ringkv.cli.MemberNames;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DrainServer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv server undrain SERVER}. */
@Command(
        name = "undrain",
        description = {
            "Stop draining a server and keep it in the cluster.",
            "Replicas that have already moved return only through normal rebalancing."
        },
        footer = {"", "Example:", "  ringkv server undrain s4"})
public final class ServerUndrainCommand extends ChangeCommand {

    @Parameters(index = "0", paramLabel = MemberNames.SERVER, description = "Label, id or address of the server.")
    private String server = "";

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setDrainServer(DrainServer.newBuilder().setServer(server));
    }

    @Override
    String describe(ChangeReply reply) {
        return "Server " + server + (reply.getChanged() ? " is no longer being drained." : " was not being drained.");
    }
}
