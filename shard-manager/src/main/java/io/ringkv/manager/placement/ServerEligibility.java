package io.ringkv.manager.placement;

import io.ringkv.common.shardmap.ServerState;

/** Classifies a server by what the planner may do with it. */
public enum ServerEligibility {
    /** May be given replicas and leaders, and may lose them. */
    SERVING,
    /**
     * Keeps its replicas and receives none: it is unresponsive, in maintenance, not active yet, or copies to it have
     * failed.
     */
    UNAVAILABLE,
    /** Is alive and being drained. */
    LEAVING,
    /** Its replicas are lost, at least for now. */
    DEAD;

    public static ServerEligibility of(ServerView server) {
        if (server.state() == ServerState.REMOVED) {
            return DEAD;
        }
        if (server.isInMaintenance()) {
            // An operator who restarts a machine does not want its replicas copied meanwhile, even if it is DOWN.
            return UNAVAILABLE;
        }
        return switch (server.state()) {
            case ACTIVE -> server.isHeard() && !server.isAvoided() ? SERVING : UNAVAILABLE;
            case JOINING, SUSPECT -> UNAVAILABLE;
            case DRAINING -> LEAVING;
            case DOWN, REMOVED -> DEAD;
        };
    }

    /** Whether its replicas are to stay where they are as far as the server is concerned. */
    boolean isStaying() {
        return this == SERVING || this == UNAVAILABLE;
    }
}
