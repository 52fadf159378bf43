package io.ringkv.cli.plan;

import io.ringkv.cli.command.LastList;
import io.ringkv.rpc.JoinServers;
import io.ringkv.rpc.PlanQuestion;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv plan join N}. */
@Command(
        name = "join",
        description = "Show what adding servers would cost.",
        footer = {"", "Examples:", "  ringkv plan join 2", "  ringkv plan join 3 --zones a,b,c"})
public final class PlanJoinCommand extends PlanCommand {

    @Parameters(index = "0", paramLabel = "N", description = "Number of servers to add.")
    private int servers;

    @Option(
            names = "--zones",
            split = ",",
            preprocessor = LastList.class,
            paramLabel = "ZONE,...",
            description = "Zones of the new servers, assigned round-robin.")
    private List<String> zones = new ArrayList<>();

    @Override
    PlanQuestion.Builder question() {
        return PlanQuestion.newBuilder()
                .setJoin(JoinServers.newBuilder()
                        .setServers(Math.max(0, servers))
                        .addAllZones(zones));
    }
}
