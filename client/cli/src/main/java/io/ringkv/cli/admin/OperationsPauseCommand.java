package io.ringkv.cli.admin;

import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.PauseOperations;
import picocli.CommandLine.Command;

/** Implements {@code ringkv op pause}. */
@Command(
        name = "pause",
        description = {
            "Pause all operations at their next safe point, and start no new ones.",
            "Nothing is repaired or rebalanced until ringkv op resume."
        },
        footer = {"", "Example:", "  ringkv op pause"})
public final class OperationsPauseCommand extends ChangeCommand {

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setPauseOperations(PauseOperations.newBuilder().setPaused(true));
    }

    @Override
    String describe(ChangeReply reply) {
        return reply.getChanged() ? "Operations are paused." : "Operations are already paused.";
    }
}
