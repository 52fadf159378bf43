package io.ringkv.manager.operation;

import java.util.Objects;

/**
 * The observed state of one server and its replica of a shard.
 *
 * @param label display name of the server
 * @param isHeard the server reports
 * @param isGone the server is DOWN or was removed
 * @param ledgerState what its ledger says
 * @param ledgerEpoch highest replica epoch its ledger has
 * @param copiedEpoch the epoch of the last split that need not wait for its copy
 * @param copyFailure why that copy could not be written; empty if it could
 * @param isOpen its division is starting or running
 * @param isFitToLead it has applied what is committed, since its server last started, and that server is neither
 *     starting nor stopping
 * @param failure why the replica does not serve; empty if it does
 */
public record ReplicaObservation(
        String label,
        boolean isHeard,
        boolean isGone,
        ReportedLedgerState ledgerState,
        long ledgerEpoch,
        long copiedEpoch,
        String copyFailure,
        boolean isOpen,
        boolean isFitToLead,
        String failure) {

    /** None may be null. */
    public ReplicaObservation {
        Objects.requireNonNull(label, "label");
        Objects.requireNonNull(ledgerState, "holding");
        Objects.requireNonNull(failure, "failure");
    }

    /** Whether the server lives and what it had of the shard is gone. */
    boolean hasNoneAnyMore() {
        return isHeard && (ledgerState == ReportedLedgerState.LOST || ledgerState == ReportedLedgerState.REMOVED);
    }

    /** Whether a leader could send it entries. */
    boolean canBeAdded() {
        return isHeard
                && isOpen
                && (ledgerState == ReportedLedgerState.PREPARED || ledgerState == ReportedLedgerState.MEMBER)
                && failure.isEmpty();
    }
}
