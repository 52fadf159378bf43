package io.ringkv.cli.doctor;

import io.ringkv.cli.command.Scripts;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.LabelRanges;
import io.ringkv.rpc.Disagreement;
import io.ringkv.rpc.ShardStatus;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Checks for shards whose replicas have diverged without a majority that agrees. The manager cannot repair these
 * automatically. Pure.
 */
final class AgreementChecks {
    private final ClusterView view;

    private AgreementChecks(ClusterView view) {
        this.view = view;
    }

    static DoctorFinding of(ClusterView view) {
        List<Disagreement> disagreements = view.status().getDisagreementsList();
        if (disagreements.isEmpty()) {
            return DoctorFinding.ok("agreement", "no shard is known to have diverged without a majority that agrees");
        }
        AgreementChecks checks = new AgreementChecks(view);
        return DoctorFinding.failure(
                "agreement",
                DoctorFinding.named(disagreements.stream().map(checks::evidence).toList()),
                "Some of these replicas hold wrong data and may return it to readers. The manager "
                        + "repairs nothing unless a majority agrees.",
                checks.help(disagreements.get(0)));
    }

    private String evidence(Disagreement disagreement) {
        return "shard " + disagreement.getShard() + " after entry " + disagreement.getIndex() + ": "
                + disagreement.getPartiesList().stream().map(this::labels).collect(Collectors.joining(" against "));
    }

    private String labels(Disagreement.Party party) {
        return LabelRanges.of(party.getServersList().stream().map(view::label).toList());
    }

    /** Another replica may complete a majority. Otherwise the leader's data should win, as clients have seen it. */
    private String help(Disagreement disagreement) {
        ShardStatus shard = view.shards().stream()
                .filter(candidate -> candidate.getRecord().getShard() == disagreement.getShard())
                .findFirst()
                .orElse(ShardStatus.getDefaultInstance());
        List<String> away = view.away(shard);
        if (!away.isEmpty()) {
            return "Start " + String.join(", ", away)
                    + " (ringkv server, or " + Scripts.CLUSTER + " start ID). Its replica may complete a majority, "
                    + "and the manager then repairs the shard automatically.";
        }
        String other = disagreement.getPartiesList().stream()
                .filter(party -> !party.getServersList().contains(shard.getLeader()))
                .map(party -> view.label(party.getServers(0)))
                .findFirst()
                .orElse("ID");
        return "To keep the leader's data, run ringkv server drain " + other + " --wait. This deletes the data on "
                + other + ".";
    }
}
