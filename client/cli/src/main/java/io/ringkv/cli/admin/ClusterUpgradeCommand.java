package io.ringkv.cli.admin;

import io.ringkv.cli.admin.ChangeWaiter.Progress;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.FeatureLevels;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.UpgradeCluster;
import io.ringkv.rpc.support.UnboundCertificates;
import io.ringkv.support.restore.CertificateNotice;
import java.util.Optional;
import picocli.CommandLine.Command;

/** Implements {@code ringkv cluster upgrade}. */
@Command(
        name = "upgrade",
        description = {
            "Finish a rolling upgrade: raise the cluster's feature level to that of the new release.",
            "Refused unless every server, manager and standby runs the new release. It cannot be undone: older"
                    + " releases refuse to start on the data afterwards."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv cluster upgrade --plan",
            "  ringkv cluster upgrade --wait",
        })
public final class ClusterUpgradeCommand extends LongChangeCommand {

    @Override
    ChangeRequest.Builder change() {
        return ChangeRequest.newBuilder().setUpgradeCluster(UpgradeCluster.getDefaultInstance());
    }

    @Override
    PlanQuestion.Builder plan() {
        return PlanQuestion.newBuilder().setUpgradeCluster(UpgradeCluster.getDefaultInstance());
    }

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        ClusterStatus status = client.blocking().status(ReadOptions.defaults().withTimeout(acceptanceTimeout()));
        refuseOlderLeader(new ClusterView(status));
        if (status.getActiveLevel() == Feature.CONFIRMED_KEYSPACES.level() - 1) {
            refusedCertificates(client).ifPresent(text -> console.warn("Warning: " + text));
        }
        return super.run(client, console);
    }

    private Optional<String> refusedCertificates(RingKvClient client) {
        try {
            Shards shards = Shards.of(client);
            return UnboundCertificates.notice(
                            shards.users(acceptanceTimeout()), KeyspaceCopy.list(shards, acceptanceTimeout()))
                    .map(notice -> "This applies from the upgrade on. " + notice
                            + " The first way also works before the upgrade, and so interrupts no client.");
        } catch (RingKvException e) {
            return Optional.of(CertificateNotice.unchecked(e));
        }
    }

    /** A leader knows only the levels of its own release, so an older one would report that there is nothing to do. */
    private static void refuseOlderLeader(ClusterView cluster) {
        int newest = new FeatureLevels(cluster).newest();
        for (ManagerStatus manager : cluster.managers()) {
            if (manager.getLeader() && manager.getLevelHighest() != 0 && manager.getLevelHighest() < newest) {
                throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                        .sentence("The cluster cannot be upgraded: the leading manager, "
                                + manager.getManager().getLabel() + ", runs an older release")
                        .advice("Start all servers and managers with the new release, and try again.")
                        .build();
            }
        }
    }

    @Override
    String describe(ChangeReply reply) {
        return reply.getChanged()
                ? "The cluster's feature level was raised."
                : "The cluster is already at the highest feature level of its leading manager.";
    }

    @Override
    Progress progress(ClusterStatus status, ChangeReply accepted) {
        boolean isActive = !status.getPlaced() || status.getActiveLevel() == status.getLevel();
        return new Progress(isActive ? 1 : 0, 1, "shards are being raised to feature level " + status.getLevel());
    }

    @Override
    String howToStop() {
        return "that is not possible, because feature levels never fall";
    }
}
