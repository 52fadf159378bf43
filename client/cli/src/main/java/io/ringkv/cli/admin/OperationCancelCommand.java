package io.ringkv.cli.admin;

import io.ringkv.rpc.CancelOperation;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv op cancel N}. */
@Command(
        name = "cancel",
        description = {
            "Cancel an operation and roll it back, as far as that is still possible.",
            "The manager may start a new operation for the same reason."
        },
        footer = {"", "Example:", "  ringkv op cancel 12"})
public final class OperationCancelCommand extends ChangeCommand {

    @Parameters(index = "0", paramLabel = "NUMBER", description = "Number of the operation; see ringkv op list.")
    private long number;

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setCancelOperation(CancelOperation.newBuilder().setNumber(number));
    }

    @Override
    String describe(ChangeReply reply) {
        return "Operation " + number
                + (reply.getChanged() ? " is being rolled back." : " has already finished or been cancelled.");
    }
}
