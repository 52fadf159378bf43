package io.ringkv.raft.division;

import io.ringkv.raft.snapshot.OutgoingSnapshots;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.workaround.CachedSegments;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/**
 * The steps that reduce the Raft files of one member to a single snapshot and the log after it. They need no other
 * member.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A file is deleted only when a durable snapshot that was read back covers it, so a crash at any step loses
 *       nothing.
 *   <li>No entry is purged that Ratis has yet to deliver. Its updater would wait for that entry indefinitely (Ratis:
 *       {@code StateMachineUpdater#applyLog}).
 *   <li>A leader keeps its last entry. A follower may be left without any, as after it has received a snapshot.
 * </ul>
 *
 * <p>Used by one thread, which may wait for the disk.
 */
public final class LogCompaction {
    /** A follower that is silent for longer is not waited for. It is sent the snapshot when it returns. */
    private static final long RESPONSIVE_MILLIS = 2_000;

    private final RaftDivision division;
    private final LogStateMachine machine;

    public LogCompaction(RaftDivision division) {
        this.division = division;
        this.machine = division.machine();
    }

    /** Whether Ratis has delivered the log up to this index. After a restart that takes a leader. */
    public boolean hasReplayed(long index) {
        return machine.deliveredIndex() >= index;
    }

    /** Whether a follower is receiving a snapshot, or has received one and still needs the log after it. */
    public boolean isSendingSnapshot() {
        OutgoingSnapshots outgoing = machine.outgoingSnapshots();
        return division.followers().stream()
                .anyMatch(follower -> outgoing.to(follower.id()) != null && follower.matchIndex() < latestIndex());
    }

    private long latestIndex() {
        SnapshotDirectory.Snapshot latest = machine.snapshots().latest();
        return latest == null ? -1 : latest.position().index();
    }

    /** Closes the segment that is being written, because only closed ones can be purged. */
    public void closeSegment() throws IOException {
        try {
            segments().closeOpenSegment(machine.logCache());
        } catch (ReflectiveOperationException e) {
            throw new IOException("the log segment cannot be closed", e);
        }
    }

    /**
     * Asks for a snapshot of the present state. {@link LogStateMachine#tickSnapshots} drives it.
     *
     * @return completes when it is in place, or with an {@link IOException}; never if the machine closes or fails first
     */
    public CompletableFuture<Void> takeSnapshot() {
        return machine.forceSnapshot();
    }

    /**
     * Verifies the newest snapshot and deletes the older ones.
     *
     * @return the index up to which the log may be purged; -1 if there is no snapshot
     */
    public long deleteOlderSnapshots() throws IOException {
        SnapshotDirectory.Snapshot latest = machine.snapshots().latest();
        if (latest == null) {
            return -1;
        }
        try {
            machine.checkSnapshot(latest);
        } catch (IOException e) {
            if (!machine.snapshots().wasReplaced(latest)) {
                throw e;
            }
            // A newer snapshot has replaced its files meanwhile.
            return deleteOlderSnapshots();
        }
        long index = latest.position().index();
        machine.retainSnapshotsFrom(index);
        // A member that is elected later appends an entry after the snapshot.
        long kept = division.state().leader() ? division.lastLogged().index() - 1 : index;
        return Math.min(Math.min(index, kept), machine.deliveredIndex());
    }

    /** Whether all responsive followers, if there are any, have the entry after this index. */
    public boolean followersHavePassed(long index) {
        return division.followers().stream()
                .allMatch(follower -> follower.matchIndex() > index || follower.silentMillis() > RESPONSIVE_MILLIS);
    }

    /**
     * Purges the log.
     *
     * @param index the result of {@link #deleteOlderSnapshots}
     * @return completes when the files are deleted; possibly never if the log closes or is replaced first
     */
    public CompletableFuture<?> purge(long index) throws IOException {
        try {
            return segments().purge(index, machine.logCache());
        } catch (ReflectiveOperationException e) {
            throw new IOException("the log cannot be purged", e);
        }
    }

    /** Whether the log has no entry up to this index any more. */
    public boolean hasPurged(long index) {
        long start = division.ratis().getRaftLog().getStartIndex();
        return start < 0 || start > index;
    }

    private CachedSegments segments() throws ReflectiveOperationException {
        return new CachedSegments(division.ratis().getRaftLog());
    }
}
