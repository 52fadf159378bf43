package io.ringkv.raft.workaround;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.LogSegments;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Makes the creation, renaming and truncation of log segments durable. Ratis fsyncs only the contents of the open
 * segment (Ratis: {@code SegmentedRaftLogWorker}), so after a power failure a new segment could be missing, or a
 * truncated one could have its old length.
 *
 * <p>Invariant: when an entry is acknowledged, the directory has been fsynced since its segment was created and since
 * the last truncation before it. The log writer calls {@link #beforeFlush} before each fsync of entries, and it does
 * not close or truncate a segment with unflushed entries (Ratis: {@code SegmentedRaftLogWorker#shouldFlush}).
 *
 * <p>Used only by the log writer's thread.
 */
public final class SegmentSync {
    /** Fsyncs a file or a directory. */
    @FunctionalInterface
    interface Fsync {
        void force(Path path) throws IOException;
    }

    private final GroupDirectory group;
    private final Fsync file;
    private final Fsync directory;

    /** The open segment at the last fsync of the directory. Ratis renames it before it creates the next one. */
    private @Nullable File open;

    public SegmentSync(GroupDirectory group) {
        this(group, DurableFiles::forceTree, DurableFiles::forceDirectory);
    }

    SegmentSync(GroupDirectory group, Fsync file, Fsync directory) {
        this.group = group;
        this.file = file;
        this.directory = directory;
    }

    /**
     * Fsyncs the directory if the segments have changed. Otherwise it only looks up one file name.
     *
     * @param truncated whether the log may have been truncated since the last call
     */
    public void beforeFlush(boolean truncated) throws IOException {
        if (!truncated && open != null && open.exists()) {
            return;
        }
        List<LogSegments.Segment> segments = group.segments();
        if (segments.isEmpty()) {
            throw new IOException("the open log segment is missing in " + group.path());
        }
        if (truncated && segments.size() > 1) {
            // A truncation closes the segment that it shortens.
            file.force(segments.get(segments.size() - 2).file());
        }
        Path newest = segments.get(segments.size() - 1).file();
        directory.force(Objects.requireNonNull(newest.getParent(), "directory"));
        open = newest.toFile();
    }
}
