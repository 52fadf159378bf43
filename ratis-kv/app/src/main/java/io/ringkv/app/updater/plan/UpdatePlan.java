package io.ringkv.app.updater.plan;

import io.ringkv.app.updater.plan.NodePod.State;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Chooses the next step of an update. The invariant: a node that may be running is stopped only if it is outdated and
 * all other nodes are ready. It holds without the disruption budget, which guards only against changes since the pods
 * were read.
 */
public final class UpdatePlan {
    private UpdatePlan() {}

    /**
     * The step of an updater that may replace pods.
     *
     * @param pods one for each replica, in the order in which they are to be replaced
     */
    public static UpdateStep next(NodeSet set, List<NodePod> pods) {
        if (pods.size() != set.replicas()) {
            throw new IllegalArgumentException(pods.size() + " pods for " + set);
        }
        List<NodePod> outdated = pods.stream()
                .filter(pod -> pod.state() != State.ABSENT && !pod.revision().equals(set.revision()))
                .toList();
        for (NodePod pod : outdated) {
            if (pod.state() == State.STOPPED && !failsToStart(set, pods)) {
                return new UpdateStep.Delete(pod);
            }
        }
        List<NodePod> unready =
                pods.stream().filter(pod -> pod.state() != State.READY).toList();
        if (unready.size() == 1 && outdated.contains(unready.get(0)) && set.existing() <= set.replicas()) {
            return new UpdateStep.Evict(unready.get(0));
        }
        if (!unready.isEmpty()) {
            String names = unready.stream().map(NodePod::name).collect(Collectors.joining(" "));
            return new UpdateStep.Wait("Waiting for " + names + " to be ready");
        }
        return outdated.isEmpty() || !isStable(set) ? observe(set) : new UpdateStep.Evict(outdated.get(0));
    }

    /** The step of an updater that only watches the StatefulSet. */
    public static UpdateStep observe(NodeSet set) {
        return isStable(set) && set.updated() == set.replicas()
                ? new UpdateStep.Done()
                : new UpdateStep.Wait("Waiting for " + set.replicas() + " pods: " + set.existing() + " exist, "
                        + set.updated() + " are up to date, and " + set.available() + " are available");
    }

    /**
     * Whether all pods of the current revision are stopped, still starting, or yet to be created. An outdated pod may
     * then start again, but its successor not.
     */
    private static boolean failsToStart(NodeSet set, List<NodePod> pods) {
        List<NodePod> current = pods.stream()
                .filter(pod -> pod.state() == State.ABSENT || pod.revision().equals(set.revision()))
                .toList();
        return !current.isEmpty()
                && current.stream().noneMatch(pod -> pod.state() == State.READY || pod.state() == State.UNREADY);
    }

    private static boolean isStable(NodeSet set) {
        return set.existing() == set.replicas() && set.available() == set.replicas();
    }
}
