package io.ringkv.manager.node;

import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.rpc.ProcessIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Decides what a node without a cluster does, from its peers' answers.
 *
 * <p>Invariant: it bootstraps only if every peer has answered that it has never had a shard map. A majority is not
 * enough, because the silent peer may be the only one that has kept its data.
 */
public final class FormationRule {

    /** What a node can do. */
    public enum Action {
        /** Ask again. A cluster that shows up in the meantime is joined. */
        WAIT,
        /** Start the bootstrap, or resume it. */
        BOOTSTRAP,
        /** Give up a bootstrap that cannot end, because one of its managers has lost its data. */
        ABANDON
    }

    /** An action and its reason, for the log. */
    public record Step(Action action, String reason) {}

    private FormationRule() {}

    /** The peers that become managers: the first three, or the first one if there are fewer. */
    public static List<String> managers(List<String> peers) {
        int usual = ClusterSettings.USUAL_REPLICATION_FACTOR;
        return peers.subList(0, peers.size() < usual ? 1 : usual);
    }

    /**
     * Returns the next step.
     *
     * @param self the id of this node's manager
     * @param committedTo the ids of the managers in the bootstrap that this node has accepted; empty if there is none
     * @param peers client addresses, sorted
     * @param answers by address; a silent peer has none
     */
    public static Step next(
            long self, Set<Long> committedTo, List<String> peers, Map<String, ProcessIdentity> answers) {
        List<String> silent =
                peers.stream().filter(peer -> !answers.containsKey(peer)).toList();
        if (!silent.isEmpty()) {
            return new Step(
                    Action.WAIT,
                    String.join(", ", silent) + (silent.size() == 1 ? " does" : " do")
                            + " not answer, and a new cluster needs all peers");
        }
        List<ProcessIdentity> all = new ArrayList<>();
        for (String peer : peers) {
            ProcessIdentity answer = Objects.requireNonNull(answers.get(peer));
            if (!answer.hasFormation()) {
                return new Step(
                        Action.WAIT, peer + (answer.getClusterId().isEmpty() ? " is not a node" : " has a cluster"));
            }
            if (answer.getFormation().getPeersCount() == 0) {
                return new Step(Action.WAIT, peer + " has --join, so it forms no cluster");
            }
            if (!answer.getFormation().getPeersList().equals(peers)) {
                return new Step(
                        Action.WAIT,
                        peer + " has the peers " + answer.getFormation().getPeersList() + ", and this node has "
                                + peers);
            }
            all.add(answer);
        }
        List<Long> ids =
                all.stream().map(answer -> answer.getManager().getManagerId()).toList();
        if (Set.copyOf(ids).size() < ids.size()) {
            return new Step(Action.WAIT, "two addresses in " + peers + " lead to the same node");
        }
        List<String> restoring = peers.stream()
                .filter(peer -> Objects.requireNonNull(answers.get(peer)).hasRestore())
                .toList();
        if (all.stream()
                        .filter(ProcessIdentity::hasRestore)
                        .map(answer -> answer.getRestore().getBackupId())
                        .distinct()
                        .count()
                > 1) {
            return new Step(Action.WAIT, restoring + " have different backups in --restore");
        }
        if (!committedTo.isEmpty()
                && !committedTo.equals(Set.copyOf(ids.subList(0, managers(peers).size())))) {
            return new Step(Action.ABANDON, "a peer lost its data or was replaced while the cluster was forming");
        }
        // The managers of a bootstrap that has begun call the others, as those of a cluster would.
        boolean hasBegun =
                all.stream().anyMatch(answer -> !answer.getClusterId().isEmpty());
        if (!hasBegun && !all.stream().allMatch(answer -> answer.getFormation().getUnclaimed())) {
            return new Step(Action.WAIT, "the peers are listening for a cluster that they may have belonged to");
        }
        return ids.get(0) == self
                ? new Step(Action.BOOTSTRAP, "no peer has a cluster")
                : new Step(Action.WAIT, peers.get(0) + " forms the cluster");
    }
}
