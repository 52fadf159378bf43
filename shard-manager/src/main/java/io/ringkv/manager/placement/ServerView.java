package io.ringkv.manager.placement;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * A server as the planner sees it.
 *
 * @param server its id
 * @param label its display name
 * @param zone failure domain it stands in; servers without a label have the empty text and together count as one zone
 * @param state its state as logged; whether it is silent right now is said by {@code isHeard}
 * @param isHeard whether it has sent a heartbeat recently and is not shutting down
 * @param isInMaintenance an operator is at work on it: it leads nothing, is given nothing, and nothing is taken from it
 * @param isReadOnly its disk is so full that it takes nothing that needs space: it leads nothing that another could
 *     lead
 * @param isAvoided copies to it fail repeatedly: it is given nothing for a while
 * @param diskFreeBytes free bytes of its disk
 * @param diskTotalBytes size of its disk in bytes; 0 if not known, and then its disk is no limit
 * @param replicasMax how many replicas its memory budget allows; {@link #UNLIMITED} if it reports no budget
 */
public record ServerView(
        ServerId server,
        String label,
        String zone,
        ServerState state,
        boolean isHeard,
        boolean isInMaintenance,
        boolean isReadOnly,
        boolean isAvoided,
        long diskFreeBytes,
        long diskTotalBytes,
        int replicasMax) {

    /** The replica limit of a server that reports none. */
    public static final int UNLIMITED = Integer.MAX_VALUE;

    /** @throws IllegalArgumentException if a number of bytes is negative, or more is free than there is */
    public ServerView {
        Objects.requireNonNull(server, "server");
        Objects.requireNonNull(label, "label");
        Objects.requireNonNull(zone, "zone");
        Objects.requireNonNull(state, "state");
        if (diskTotalBytes < 0 || diskFreeBytes < 0 || (diskTotalBytes > 0 && diskFreeBytes > diskTotalBytes)) {
            throw new IllegalArgumentException("disk of server " + label + ": " + diskFreeBytes + " of "
                    + diskTotalBytes + " bytes free (expected: 0 to all of them)");
        }
    }

    /** A server that is ACTIVE and responsive, on a disk of unknown size. */
    public static ServerView active(ServerId server, String label, String zone) {
        return new ServerView(server, label, zone, ServerState.ACTIVE, true, false, false, false, 0, 0, UNLIMITED);
    }

    /** The same server in another state. */
    public ServerView withState(ServerState newState) {
        return with(copy -> copy.state = newState);
    }

    /** The same server, responsive or not. */
    public ServerView withHeard(boolean newHeard) {
        return with(copy -> copy.isHeard = newHeard);
    }

    /** The same server in another zone. */
    public ServerView withZone(String newZone) {
        return with(copy -> copy.zone = newZone);
    }

    /** The same server in or out of maintenance. */
    public ServerView withMaintenance(boolean newMaintenance) {
        return with(copy -> copy.isInMaintenance = newMaintenance);
    }

    /** The same server with another disk. */
    public ServerView withDisk(long newFreeBytes, long newTotalBytes) {
        return with(copy -> {
            copy.diskFreeBytes = newFreeBytes;
            copy.diskTotalBytes = newTotalBytes;
        });
    }

    /** The same server, read-only or not. */
    public ServerView withReadOnly(boolean newReadOnly) {
        return with(copy -> copy.isReadOnly = newReadOnly);
    }

    /** The same server, avoided or not. */
    public ServerView withAvoided(boolean newAvoided) {
        return with(copy -> copy.isAvoided = newAvoided);
    }

    /** The same server with another replica limit. */
    public ServerView withReplicasMax(int newReplicasMax) {
        return with(copy -> copy.replicasMax = newReplicasMax);
    }

    private ServerView with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new ServerView(
                server,
                label,
                copy.zone,
                copy.state,
                copy.isHeard,
                copy.isInMaintenance,
                copy.isReadOnly,
                copy.isAvoided,
                copy.diskFreeBytes,
                copy.diskTotalBytes,
                copy.replicasMax);
    }

    /** The components that a copy may change, so that callers set them by name. */
    private final class Copy {
        String zone = zone();
        ServerState state = state();
        boolean isHeard = isHeard();
        boolean isInMaintenance = isInMaintenance();
        boolean isReadOnly = isReadOnly();
        boolean isAvoided = isAvoided();
        long diskFreeBytes = diskFreeBytes();
        long diskTotalBytes = diskTotalBytes();
        int replicasMax = replicasMax();
    }
}
