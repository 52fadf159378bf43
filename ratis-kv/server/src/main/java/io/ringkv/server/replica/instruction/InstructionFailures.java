package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.GroupId;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers why the last instruction for each group failed, for the report to the manager. Holds at most one message
 * per group in the ledger. Thread-safe.
 */
public final class InstructionFailures {
    private static final int MAX_CHARS = 300;

    /** @param lastTerm the failure is not reported in later terms */
    private record Failure(String text, long lastTerm) {}

    private final ReplicaLedger ledger;
    private final ConcurrentHashMap<GroupId, Failure> failures = new ConcurrentHashMap<>();

    public InstructionFailures(ReplicaLedger ledger) {
        this.ledger = ledger;
    }

    void note(GroupId group, String failure) {
        noteForTerm(group, failure, Long.MAX_VALUE);
    }

    /** Notes a failure that the next election makes obsolete. */
    void noteForTerm(GroupId group, String failure, long term) {
        if (ledger.entry(group) != null) {
            failures.put(group, new Failure(failure.substring(0, Math.min(failure.length(), MAX_CHARS)), term));
        }
    }

    /** Clears the failure after an instruction has succeeded. */
    void clear(GroupId group) {
        failures.remove(group);
    }

    /** The last failure of a replica that is in this term; empty when there is none. */
    public String of(GroupId group, long term) {
        Failure last = failures.get(group);
        return last == null || term > last.lastTerm ? "" : last.text;
    }
}
