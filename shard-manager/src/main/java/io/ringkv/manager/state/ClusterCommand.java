package io.ringkv.manager.state;

import io.ringkv.manager.proto.ManagerEntry;

/**
 * A command in the manager's log: the validated arguments of one message of {@link ManagerEntry}, and the rule that
 * decides it. The messages are the list of all commands, and {@code EntryCodec} does not compile unless it reads each
 * of them.
 */
public interface ClusterCommand {

    /**
     * Evaluates this command against the state. Never throws for a refusal, because every member applies, and may
     * replay, whatever was logged.
     */
    Decision decide(ClusterState state);

    /**
     * Whether the command rests on what the leader has observed. It then has no effect if another leader logs it, which
     * is the safe choice. Requests that any leader may log, such as a registration, override this.
     */
    default boolean isLeadersDecision() {
        return true;
    }

    /**
     * Whether the leader must decide the command first, and log it only if it will take effect. That is so if a manager
     * of an older release cannot read it, because that manager stops even at a refused entry.
     */
    default boolean isLoggedOnlyIfEffective() {
        return false;
    }

    /** Puts this command's message into its field of the entry. */
    ManagerEntry.Builder writeTo(ManagerEntry.Builder entry);
}
