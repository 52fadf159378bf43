package io.ringkv.cli.admin;

import io.ringkv.cli.MemberNames;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.ServerStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv server drain SERVER}. */
@Command(
        name = "drain",
        description = {
            "Move all leaderships, and then all replicas, off a server.",
            "Reads and writes continue. Refused if too few servers would remain."
        },
        footer = {"", "Examples:", "  ringkv server drain s4 --wait", "  ringkv server undrain s4      # stop draining"
        })
public final class ServerDrainCommand extends LongChangeCommand {

    @Parameters(index = "0", paramLabel = MemberNames.SERVER, description = "Label, id or address of the server.")
    private String server = "";

    private long replicasAtFirst;

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setDrainServer(DrainServer.newBuilder().setServer(server).setOn(true));
    }

    @Override
    PlanQuestion plan() {
        return PlanQuestion.newBuilder()
                .setDrainServer(change().getDrainServer())
                .build();
    }

    @Override
    String describe(ChangeReply reply) {
        return reply.getChanged()
                ? "Server " + server + " is being drained."
                : "Server " + server + " is already marked for draining.";
    }

    @Override
    Progress progress(ClusterStatus status, ChangeReply accepted) {
        ServerStatus found = ServerStatuses.find(status, server).orElse(null);
        if (found == null) {
            return new Progress(1, 1, "gone");
        }
        long id = found.getServer().getServerId();
        long left = ServerStatuses.replicas(status, id);
        replicasAtFirst = Math.max(replicasAtFirst, left);
        long inProgress = status.getOperationsList().stream()
                .filter(operation -> operation.getSource() == id || operation.getTarget() == id)
                .count();
        return new Progress(
                replicasAtFirst - left,
                replicasAtFirst + (inProgress > 0 ? 1 : 0),
                "server " + server + " still leads " + ServerStatuses.leaders(status, id) + " shards and holds " + left
                        + " replicas");
    }

    @Override
    String howToStop() {
        return "ringkv server undrain " + server;
    }
}
