package io.ringkv.raft.storage;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.raft.LogPosition;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads, verifies and repairs the log of a group that is not open. */
public final class GroupLog {
    /** For followers that were a little behind when the process ended. */
    private static final int SPARE_SEGMENTS = 2;

    private final GroupDirectory group;

    public GroupLog(GroupDirectory group) {
        this.group = group;
    }

    /**
     * Visits all entries after an index in order, committed or not. A last entry that a crash left incomplete is
     * skipped.
     *
     * @throws IOException if the log is damaged, or has a gap after that index
     */
    public void replay(long after, ReadOnlyGroup.Entries entries) throws IOException {
        new ReadOnlyGroup(group.path()).replay(after, entries);
    }

    /**
     * Checks the log for corruption. A last entry that a crash left incomplete does not count; Ratis truncates it.
     *
     * @return a description of the damage; null if there is none
     * @throws IOException on a disk error, which may be temporary
     */
    public @Nullable String damage() throws IOException {
        long[] next = {-1};
        for (LogSegments.Segment segment : group.segments()) {
            String name = "log file " + segment.file().getFileName();
            if (next[0] >= 0 && segment.start() != next[0]) {
                return name + " begins at " + segment.start() + ", but the file before it ends at " + (next[0] - 1);
            }
            next[0] = segment.start();
            try {
                LogSegments.readEntries(segment, entry -> next[0] = entry.getIndex() + 1);
            } catch (IOException e) {
                if (isReadable(segment) && !isWhole(segment)) {
                    return name + " is damaged after entry " + (next[0] - 1) + ": " + e.getMessage();
                }
                throw e;
            }
            if (segment.end() >= 0 && next[0] != segment.end() + 1) {
                return name + " ends at " + (next[0] - 1);
            }
        }
        return null;
    }

    /** Whether a second read succeeds: the first may have met a temporary disk error or the limit of open files. */
    private static boolean isWhole(LogSegments.Segment segment) throws IOException {
        try {
            LogSegments.readEntries(segment, entry -> {});
            return true;
        } catch (FileNotFoundException | FileSystemException e) {
            throw e;
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean isReadable(LogSegments.Segment segment) throws IOException {
        try (InputStream in = Files.newInputStream(segment.file())) {
            in.transferTo(OutputStream.nullOutputStream());
            return true;
        } catch (NoSuchFileException e) {
            throw e;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Makes the log durable. Ratis treats everything that it finds at open as fsynced (Ratis:
     * {@code SegmentedRaftLog#loadLogSegments}), but what a killed process wrote may be only in the page cache,
     * possibly in pages that are marked clean.
     */
    public void force() throws IOException {
        List<LogSegments.Segment> segments = group.segments();
        if (!segments.isEmpty()) {
            // Ratis forces all others before it gives them their names.
            DurableFiles.writeAgain(segments.get(segments.size() - 1).file());
            group.force();
        }
    }

    /**
     * Removes it if it ends before a snapshot, as after a crash at the end of receiving one. Ratis would keep the
     * newest file, and take no entry that does not follow it (Ratis:
     * {@code SegmentedRaftLogCache.LogSegmentList#purge}). The group must not be open.
     *
     * <p>Also completes a purge of which only some deletions reached the disk. Ratis does not fsync them, and refuses a
     * log with a gap even if the snapshot covers it (Ratis: {@code SegmentedRaftLogCache#validateAdding}).
     *
     * @param last its last entry; null when it is empty
     */
    public void removeBefore(long snapshotIndex, @Nullable LogPosition last) throws IOException {
        List<LogSegments.Segment> segments = group.segments();
        int obsolete = last != null && last.index() < snapshotIndex
                ? segments.size()
                : countBeforeCoveredGap(segments, snapshotIndex);
        delete(segments.subList(0, obsolete));
    }

    /**
     * Deletes most of the log that the only snapshot covers, because Ratis reads every segment before it opens a group
     * (Ratis: {@code SegmentedRaftLog#loadLogSegments}). The group must not be open.
     */
    public void trimTo(long snapshotIndex) throws IOException {
        List<LogSegments.Segment> covered = group.segments().stream()
                .filter(segment -> segment.end() >= 0 && segment.end() < snapshotIndex)
                .toList();
        delete(covered.subList(0, Math.max(0, covered.size() - SPARE_SEGMENTS)));
    }

    private void delete(List<LogSegments.Segment> obsolete) throws IOException {
        if (!obsolete.isEmpty()) {
            for (LogSegments.Segment segment : obsolete) {
                Files.delete(segment.file());
            }
            group.force();
        }
    }

    /** The number of segments before the last gap whose entries are all in the snapshot; 0 if there is no such gap. */
    private static int countBeforeCoveredGap(List<LogSegments.Segment> segments, long snapshotIndex) {
        for (int i = segments.size() - 1; i > 0; i--) {
            long start = segments.get(i).start();
            if (start <= snapshotIndex + 1 && segments.get(i - 1).end() + 1 < start) {
                return i;
            }
        }
        return 0;
    }
}
