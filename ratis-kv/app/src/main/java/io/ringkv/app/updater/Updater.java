package io.ringkv.app.updater;

import io.ringkv.app.kubernetes.Kubernetes;
import io.ringkv.app.updater.plan.NodePod;
import io.ringkv.app.updater.plan.NodeSet;
import io.ringkv.app.updater.plan.UpdatePlan;
import io.ringkv.app.updater.plan.UpdateStep;
import io.ringkv.support.json.JsonTree;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the cluster's state, and carries out the step that {@link UpdatePlan} chooses. It keeps nothing between two
 * steps.
 */
final class Updater {
    private final Kubernetes kubernetes;
    private final NodeSetReader reader;
    private final boolean onlyObserves;

    /** Whether the update is complete, and a sentence for the log. */
    record Progress(boolean isDone, String text) {}

    Updater(Kubernetes kubernetes, String name, @Nullable String rollout, boolean onlyObserves) {
        this.kubernetes = kubernetes;
        this.reader = new NodeSetReader(kubernetes, name, rollout);
        this.onlyObserves = onlyObserves;
    }

    Progress step() throws InterruptedException {
        UpdateStep step;
        try {
            NodeSet set = reader.set();
            step = onlyObserves ? UpdatePlan.observe(set) : UpdatePlan.next(set, reader.pods(set));
        } catch (IOException e) {
            step = new UpdateStep.Wait("Replacing no pod. " + e.getMessage());
        }
        return switch (step) {
            case UpdateStep.Done() -> new Progress(true, "All pods are up to date");
            case UpdateStep.Wait(String reason) -> new Progress(false, reason);
            case UpdateStep.Evict(NodePod pod) -> {
                // The uid keeps a late request from hitting the pod's successor.
                Map<String, Object> eviction = Map.of(
                        "apiVersion",
                        "policy/v1",
                        "kind",
                        "Eviction",
                        "metadata",
                        Map.of("name", pod.name()),
                        "deleteOptions",
                        Map.of("preconditions", Map.of("uid", pod.uid())));
                yield replace(pod, "POST", "/eviction", eviction);
            }
            case UpdateStep.Delete(NodePod pod) -> {
                Map<String, String> unchanged = Map.of("uid", pod.uid(), "resourceVersion", pod.version());
                yield replace(pod, "DELETE", "", Map.of("preconditions", unchanged));
            }
        };
    }

    private Progress replace(NodePod pod, String method, String subresource, Map<String, Object> body)
            throws InterruptedException {
        try {
            Kubernetes.Reply reply = kubernetes.call(
                    method, "api/v1", "pods/" + pod.name() + subresource, Kubernetes.JSON, JsonTree.compact(body));
            return new Progress(
                    false,
                    reply.isSuccess()
                            ? "Replacing " + pod.name()
                            : "Cannot replace " + pod.name() + ": " + reply.refusal());
        } catch (IOException e) {
            return new Progress(false, "It is unknown whether " + pod.name() + " is being replaced. " + e.getMessage());
        }
    }
}
