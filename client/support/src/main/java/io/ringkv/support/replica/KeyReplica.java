package io.ringkv.support.replica;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ServerRecord;
import org.jspecify.annotations.Nullable;

/**
 * What one replica stores under a key.
 *
 * @param shardRevision the revision of the shard that the replica has applied; 0 after a failure
 * @param value null if the replica does not have the key, and after a failure
 * @param failure why the replica could not be read; null if it was
 */
public record KeyReplica(
        ServerRecord server,
        Role role,
        long shardRevision,
        @Nullable Value value,
        @Nullable RingKvException failure) {

    /** The role according to the replica itself. */
    public enum Role {
        /** A majority has just confirmed it. */
        LEADER,
        FOLLOWER,
        /** The replica does not answer, or cannot reach a majority. */
        UNKNOWN
    }

    /**
     * A stored value, without its content.
     *
     * @param sha256 in hexadecimal
     */
    public record Value(long modRevision, long version, int bytes, String sha256) {}
}
