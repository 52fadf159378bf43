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

    private final ReplicaLedger ledger;
    private final ConcurrentHashMap<GroupId, String> failures = new ConcurrentHashMap<>();

    public InstructionFailures(ReplicaLedger ledger) {
        this.ledger = ledger;
    }

    void note(GroupId group, String failure) {
        if (ledger.entry(group) != null) {
            failures.put(group, failure.length() <= MAX_CHARS ? failure : failure.substring(0, MAX_CHARS));
        }
    }

    /** Clears the failure after an instruction has succeeded. */
    void clear(GroupId group) {
        failures.remove(group);
    }

    /** The last failure; empty when there is none. */
    public String of(GroupId group) {
        return failures.getOrDefault(group, "");
    }
}
