package io.ringkv.raft.snapshot;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a replica takes snapshots, and which it keeps. Called under the lock of the state machine, so it must be
 * quick.
 */
public interface SnapshotRules {
    /**
     * A snapshot that should begin.
     *
     * @param isInterim whether it leaves the log and the schedule of the regular snapshots as they are
     */
    record Due(SnapshotReason reason, boolean isInterim) {}

    /** Returns null if no snapshot is due. Not asked while one is being written. */
    @Nullable
    Due due(LogStatus log);

    /** See {@link SnapshotPolicy#isWorthTakingForNewReplica}. */
    boolean isWorthTakingForNewReplica(LogStatus log);

    /**
     * Whether the latest snapshot wrote only the recent changes, so that another is worth taking just to shorten a
     * restart.
     */
    default boolean isCheap() {
        return false;
    }

    /** The state has been opened, or replaced by a snapshot from the leader. */
    default void startOver() {}

    /** A new snapshot has become the latest. Deletes those that are no longer needed. */
    void published() throws IOException;

    /** Called several times a second. */
    default void tick() {}

    /** For a state that each snapshot writes as a whole, into one file. It keeps two. */
    final class Plain implements SnapshotRules {
        private final SnapshotDirectory directory;
        private final SnapshotPolicy policy;

        public Plain(SnapshotDirectory directory, SnapshotPolicy policy) {
            this.directory = directory;
            this.policy = policy;
        }

        public SnapshotDirectory directory() {
            return directory;
        }

        @Override
        public @Nullable Due due(LogStatus log) {
            SnapshotReason reason = policy.forWholeState(log, latestBytes());
            return reason == null ? null : new Due(reason, false);
        }

        @Override
        public boolean isWorthTakingForNewReplica(LogStatus log) {
            return policy.isWorthTakingForNewReplica(log, latestBytes());
        }

        private long latestBytes() {
            SnapshotDirectory.Snapshot latest = directory.latest();
            return latest == null ? 0 : latest.file().toFile().length();
        }

        @Override
        public void published() throws IOException {
            directory.retainNewest();
        }
    }
}
