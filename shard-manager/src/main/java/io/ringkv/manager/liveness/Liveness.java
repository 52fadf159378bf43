package io.ringkv.manager.liveness;

/** The failure detector's verdict on a server. */
public enum Liveness {
    /** It has sent a heartbeat recently, or has not missed many. */
    HEARD,
    /** It has missed heartbeats for a while; no action is taken yet. */
    SUSPECT,
    /** It has missed heartbeats for so long that it should be declared DOWN. */
    EXPIRED,
    /** Like EXPIRED, but so many servers expired at once that the fault is probably elsewhere. */
    HELD
}
