package io.ringkv.raft.workaround;

import java.io.IOException;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Whether a member may begin to lead that Ratis has made a leader.
 *
 * <ul>
 *   <li>It must have won its present term. Ratis asks for that, lets go of the division's monitor, and makes it a leader in the term it
 *       has by then, if only it is a candidate again (Ratis: {@code LeaderElection#runImpl}, {@code RaftServerImpl#changeToLeader}):
 *       there could be two leaders in one term.
 *   <li>The end of its log that was cut off must be gone from the disk. Ratis counts what the leader itself has written, and until then
 *       that speaks of entries that are no longer in the log (see {@link TruncatedLog}).
 * </ul>
 */
public final class LeaderStartCheck {
    /** To cut a log takes milliseconds, unless the disk hangs. */
    private static final long CUT_MILLIS = 5_000;

    private LeaderStartCheck() {}

    /**
     * Looks, and waits for the disk if it must.
     *
     * @param term the present one
     * @return why it must not lead; null if it may
     */
    public static @Nullable String flaw(RaftStorage storage, long term, RaftPeerId self, TruncatedLog log) {
        try {
            RaftStorageMetadata promised = storage.getMetadataFile().getMetadata();
            if (promised.getTerm() != term || !self.equals(promised.getVotedFor())) {
                return "its election was overtaken: it leads in term " + term + ", and its vote is " + promised;
            }
        } catch (IOException e) {
            return "its vote cannot be read: " + e.getMessage();
        }
        return log.awaitWhole(CUT_MILLIS) ? null : "the end of its log was not cut off within " + CUT_MILLIS + " ms";
    }
}
