package io.ringkv.cli.admin;

import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.PauseOperations;
import picocli.CommandLine.Command;

/** Implements {@code ringkv op resume}. */
@Command(
        name = "resume",
        description = "Resume paused operations.",
        footer = {"", "Example:", "  ringkv op resume"})
public final class OperationsResumeCommand extends ChangeCommand {

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder().setPauseOperations(PauseOperations.getDefaultInstance());
    }

    @Override
    String describe(ChangeReply reply) {
        return reply.getChanged() ? "Operations are resumed." : "Operations were not paused.";
    }
}
