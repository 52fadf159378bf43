package io.ringkv.cli.admin;

import io.ringkv.cli.admin.ChangeWaiter.Progress;
import io.ringkv.cli.command.MemberNames;
import io.ringkv.rpc.AddManager;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.PlanQuestion;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv manager add MANAGER}. */
@Command(
        name = "add",
        description = "Add a manager to the manager group: a standby, or a running manager that belongs to no"
                + " cluster yet. Refused while a member is unresponsive.",
        footer = {"", "Examples:", "  ringkv manager add m4 --wait", "  ringkv manager add host4:8400 --plan"})
public final class ManagerAddCommand extends LongChangeCommand {

    @Parameters(index = "0", paramLabel = MemberNames.MANAGER, description = "Label or id of a standby, or HOST:PORT.")
    private String manager = "";

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder().setAddManager(AddManager.newBuilder().setManager(manager));
    }

    @Override
    PlanQuestion.Builder plan() {
        return PlanQuestion.newBuilder().setAddManager(change().getAddManager());
    }

    @Override
    String describe(ChangeReply reply) {
        return "Manager " + manager + (reply.getChanged() ? " is being added to the group." : " is already a member.");
    }

    @Override
    String describeComplete(ChangeReply reply) {
        return reply.getChanged() ? "Manager " + manager + " was added to the group." : describe(reply);
    }

    @Override
    Progress progress(ClusterStatus status, ChangeReply accepted) {
        // It may be registered under another address than the one given here.
        String name = accepted.getManager().isEmpty() ? manager : accepted.getManager();
        return ManagerChanges.progress(status, name, true);
    }

    @Override
    String howToStop() {
        return "wait; the manager aborts it automatically after member.change-timeout";
    }
}
