package io.ringkv.raft.storage;

import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotDirectory.Snapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.jspecify.annotations.Nullable;

/** Reads the snapshots and the log of a group that is not open. Unlike {@link GroupDirectory}, it repairs nothing. */
public final class ReadOnlyGroup {
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.(\\d{1,18})_(\\d{1,18})(\\.damaged)?");

    /** A received snapshot is in {@code tmp/snapshot-ID/} until it is installed. */
    private static final int SNAPSHOT_DEPTH = 3;

    private final Path directory;

    /** @param directory the group's directory, which may have been renamed */
    public ReadOnlyGroup(Path directory) {
        this.directory = directory;
    }

    /**
     * The snapshot files, newest first, including damaged ones and those of an interrupted installation. They are not
     * verified.
     */
    public List<Snapshot> snapshots() throws IOException {
        List<Snapshot> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory.toRealPath(), SNAPSHOT_DEPTH)) {
            files.sorted().forEach(file -> {
                Matcher name = SNAPSHOT.matcher(String.valueOf(file.getFileName()));
                if (name.matches()) {
                    found.add(new Snapshot(
                            file, new LogPosition(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)))));
                }
            });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        found.sort(Comparator.comparingLong((Snapshot each) -> each.position().index())
                .reversed());
        return found;
    }

    /** Whether the log has never been purged. */
    public boolean startsAtZero() throws IOException {
        return LogSegments.segmentsIn(directory.resolve(RaftStorageDirectory.CURRENT_DIR_NAME)).stream()
                .anyMatch(segment -> segment.start() == 0);
    }

    /** The index up to which this member has recorded entries as committed; -1 if it has recorded none. */
    public long committedIndex() throws IOException {
        AckState recorded = AckStateFile.read(directory);
        return recorded == null ? -1 : recorded.committed();
    }

    /**
     * Visits all entries after an index in order, committed or not. One segment is in memory at a time.
     *
     * @throws IOException at damage or a gap, after the entries before it were visited
     */
    public void replay(long after, Entries entries) throws IOException {
        long next = after + 1;
        for (LogSegments.Segment segment :
                LogSegments.segmentsIn(directory.resolve(RaftStorageDirectory.CURRENT_DIR_NAME))) {
            if (segment.end() >= 0 && segment.end() < next) {
                continue;
            }
            List<LogEntryProto> found = new ArrayList<>();
            IOException damage = null;
            try {
                LogSegments.readEntries(segment, found::add);
            } catch (IOException e) {
                damage = e;
            }
            for (LogEntryProto entry : found) {
                if (entry.getIndex() > next) {
                    throw new IOException("entries " + next + " to " + (entry.getIndex() - 1) + " are missing before "
                            + segment.file());
                }
                if (entry.getIndex() == next) {
                    entries.entry(
                            new LogPosition(entry.getTerm(), entry.getIndex()),
                            entry.hasStateMachineLogEntry()
                                    ? entry.getStateMachineLogEntry()
                                            .getLogData()
                                            .toByteArray()
                                    : null);
                    next++;
                }
            }
            if (damage != null) {
                throw damage;
            }
        }
    }

    /** Receives the entries of a log. */
    @FunctionalInterface
    public interface Entries {
        /**
         * The next entry.
         *
         * @param proposed what was proposed; null for an entry of Raft itself
         */
        void entry(LogPosition position, byte @Nullable [] proposed) throws IOException;
    }
}
