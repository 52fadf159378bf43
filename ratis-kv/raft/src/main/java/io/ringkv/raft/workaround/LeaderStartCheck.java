package io.ringkv.raft.workaround;

import java.io.IOException;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Safety checks for a member that Ratis has just made leader.
 *
 * <ul>
 *   <li>It must have won its current term. Ratis checks the result, releases the division's monitor, and then makes the
 *       member leader in whatever term it has by then, provided that it is a candidate again (Ratis:
 *       {@code LeaderElection#runImpl}, {@code RaftServerImpl#changeToLeader}). That allows two leaders in one term.
 *       {@link LockedElections} prevents it, and this check is a second guard.
 *   <li>A pending truncation of its log must have reached the disk. Ratis counts the leader's own flush index towards a
 *       commit, and until then that index refers to truncated entries (see {@link TruncatedLog}).
 * </ul>
 */
public final class LeaderStartCheck {
    /** To cut a log takes milliseconds, unless the disk hangs. */
    private static final long CUT_MILLIS = 5_000;

    private LeaderStartCheck() {}

    /**
     * Runs the checks, waiting for a pending truncation if necessary.
     *
     * @param term the present one
     * @return why it must not lead; null if it may
     */
    public static @Nullable String flaw(RaftStorage storage, long term, RaftPeerId self, TruncatedLog log) {
        try {
            RaftStorageMetadata stored = storage.getMetadataFile().getMetadata();
            if (stored.getTerm() != term || !self.equals(stored.getVotedFor())) {
                return "it did not win the election of its current term " + term + "; its stored vote is " + stored;
            }
        } catch (IOException e) {
            return "its vote cannot be read: " + e.getMessage();
        }
        return log.awaitWhole(CUT_MILLIS)
                ? null
                : "the truncation of its log did not finish within " + CUT_MILLIS + " ms";
    }
}
