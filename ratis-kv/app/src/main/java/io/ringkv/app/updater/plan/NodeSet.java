package io.ringkv.app.updater.plan;

/**
 * The StatefulSet of the nodes, with a status that describes its current specification.
 *
 * @param uid distinguishes it from an earlier StatefulSet of the same name
 * @param replicas the number of pods that it asks for
 * @param revision the revision of its pod template
 * @param existing the pods that exist, including those that a scale-in is stopping
 * @param updated the pods that have that revision
 * @param available the pods that have been ready for {@code minReadySeconds}
 */
public record NodeSet(String uid, int replicas, String revision, int existing, int updated, int available) {}
