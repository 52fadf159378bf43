package io.ringkv.raft.snapshot;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.LogPosition;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the snapshot files of one replica, {@code sm/snapshot.TERM_INDEX} in the directory of its group. Ratis sends
 * snapshots from there and installs received ones there.
 *
 * <p>Ratis installs a received snapshot by renaming the whole directory away, renaming the received one to its place,
 * and deleting the old one (Ratis: {@code SnapshotManager#rename}); it forces nothing to disk. Hence
 * {@link #forceIncoming} before, {@link #reload} after, and {@link #recover} when the process or the power went away in
 * between. There are no MD5 side files of our own: without one Ratis computes the digest while it sends (Ratis:
 * {@code FileChunkReader}), and what is on disk is protected by the checksums of the snapshot itself.
 *
 * <p>Threading: {@link #getLatestSnapshot}, which Ratis asks for with every append, and what a transfer needs, from any
 * thread; everything else by one thread at a time.
 */
public final class SnapshotDirectory implements StateMachineStorage {
    /** How many snapshots are kept: the newest, and one more in case it turns out to be damaged. */
    public static final int RETAINED_SNAPSHOTS = 2;

    /** The id of the transfer as which Ratis installs an upload. */
    public static final String UPLOAD_ID = "staged";

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotDirectory.class);
    private static final Pattern NAME = Pattern.compile("snapshot\\.(\\d+)_(\\d+)");

    /** Twice the free space below which a server stops its replicas by default. */
    private static final long RESERVE_BYTES = 128L << 20;

    private static final String DAMAGED_SUFFIX = ".damaged";
    /** Ratis: {@code MD5FileUtil#MD5_SUFFIX}; written next to a file when all of it has been received and agrees. */
    private static final String RECEIVED_SUFFIX = ".md5";
    /** Ratis: {@code SnapshotManager#getSnapshotTmpDir}. */
    private static final String INCOMING_PREFIX = "snapshot-";

    /**
     * A snapshot on disk.
     *
     * @param file the file
     * @param position the state it holds
     */
    public record Snapshot(Path file, LogPosition position) {}

    /** Verifies that a file is a complete and undamaged snapshot. */
    @FunctionalInterface
    public interface Check {
        /**
         * Verifies one snapshot.
         *
         * @throws IOException if it is not complete and undamaged, or cannot be read
         */
        void check(Snapshot snapshot) throws IOException;
    }

    private final Path group;
    private final Path directory;
    private final Path incoming;
    private final Path staged;
    private volatile @Nullable Latest latest;

    private SnapshotDirectory(Path group) {
        this.group = group;
        this.directory = group.resolve(RaftStorageDirectory.STATE_MACHINE_DIR_NAME);
        this.incoming = group.resolve(RaftStorageDirectory.TMP_DIR_NAME);
        this.staged = incoming.resolve(INCOMING_PREFIX + UPLOAD_ID);
    }

    /** The snapshots in the directory of a group, which need not exist yet. */
    public static SnapshotDirectory of(Path groupDirectory) {
        return new SnapshotDirectory(groupDirectory);
    }

    /** The snapshot in use, or null. */
    public @Nullable Snapshot latest() {
        Latest present = latest;
        return present == null ? null : present.snapshot;
    }

    /**
     * Whether another snapshot has taken the place of one from {@link #latest}, and may have deleted its parts. Waits
     * for one that is being published.
     */
    @SuppressWarnings("ReferenceEquality") // the other one may have the same position and file
    public synchronized boolean wasReplaced(Snapshot snapshot) {
        return latest() != snapshot;
    }

    /** Says which snapshot is in use from now on: the newest that proved good, or null when there is none. */
    public void use(@Nullable Snapshot snapshot) {
        latest = snapshot == null ? null : new Latest(snapshot);
    }

    /** Where an upload from the leader is collected. */
    Path staged() {
        return staged;
    }

    /** Holds the files of the snapshot in use for a transfer. */
    public synchronized PinnedSnapshot pinLatest() throws IOException {
        Snapshot snapshot = latest();
        if (snapshot == null) {
            throw new IOException("the replica has no snapshot");
        }
        Path pins = incoming.resolve("sending-" + UUID.randomUUID());
        createIncoming(pins);
        return PinnedSnapshot.of(snapshot.file(), snapshot.position(), pins);
    }

    /** Creates a directory for a transfer. Fails if the group has been deleted, whose directory must not reappear. */
    void createIncoming(Path transfer) throws IOException {
        for (Path path : List.of(incoming, transfer)) {
            if (!path.toFile().mkdir() && !Files.isDirectory(path)) {
                Files.createDirectory(path);
            }
        }
    }

    /** The free space of the group's disk that transfers, the log that they need, and spare snapshots may take. */
    public long roomBytes() {
        return Math.max(0, group.toFile().getUsableSpace() - RESERVE_BYTES);
    }

    static String nameOf(LogPosition position) {
        return "snapshot." + position.term() + "_" + position.index();
    }

    /** The index of the snapshot that a file belongs to; -1 for any other file. */
    static long indexInName(Path file) {
        Matcher name = NAME.matcher(nameOf(file));
        return name.lookingAt() ? Long.parseLong(name.group(2)) : -1;
    }

    /** All snapshots that look complete, newest first. */
    public List<Snapshot> newestFirst() throws IOException {
        return newestFirst(directory);
    }

    private static List<Snapshot> newestFirst(Path from) throws IOException {
        List<Snapshot> found = new ArrayList<>();
        for (Path path : list(from)) {
            Matcher matcher = NAME.matcher(nameOf(path));
            if (matcher.matches() && Files.isRegularFile(path)) {
                found.add(new Snapshot(
                        path, new LogPosition(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)))));
            }
        }
        found.sort(
                Comparator.comparingLong((Snapshot s) -> s.position().index()).reversed());
        return found;
    }

    /**
     * Recovers from a crash during a snapshot installation. Collects the complete snapshots from a received directory
     * that was not fully moved into place and from an old directory that was renamed away, and deletes the remains of
     * both. The files of an interrupted upload are kept.
     *
     * <p>Taking a received snapshot is right even if its arrival was never acknowledged: it holds committed state only,
     * and Ratis cuts the log to it when it opens (Ratis: {@code SegmentedRaftLog#loadLogSegments}). Not taking it may
     * be wrong: the log may have been purged up to it already.
     */
    public void recover() throws IOException {
        List<Path> leftovers = new ArrayList<>();
        for (Path path : list(group)) {
            if (nameOf(path).startsWith(RaftStorageDirectory.STATE_MACHINE_DIR_NAME + ".")) {
                leftovers.add(path);
                gather(newestFirst(path));
            }
        }
        for (Path path : list(incoming)) {
            if (!path.equals(staged) || isComplete(path)) {
                leftovers.add(path);
            }
            if (nameOf(path).startsWith(INCOMING_PREFIX)) {
                gather(completeIn(path));
            }
        }
        for (Path leftover : leftovers) {
            DurableFiles.deleteTree(leftover);
        }
        deleteOrphanParts();
    }

    private void gather(List<Snapshot> snapshots) throws IOException {
        for (Snapshot snapshot : snapshots) {
            Path target = directory.resolve(nameOf(snapshot.file()));
            if (!Files.exists(target)) {
                DurableFiles.createDirectories(directory);
                DurableFiles.forceTree(Objects.requireNonNull(snapshot.file().getParent()));
                SnapshotParts.move(snapshot.file(), target);
                LOG.info("event=snapshot-recovered group={} snapshot={}", nameOf(group), nameOf(target));
            }
        }
    }

    /** Marks an uploaded snapshot, which is verified and durable, as complete, so that a restart adopts it. */
    void markComplete(Path uploaded) throws IOException {
        Files.write(Path.of(uploaded + RECEIVED_SUFFIX), new byte[0]);
        DurableFiles.forceDirectory(staged);
        DurableFiles.forceDirectory(incoming);
    }

    /**
     * Makes a snapshot that Ratis itself has received durable, and checks it, before Ratis puts it in the place of what
     * is there. A damaged one is deleted.
     *
     * @return index of the newest one received, -1 when there is none
     * @throws IOException if one is damaged or cannot be forced; then nothing may be replaced
     */
    long forceIncoming(Check check) throws IOException {
        long newest = -1;
        for (Path path : list(incoming)) {
            if (!nameOf(path).startsWith(INCOMING_PREFIX) || path.equals(staged)) {
                continue;
            }
            for (Snapshot snapshot : completeIn(path)) {
                try {
                    check.check(snapshot);
                } catch (IOException | RuntimeException e) {
                    DurableFiles.deleteTree(path);
                    throw new IOException("received snapshot " + nameOf(snapshot.file()) + " is damaged", e);
                }
                newest = Math.max(newest, snapshot.position().index());
            }
            DurableFiles.forceTree(path);
        }
        if (Files.isDirectory(incoming)) {
            DurableFiles.forceDirectory(incoming);
        }
        return newest;
    }

    /** Whether the directory of a transfer holds a snapshot that Ratis may have begun to install. */
    static boolean isComplete(Path transfer) throws IOException {
        return !completeIn(transfer).isEmpty();
    }

    private static List<Snapshot> completeIn(Path path) throws IOException {
        List<Snapshot> complete = new ArrayList<>();
        for (Snapshot snapshot : newestFirst(path)) {
            if (Files.exists(snapshot.file().resolveSibling(nameOf(snapshot.file()) + RECEIVED_SUFFIX))) {
                complete.add(snapshot);
            }
        }
        return complete;
    }

    /** Rescans the directory after Ratis has installed a received snapshot, and makes the installation durable. */
    public @Nullable Snapshot reload() throws IOException {
        DurableFiles.forceDirectory(group);
        for (Path path : list(incoming)) {
            DurableFiles.deleteTree(path);
        }
        List<Snapshot> found = newestFirst();
        use(found.isEmpty() ? null : found.get(0));
        return latest();
    }

    /**
     * Takes over a finished snapshot, which is durable under its present name, and makes it the latest.
     *
     * @param finished a file on the same file system
     */
    public synchronized Snapshot publish(Path finished, LogPosition position) throws IOException {
        Path target = directory.resolve(nameOf(position));
        DurableFiles.createDirectories(directory);
        SnapshotParts.move(finished, target);
        Snapshot snapshot = new Snapshot(target, position);
        use(snapshot);

        return snapshot;
    }

    /** Quarantines a damaged snapshot by renaming it, so that it is not used again. */
    public void setAside(Snapshot snapshot) throws IOException {
        DurableFiles.move(snapshot.file(), directory.resolve(nameOf(snapshot.file()) + DAMAGED_SUFFIX));
    }

    /**
     * Fsyncs the directory of Ratis' configuration file, which Ratis does not do (Ratis:
     * {@code RaftStorageImpl#writeRaftConfiguration}). Required before the log that holds the same configuration is
     * purged.
     */
    public void forceConfiguration() throws IOException {
        DurableFiles.forceDirectory(group.resolve(RaftStorageDirectory.CURRENT_DIR_NAME));
    }

    @Override
    public void init(RaftStorage raftStorage) {
        // Nothing: the state machine has looked already.
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        return latest;
    }

    @Override
    public void format() {
        // Nothing: Ratis clears the directory itself.
    }

    @Override
    public void cleanupOldSnapshots(@Nullable SnapshotRetentionPolicy policy) {
        // Nothing: the SnapshotRules decide which snapshots stay.
    }

    /** Deletes all but the newest {@link #RETAINED_SNAPSHOTS}. */
    public synchronized void retainNewest() throws IOException {
        for (Snapshot old : newestFirst().stream().skip(RETAINED_SNAPSHOTS).toList()) {
            Files.deleteIfExists(old.file());
        }
        deleteSideFiles();
    }

    /**
     * Deletes the snapshots below an index, and makes it safe to purge the log up to it.
     *
     * @param index of a snapshot that has been verified
     */
    public synchronized void retainFrom(long index) throws IOException {
        forceConfiguration();
        for (Snapshot snapshot : newestFirst()) {
            if (snapshot.position().index() < index) {
                Files.deleteIfExists(snapshot.file());
            }
        }
        deleteSideFiles();
    }

    /**
     * Keeps at most two snapshots below an index, the newest and the oldest, and makes it safe to purge the log up to
     * the oldest.
     *
     * @return the index of the oldest that is left
     */
    public synchronized long thinOutBelow(long index) throws IOException {
        List<Snapshot> earlier = newestFirst().stream()
                .filter(each -> each.position().index() < index)
                .toList();
        for (int at = 1; at < earlier.size() - 1; at++) {
            Files.deleteIfExists(earlier.get(at).file());
        }
        long oldest = earlier.isEmpty()
                ? index
                : earlier.get(earlier.size() - 1).position().index();
        retainFrom(oldest);
        return oldest;
    }

    /** Whether the disk is less than 80 % full. */
    public boolean hasAmpleRoom() {
        File disk = group.toFile();
        return 4 * roomBytes() > disk.getTotalSpace() - disk.getFreeSpace();
    }

    /** A crash while a snapshot is published or deleted leaves parts without their main file. */
    private synchronized void deleteOrphanParts() throws IOException {
        for (Path path : list(directory)) {
            Path main = SnapshotParts.mainOf(path);
            if (main != null
                    && Files.notExists(main)
                    && Files.notExists(main.resolveSibling(nameOf(main) + DAMAGED_SUFFIX))) {
                Files.deleteIfExists(path);
            }
        }
    }

    private void deleteSideFiles() throws IOException {
        for (Path path : list(directory)) {
            String name = nameOf(path);
            if (name.endsWith(DAMAGED_SUFFIX) || name.endsWith(RECEIVED_SUFFIX)) {
                Files.deleteIfExists(path);
            }
        }
        deleteOrphanParts();
    }

    @SuppressWarnings("MixedMutabilityReturnType")
    static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        List<Path> paths = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            stream.forEach(paths::add);
        }
        paths.sort(Comparator.naturalOrder());
        return paths;
    }

    private static String nameOf(Path path) {
        return String.valueOf(path.getFileName());
    }

    /** The latest snapshot as Ratis sees it. */
    private static final class Latest implements SnapshotInfo {
        private final Snapshot snapshot;
        private final TermIndex termIndex;
        private final List<FileInfo> files;

        Latest(Snapshot snapshot) {
            this.snapshot = Objects.requireNonNull(snapshot, "snapshot");
            this.termIndex = TermIndex.valueOf(
                    snapshot.position().term(), snapshot.position().index());
            this.files = List.of(new FileInfo(snapshot.file().toAbsolutePath(), null));
        }

        @Override
        public TermIndex getTermIndex() {
            return termIndex;
        }

        @Override
        public List<FileInfo> getFiles() {
            return files;
        }

        @Override
        public String toString() {
            return nameOf(snapshot.file());
        }
    }
}
