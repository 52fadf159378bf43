package io.ringkv.store.storage.table;

import java.util.Locale;

/** How a replica has replaced its damaged store. */
public enum RepairKind {
    /** From its own intact snapshot and its log. */
    SNAPSHOT,
    /** From its own tables, with the unreadable key ranges from other copies of the same state. */
    RANGES,
    /** From its own tables, which were brought to the log position of a peer. */
    PEER_POSITION,
    /** It gave itself up as lost, so that it is copied from the leader. */
    LEADER,
    /** A forced recovery gave up the unreadable key ranges. */
    SALVAGE;

    /** The name in logs and metrics. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
