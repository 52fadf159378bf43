package io.ringkv.manager.operation;

import java.util.Objects;

/**
 * What is seen of one server and its replica of a shard.
 *
 * @param label name of the server, for people
 * @param isHeard the server reports
 * @param isGone the server is DOWN or was removed
 * @param holding what its ledger says
 * @param ledgerEpoch highest replica epoch its ledger has
 * @param isOpen its division is starting or running
 * @param isFitToLead it has applied what is committed, since its server last started, and that server does not stop
 * @param failure why the replica does not serve; empty if it does
 */
public record ReplicaObservation(
        String label,
        boolean isHeard,
        boolean isGone,
        ReportedLedgerState holding,
        long ledgerEpoch,
        boolean isOpen,
        boolean isFitToLead,
        String failure) {

    /** None may be null. */
    public ReplicaObservation {
        Objects.requireNonNull(label, "label");
        Objects.requireNonNull(holding, "holding");
        Objects.requireNonNull(failure, "failure");
    }

    /** Whether the server lives and what it had of the shard is gone. */
    boolean hasNoneAnyMore() {
        return isHeard && (holding == ReportedLedgerState.LOST || holding == ReportedLedgerState.REMOVED);
    }

    /** Whether a leader could send it entries. */
    boolean canBeAdded() {
        return isHeard
                && isOpen
                && (holding == ReportedLedgerState.PREPARED || holding == ReportedLedgerState.MEMBER)
                && failure.isEmpty();
    }
}
