package io.ringkv.cli.admin;

import io.ringkv.cli.admin.ChangeWaiter.Progress;
import io.ringkv.cli.command.MemberNames;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.RemoveManager;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv manager remove MANAGER}. */
@Command(
        name = "remove",
        description = "Remove a member or a standby from the manager group. Its process then stops "
                + "automatically. Refused unless a majority of the remaining members is reachable.",
        footer = {
            "",
            "Examples:",
            "  ringkv manager remove m2 --wait     # whether it is running or not",
            "  ringkv manager remove m1 --plan"
        })
public final class ManagerRemoveCommand extends LongChangeCommand {

    @Parameters(
            index = "0",
            paramLabel = MemberNames.MANAGER,
            description = "Label, id or address of a member or standby.")
    private String manager = "";

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setRemoveManager(RemoveManager.newBuilder().setManager(manager));
    }

    @Override
    PlanQuestion.Builder plan() {
        return PlanQuestion.newBuilder().setRemoveManager(change().getRemoveManager());
    }

    @Override
    String describe(ChangeReply reply) {
        return "Manager " + manager + (reply.getChanged() ? " is being removed." : " was already removed.");
    }

    @Override
    String describeComplete(ChangeReply reply) {
        return reply.getChanged() ? "Manager " + manager + " was removed." : describe(reply);
    }

    @Override
    Progress progress(ClusterStatus status, ChangeReply accepted) {
        return ManagerChanges.progress(status, manager, false);
    }

    @Override
    String howToStop() {
        return "wait; the manager aborts it automatically after member.change-timeout";
    }
}
