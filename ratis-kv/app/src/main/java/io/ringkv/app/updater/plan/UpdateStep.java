package io.ringkv.app.updater.plan;

/** What the updater does next. */
public sealed interface UpdateStep {
    /** The cluster is what the StatefulSet asks for. */
    record Done() implements UpdateStep {}

    /** Changes nothing, for this reason. */
    record Wait(String reason) implements UpdateStep {}

    /** Evicts the pod, which the disruption budget can refuse. */
    record Evict(NodePod pod) implements UpdateStep {}

    /** Deletes the pod whatever the budget says, unless it has changed since it was read. */
    record Delete(NodePod pod) implements UpdateStep {}
}
