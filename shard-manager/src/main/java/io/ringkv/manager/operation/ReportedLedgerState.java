package io.ringkv.manager.operation;

/** The state of a replica in its server's ledger, as reported in heartbeats. */
public enum ReportedLedgerState {
    /** The ledger has no entry, or the server has not reported. */
    NOTHING,
    /** It exists, without voters. */
    PREPARED,
    /** It is or was a voter. */
    MEMBER,
    /** It was deleted on instruction. */
    REMOVED,
    /** Its files are missing or damaged. */
    LOST
}
