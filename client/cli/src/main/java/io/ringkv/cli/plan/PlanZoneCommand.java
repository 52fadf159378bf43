package io.ringkv.cli.plan;

import io.ringkv.cli.command.MemberNames;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.RezoneServer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv plan zone SERVER ZONE}. */
@Command(
        name = "zone",
        description = {
            "Show what moving a server to another zone would cost.",
            "To make the change, restart the server with --zone."
        },
        footer = {"", "Example:", "  ringkv plan zone s4 rack2"})
public final class PlanZoneCommand extends PlanCommand {

    @Parameters(index = "0", paramLabel = MemberNames.SERVER, description = "Label, host name, id or address.")
    private String server = "";

    @Parameters(index = "1", paramLabel = "ZONE", description = "The zone.")
    private String zone = "";

    @Override
    PlanQuestion.Builder question() {
        return PlanQuestion.newBuilder()
                .setRezoneServer(RezoneServer.newBuilder().setServer(server).setZone(zone));
    }
}
