package io.ringkv.mirror.plan;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.KeyspaceRecord;

/**
 * Where {@code ringkv keyspace promote} has left one keyspace.
 *
 * @param keyspace its record in the target's cluster; without fields if there is none, or if that has not answered
 * @param text says who takes writes, and what to do next
 * @param code OK if the keyspace is where the command was to leave it
 */
public record Outcome(String name, State state, KeyspaceRecord keyspace, String text, ErrorCode code) {
    /** Which side takes the writes. The names are in the JSON output. */
    public enum State {
        /** The target does, and the source does not. */
        PROMOTED,
        /** The target does, and the command has not asked the source, or could not seal its fence. */
        FORCED,
        /** The source does, and the target is its mirror. */
        MIRROR,
        /** The source does, and the target is no mirror of it. */
        NOT_MIRRORED,
        NO_WRITER,
        /** The target does, and the source also does, or may have writes that the target lacks. */
        DIVERGED,
        /** A side has not answered. */
        UNKNOWN
    }

    public boolean hasFailed() {
        return code != ErrorCode.OK;
    }
}
