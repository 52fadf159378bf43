package io.ringkv.manager.raft;

import com.google.protobuf.ByteString;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.rpc.DigestAt;
import org.jspecify.annotations.Nullable;

/**
 * The digest of the state after the last applied entry. It is computed only when it is asked for, and once for each
 * state, so applying the log does not pay for it. Thread-safe.
 */
final class StateDigest {
    private record StateAt(long index, ClusterState state) {}

    private volatile @Nullable StateAt last;
    private @Nullable ClusterState digested;
    private ByteString digest = ByteString.EMPTY;

    void advance(long index, ClusterState state) {
        last = new StateAt(index, state);
    }

    /** Empty before the first entry. */
    @SuppressWarnings("ReferenceEquality") // an entry that changes nothing leaves the same instance
    synchronized DigestAt get() {
        StateAt at = last;
        if (at == null) {
            return DigestAt.getDefaultInstance();
        }
        if (at.state() != digested) {
            digest = SnapshotCodec.digest(at.state());
            digested = at.state();
        }
        return DigestAt.newBuilder().setIndex(at.index()).setDigest(digest).build();
    }
}
