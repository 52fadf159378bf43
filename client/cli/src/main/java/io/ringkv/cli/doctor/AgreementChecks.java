package io.ringkv.cli.doctor;

import io.ringkv.cli.status.ClusterView;
import io.ringkv.cli.status.LabelRanges;
import io.ringkv.rpc.Disagreement;
import io.ringkv.rpc.ShardStatus;
import java.util.List;
import java.util.stream.Collectors;

/** Looks for shards whose replicas differ while no majority agrees, so that the manager leaves them as they are. Pure. */
final class AgreementChecks {
    private final ClusterView view;

    private AgreementChecks(ClusterView view) {
        this.view = view;
    }

    static DoctorFinding of(ClusterView view) {
        List<Disagreement> disagreements = view.status().getDisagreementsList();
        if (disagreements.isEmpty()) {
            return DoctorFinding.ok("agreement", "no shard is known to lack a majority of replicas that agree");
        }
        AgreementChecks examination = new AgreementChecks(view);
        return DoctorFinding.failure(
                "agreement",
                ClusterChecks.named(
                        disagreements.stream().map(examination::evidence).toList()),
                "Some of these replicas are wrong, and so is what is read there. Nothing is done without a majority.",
                examination.help(disagreements.get(0)));
    }

    private String evidence(Disagreement disagreement) {
        return "shard " + disagreement.getShard() + " after entry " + disagreement.getIndex() + ": "
                + disagreement.getPartiesList().stream().map(this::labels).collect(Collectors.joining(" against "));
    }

    private String labels(Disagreement.Party party) {
        return LabelRanges.of(party.getServersList().stream().map(view::label).toList());
    }

    /** One more replica may make a majority. Without that, what the leader has should count, as clients have seen it. */
    private String help(Disagreement disagreement) {
        ShardStatus shard = view.shards().stream()
                .filter(candidate -> candidate.getRecord().getShard() == disagreement.getShard())
                .findFirst()
                .orElse(ShardStatus.getDefaultInstance());
        List<String> away = view.away(shard);
        if (!away.isEmpty()) {
            return "Start " + String.join(", ", away)
                    + " (ringkv server, or scripts/cluster start ID): its replica may make"
                    + " a majority, which decides by itself.";
        }
        String other = disagreement.getPartiesList().stream()
                .filter(party -> !party.getServersList().contains(shard.getLeader()))
                .map(party -> view.label(party.getServers(0)))
                .findFirst()
                .orElse("ID");
        return "To go on with what the leader has: ringkv server drain " + other + " --wait. What " + other
                + " has is deleted then.";
    }
}
