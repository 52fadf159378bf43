package io.ringkv.app.updater.plan;

/**
 * A pod of the StatefulSet. All texts but the name are empty if it is {@link State#ABSENT}.
 *
 * @param uid distinguishes it from its successor
 * @param version changes with every change of the pod, including its status
 * @param revision the revision of the template from which it was created
 */
public record NodePod(String name, State state, String uid, String version, String revision) {
    /** What the pod's node contributes to the majorities. */
    public enum State {
        /** The node serves, and its shards have their replicas. */
        READY,
        /** The node may be running, and may be part of a majority. */
        UNREADY,
        /** Like UNREADY, but the node has not passed its startup probe. It may be about to crash, or to crash again. */
        STARTING,
        /** The node has not started, or keeps crashing, so it is part of no majority. */
        STOPPED,
        /** The pod is missing, or is being deleted. */
        ABSENT
    }

    /** A pod that is missing or being deleted. */
    public static NodePod absent(String name) {
        return new NodePod(name, State.ABSENT, "", "", "");
    }
}
