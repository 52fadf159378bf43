package io.ringkv.cli.admin;

import io.ringkv.cli.admin.ChangeWaiter.Progress;
import io.ringkv.cli.command.MemberNames;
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
public sealed class ServerDrainCommand extends LongChangeCommand {
    /** Implements {@code ringkv node drain NODE}. */
    @Command(
            name = "drain",
            description = {
                "Move all leaderships and replicas off a node, and take it out of the manager group.",
                "Reads and writes continue. Refused if too few nodes or managers would remain."
            },
            footer = {
                "",
                "Examples:",
                "  ringkv node drain kv4 --wait",
                "  ringkv node undrain kv4      # stop draining"
            })
    public static final class OfNode extends ServerDrainCommand {}

    @Parameters(index = "0", paramLabel = MemberNames.SERVER, description = "Label, host name, id or address.")
    private String server = "";

    private long replicasAtFirst;

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setDrainServer(DrainServer.newBuilder().setServer(server).setOn(true));
    }

    @Override
    PlanQuestion.Builder plan() {
        return PlanQuestion.newBuilder().setDrainServer(change().getDrainServer());
    }

    @Override
    String describe(ChangeReply reply) {
        return reply.getChanged()
                ? subject() + " " + server + " is being drained."
                : subject() + " " + server + " is already marked for draining.";
    }

    @Override
    String describeComplete(ChangeReply reply) {
        return subject() + " " + server + " is drained.";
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
        String address = found.getServer().getClientAddress();
        boolean isManager = status.getManagersList().stream()
                .anyMatch(manager -> manager.getLeaving()
                        && manager.getManager().getClientAddress().equals(address));
        return new Progress(
                replicasAtFirst - left,
                replicasAtFirst + (inProgress > 0 || isManager ? 1 : 0),
                group() + " " + server + " still leads " + ServerStatuses.leaders(status, id) + " shards and holds "
                        + left + " replicas" + (isManager ? ", and has not left the manager group" : ""));
    }

    @Override
    String howToStop() {
        return "ringkv " + group() + " undrain " + server;
    }
}
