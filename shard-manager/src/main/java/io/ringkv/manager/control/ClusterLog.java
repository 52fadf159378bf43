package io.ringkv.manager.control;

import io.ringkv.common.id.ManagerId;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.rpc.DigestAt;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The replicated log of the manager group, as this member sees it. Thread-safe and non-blocking. */
public interface ClusterLog {

    /** The state after the last entry applied here. */
    ClusterState state();

    /** The digest of the state after the last entry applied here; empty if there is none. May encode the state. */
    default DigestAt digest() {
        return DigestAt.getDefaultInstance();
    }

    /** Who leads, as far as this member knows. */
    Leadership leadership();

    /**
     * Proposes an entry.
     *
     * @return completes with the outcome once the entry is applied here, or exceptionally with a
     *     {@link ProposalFailedException}
     */
    CompletionStage<Applied> propose(LoggedCommand command);

    /**
     * Completes once every entry that is in this member's log now has been applied or replaced, or exceptionally with a
     * {@link ProposalFailedException}. The default suits a log that applies each entry as it is proposed.
     */
    default CompletableFuture<Void> allApplied() {
        return CompletableFuture.completedFuture(null);
    }

    /** Of a leader: milliseconds since each other member last answered; empty for others. */
    Map<ManagerId, Long> silentMillis();
}
