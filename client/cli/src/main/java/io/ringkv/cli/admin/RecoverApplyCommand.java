package io.ringkv.cli.admin;

import io.ringkv.cli.MemberNames;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.RecoverShard;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv recover apply N --accept-loss}. */
@Command(
        name = "apply",
        description = "Recover a shard that has permanently lost its majority. The shard restarts from the "
                + "best surviving replica, as a new incarnation. Writes that only the lost replicas held "
                + "are lost; see ringkv recover plan.",
        footer = {
            "",
            "Examples:",
            "  ringkv recover apply 12 --accept-loss",
            "  ringkv recover apply 12 --accept-loss --from s3"
        })
public final class RecoverApplyCommand extends ChangeCommand {

    @Parameters(index = "0", paramLabel = "N", description = "Number of the shard.")
    private int shard;

    @Option(
            names = "--accept-loss",
            description = "Confirm that you accept the data loss shown by the plan. Without this flag nothing is done.")
    private boolean acceptLoss;

    @Option(
            names = "--from",
            paramLabel = MemberNames.SERVER,
            description = "The server whose replica to recover from. Default: the one with the best replica.")
    private String survivor = "";

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder()
                .setRecoverShard(RecoverShard.newBuilder()
                        .setShard(Math.max(0, shard))
                        .setAcceptLoss(acceptLoss)
                        .setSurvivor(survivor));
    }

    @Override
    String describe(ChangeReply reply) {
        return "Shard " + shard + " continues as a new incarnation, with one replica until the others are rebuilt.";
    }
}
