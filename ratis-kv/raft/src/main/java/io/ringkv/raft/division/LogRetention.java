package io.ringkv.raft.division;

import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotPressure;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how much of one log is purged: what the snapshots allow, except what the receiver of a snapshot needs next.
 * That part is kept while it fits into the heap, and into half of the disk space that was free. Beyond that it is
 * purged, and the receiver is sent the new parts of a later snapshot.
 *
 * <p>Invariant: {@link #nextPurge} never falls until {@link #startOver}. One thread at a time.
 */
final class LogRetention {
    private static final Logger LOG = LoggerFactory.getLogger(LogRetention.class);

    private final SnapshotDirectory directory;
    private final SnapshotPressure.Share share;
    private final LongSupplier freeBytes;
    private long purgeableIndex = -1;
    private long purgedIndex = -1;
    private boolean isConfigurationDurable;

    /** How much the log has grown since a receiver began to hold back its purge. */
    private long keptBytes;

    LogRetention(SnapshotDirectory directory, SnapshotPressure.Share share, LongSupplier freeBytes) {
        this.directory = directory;
        this.share = share;
        this.freeBytes = freeBytes;
    }

    void startOver() {
        purgeableIndex = -1;
        purgedIndex = -1;
    }

    void applied(int bytes) {
        keptBytes += bytes;
    }

    /** The replica itself no longer needs the log up to this index. */
    void allowPurge(long index) {
        purgeableIndex = index;
        isConfigurationDurable = false;
    }

    long purgeableIndex() {
        return purgeableIndex;
    }

    /**
     * Returns each index up to which to purge once, after making the purge safe; otherwise -1.
     *
     * @param neededIndex see {@code OutgoingSnapshots.oldestIndex}; that entry is kept too, for its term
     */
    long nextPurge(Object group, long neededIndex) {
        boolean isNeeded = purgedIndex < neededIndex && neededIndex <= purgeableIndex;
        boolean keeps = isNeeded && share.tryKeep(purgeableIndex - neededIndex) && keptBytes < freeBytes.getAsLong();
        if (!keeps) {
            share.tryKeep(0);
            keptBytes = 0;
        }
        long index = keeps ? neededIndex - 1 : purgeableIndex;
        if (index <= purgedIndex) {
            return -1;
        }
        try {
            if (!isConfigurationDurable) {
                directory.forceConfiguration();
                isConfigurationDurable = true;
            }
        } catch (IOException e) {
            LOG.warn("event=purge-postponed group={} index={}", group, index, e);
            return -1;
        }
        if (isNeeded && !keeps) {
            LOG.warn("event=log-not-kept group={} neededIndex={} purgedIndex={}", group, neededIndex, index);
        }
        purgedIndex = index;
        return index;
    }
}
