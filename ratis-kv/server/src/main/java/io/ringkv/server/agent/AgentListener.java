package io.ringkv.server.agent;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Readiness;
import org.jspecify.annotations.Nullable;

/** Callbacks to the owner of a {@link ManagerAgent}. Called on the agent's thread; they may write to disk. */
public interface AgentListener {

    /**
     * The manager knows this server. Called after every registration, before the first instruction; the cluster must be
     * stored durably before this returns, since replicas may follow.
     *
     * @param server the record as registered, with its label
     */
    void joined(ClusterId cluster, ServerRecord server);

    /** The version of the access rules that the server has stored. */
    default long accessVersion() {
        return 0;
    }

    /**
     * The leading manager has answered. Called before {@link #joined} and before instructions are passed on.
     *
     * @param rules of version 0 if it has no newer ones
     * @return whether the rules in force are stored
     */
    default boolean onAccessRules(AccessRules rules) {
        return true;
    }

    /** The fingerprint of the access rules that the server enforces; 0 to get no deltas. */
    default long accessFingerprint() {
        return 0;
    }

    /** Like {@link #onAccessRules}, for a heartbeat that was answered with a delta. */
    default boolean onAccessDelta(AccessDelta delta) {
        return true;
    }

    /** Whether heartbeats ask the manager if this server is ready. */
    default boolean asksReadiness() {
        return false;
    }

    /** The leading manager has answered a heartbeat that has asked whether this server is ready. */
    default void onReadiness(Readiness verdict) {}

    /** An attempt to reach the leading manager has failed for this reason, or with null has succeeded. */
    default void waits(@Nullable RingKvException reason) {}

    /** The cluster has permanently rejected this server, and the agent has stopped. */
    void refused(RingKvException reason);
}
