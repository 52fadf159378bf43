package io.ringkv.app.updater;

import io.ringkv.app.kubernetes.Kubernetes;
import io.ringkv.app.kubernetes.KubernetesObject;
import io.ringkv.app.updater.plan.NodePod;
import io.ringkv.app.updater.plan.NodePod.State;
import io.ringkv.app.updater.plan.NodeSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the StatefulSet and its pods. It throws an {@link IOException} with the reason whenever it cannot tell their
 * state.
 */
final class NodeSetReader {
    private final Kubernetes kubernetes;
    private final String name;
    private final @Nullable String rollout;

    /** With a rollout, it accepts only a StatefulSet that has it as the annotation {@code ringkv.io/rollout}. */
    NodeSetReader(Kubernetes kubernetes, String name, @Nullable String rollout) {
        this.kubernetes = kubernetes;
        this.name = name;
        this.rollout = rollout;
    }

    NodeSet set() throws IOException, InterruptedException {
        KubernetesObject set =
                kubernetes.get("apis/apps/v1", "statefulsets/" + name).object(name);
        // Helm applies the updater before the StatefulSet, whose former state must not count as a finished upgrade.
        if (rollout != null && !set.is(rollout, "metadata", "annotations", "ringkv.io/rollout")) {
            throw new IOException("The StatefulSet " + name + " is not of this updater's rollout " + rollout);
        }
        if (set.has("metadata", "deletionTimestamp")) {
            throw new IOException("The StatefulSet " + name + " is being deleted");
        }
        if (!set.is("OnDelete", "spec", "updateStrategy", "type")) {
            throw new IOException("The update strategy of " + name + " is not OnDelete");
        }
        if (set.number("metadata", "generation") != set.number("status", "observedGeneration")) {
            throw new IOException("Kubernetes has not yet processed the latest change of " + name);
        }
        return new NodeSet(
                set.text("metadata", "uid"),
                set.number("spec", "replicas"),
                set.text("status", "updateRevision"),
                set.number("status", "replicas"),
                // Kubernetes omits this count if it is 0. It only delays the end of an update, and selects no pod.
                set.has("status", "updatedReplicas") ? set.number("status", "updatedReplicas") : 0,
                set.number("status", "availableReplicas"));
    }

    /** The pods, from the highest number down. */
    List<NodePod> pods(NodeSet set) throws IOException, InterruptedException {
        List<NodePod> pods = new ArrayList<>();
        for (int number = set.replicas() - 1; number >= 0; number--) {
            pods.add(pod(name + "-" + number, set));
        }
        return pods;
    }

    private NodePod pod(String podName, NodeSet set) throws IOException, InterruptedException {
        Kubernetes.Reply reply = kubernetes.get("api/v1", "pods/" + podName);
        if (reply.isNotFound()) {
            return NodePod.absent(podName);
        }
        KubernetesObject pod = reply.object(podName);
        if (pod.has("metadata", "deletionTimestamp")) {
            return NodePod.absent(podName);
        }
        if (!pod.element("uid", set.uid(), "metadata", "ownerReferences").has()) {
            throw new IOException("The pod " + podName + " does not belong to the StatefulSet " + name);
        }
        return new NodePod(
                podName,
                state(pod),
                pod.text("metadata", "uid"),
                pod.text("metadata", "resourceVersion"),
                pod.text("metadata", "labels", "controller-revision-hash"));
    }

    /** Only the node's own container counts as stopped, because the node may run beside a sidecar that does not. */
    private static State state(KubernetesObject pod) throws IOException {
        if (pod.element("type", "Ready", "status", "conditions").is("True", "status")) {
            return State.READY;
        }
        KubernetesObject node = pod.element("name", "node", "status", "containerStatuses");
        boolean hasNotStarted = pod.text("status", "phase").equals("Pending") && !node.has("state", "running");
        if (hasNotStarted || node.is("CrashLoopBackOff", "state", "waiting", "reason")) {
            return State.STOPPED;
        }
        return node.isTrue("started") ? State.UNREADY : State.STARTING;
    }
}
