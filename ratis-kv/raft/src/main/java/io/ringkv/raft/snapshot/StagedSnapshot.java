package io.ringkv.raft.snapshot;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.LogPosition;
import io.ringkv.rpc.OfferedFile;
import io.ringkv.rpc.SnapshotOffer;
import io.ringkv.rpc.UploadReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot that is being uploaded to one replica. Its files survive a broken connection and a restart, so the next
 * upload sends only what is missing, even if it is of a newer snapshot. They lie where Ratis expects the files of a
 * transfer with the id {@link SnapshotDirectory#UPLOAD_ID}, so a request without any data installs them.
 *
 * <p>Invariants: a file has the name of a part only once it is complete and fsynced. Ratis installs the directory only
 * while it holds exactly one snapshot, verified and durable, at the position that the leader names.
 *
 * <p>Thread-safe.
 */
public final class StagedSnapshot {
    /** One page of the file system. */
    private static final ByteBuffer ZEROS = ByteBuffer.allocate(4_096).asReadOnlyBuffer();

    /** An upload that has been idle for this long is not worth waiting for. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private enum Phase {
        INTERRUPTED,
        RECEIVING,
        VERIFYING,
        VERIFIED,
        INSTALLING
    }

    private final SnapshotDirectory snapshots;
    private final Path directory;
    private Phase phase = Phase.INTERRUPTED;
    private @Nullable Upload current;

    /** False after a failed verification, because the damage may be in a part of this replica's own snapshot. */
    private boolean usesOwnParts = true;

    public StagedSnapshot(SnapshotDirectory snapshots) {
        this.snapshots = snapshots;
        this.directory = snapshots.staged();
    }

    /** The answer to a leader that asks what this replica is receiving. */
    public synchronized UploadReply state() {
        Upload upload = current;
        if (upload == null
                || phase == Phase.INTERRUPTED
                || (phase == Phase.RECEIVING && System.nanoTime() - upload.writtenNanos >= IDLE_NANOS)) {
            return UploadReply.getDefaultInstance();
        }
        return UploadReply.newBuilder()
                .setState(phase == Phase.VERIFIED ? UploadReply.State.VERIFIED : UploadReply.State.RECEIVING)
                .setTerm(upload.position.term())
                .setIndex(upload.position.index())
                .setReceivedBytes(upload.totalBytes - upload.missingBytes)
                .setTotalBytes(upload.totalBytes)
                .build();
    }

    /**
     * Starts an upload in place of any other. Keeps the files that the offered snapshot needs, and deletes the rest.
     *
     * @return null while an earlier one is being verified or installed
     */
    public synchronized @Nullable Upload begin(SnapshotOffer offer) throws IOException {
        if (isBusy()) {
            return null;
        }
        current = null;
        phase = Phase.INTERRUPTED;
        snapshots.createIncoming(directory);
        Upload upload = new Upload(offer);
        upload.collectFiles();
        long room = snapshots.roomBytes();
        if (upload.missingBytes > room) {
            DurableFiles.deleteTree(directory);
            throw new IOException("the disk has no room for the " + upload.missingBytes + " bytes that are missing");
        }
        upload.finishFiles();
        current = upload;
        phase = upload.isComplete() ? Phase.VERIFYING : Phase.RECEIVING;
        return upload;
    }

    /** After a failed installation the directory may hold the only snapshot, which the next start recovers. */
    private boolean isBusy() throws IOException {
        return phase == Phase.VERIFYING || phase == Phase.INSTALLING || SnapshotDirectory.isComplete(directory);
    }

    /**
     * Notes that a call has ended.
     *
     * @param upload null if the call began none
     * @return whether no upload is being received or verified now
     */
    public synchronized boolean end(@Nullable Upload upload) {
        if (upload == current && phase == Phase.RECEIVING) {
            phase = Phase.INTERRUPTED;
        }
        return phase != Phase.RECEIVING && phase != Phase.VERIFYING;
    }

    /** Keeps uploads out until {@link #endInstall}. Returns false unless the verified snapshot is at this position. */
    public synchronized boolean beginInstall(LogPosition position) {
        if (phase != Phase.VERIFIED || current == null || !current.position.equals(position)) {
            return false;
        }
        phase = Files.exists(current.main) ? Phase.INSTALLING : Phase.INTERRUPTED;
        return phase == Phase.INSTALLING;
    }

    /** Like {@link SnapshotDirectory#forceIncoming}, but also for a snapshot that Ratis installs from here. */
    public long forceIncoming(SnapshotDirectory.Check check) throws IOException {
        SnapshotDirectory.Snapshot uploaded = installing();
        if (uploaded == null) {
            return snapshots.forceIncoming(check);
        }
        snapshots.markComplete(uploaded.file());
        return uploaded.position().index();
    }

    /** The snapshot that Ratis is installing from here, or null. */
    private synchronized SnapshotDirectory.@Nullable Snapshot installing() {
        return phase == Phase.INSTALLING && current != null
                ? new SnapshotDirectory.Snapshot(current.main, current.position)
                : null;
    }

    public synchronized void endInstall() {
        phase = Files.exists(directory) ? Phase.VERIFIED : Phase.INTERRUPTED;
    }

    /** Deletes the files if the replica has reached their position by other means. */
    public synchronized void discardUpTo(long index) throws IOException {
        if (Files.exists(directory)
                && state().getState() != UploadReply.State.RECEIVING
                && !isBusy()
                && SnapshotDirectory.list(directory).stream()
                        .allMatch(file -> SnapshotDirectory.indexInName(file) <= index)) {
            discard();
        }
    }

    private void discard() throws IOException {
        phase = Phase.INTERRUPTED;
        DurableFiles.deleteTree(directory);
    }

    /** One call's upload. Used by one thread at a time. */
    public final class Upload {
        private final LogPosition position;
        private final Path main;
        private final List<OfferedFile> files;
        private final long[] presentBytes;
        private final long totalBytes;
        private long missingBytes;
        private long writtenNanos = System.nanoTime();

        /** The first file that is incomplete. */
        private int next;

        private Upload(SnapshotOffer offer) {
            position = new LogPosition(offer.getTerm(), offer.getIndex());
            main = directory.resolve(SnapshotDirectory.nameOf(position));
            files = offer.getFilesList();
            presentBytes = new long[files.size()];
            totalBytes = files.stream().mapToLong(OfferedFile::getBytes).sum();
            missingBytes = totalBytes;
        }

        private Path completeFile(int file) {
            return file == files.size() - 1
                    ? main
                    : SnapshotParts.of(main, files.get(file).getPartId());
        }

        private Path partialFile(int file) {
            return Path.of(completeFile(file) + "."
                    + HexFormat.of().toHexDigits(files.get(file).getVersion()) + ".partial");
        }

        /** A file's name without the snapshot's position, which is equal for files that can replace each other. */
        private static String identity(Path file) {
            return String.valueOf(file.getFileName()).replaceFirst("^snapshot\\.\\d+_\\d+", "");
        }

        private void collectFiles() throws IOException {
            Map<String, Path> staged = byIdentity(SnapshotDirectory.list(directory));
            SnapshotDirectory.Snapshot latest = usesOwnParts ? snapshots.latest() : null;
            Map<String, Path> own = byIdentity(latest == null ? List.of() : SnapshotParts.list(latest.file()));
            Set<Path> kept = new HashSet<>();
            for (int i = 0; i < files.size(); i++) {
                Path complete = completeFile(i);
                Path partial = partialFile(i);
                long bytes = files.get(i).getBytes();
                if (!complete.equals(main)
                        && (rename(staged.get(identity(complete)), complete)
                                || link(own.get(identity(complete)), complete))) {
                    presentBytes[i] = bytes;
                    kept.add(complete);
                } else if (rename(staged.get(identity(partial)), partial) && Files.size(partial) <= bytes) {
                    presentBytes[i] = Files.size(partial);
                    kept.add(partial);
                }
                missingBytes -= presentBytes[i];
            }
            for (Path file : SnapshotDirectory.list(directory)) {
                if (!kept.contains(file)) {
                    DurableFiles.deleteTree(file);
                }
            }
        }

        private static Map<String, Path> byIdentity(List<Path> found) {
            Map<String, Path> byIdentity = new HashMap<>();
            found.forEach(file -> byIdentity.put(identity(file), file));
            return byIdentity;
        }

        private static boolean rename(@Nullable Path file, Path name) throws IOException {
            if (file != null) {
                Files.move(file, name);
            }
            return file != null;
        }

        private static boolean link(@Nullable Path file, Path name) throws IOException {
            try {
                return file != null && Files.exists(Files.createLink(name, file));
            } catch (FileSystemException | UnsupportedOperationException deletedOrNoHardLinks) {
                return false;
            }
        }

        /** For each offered file, how many of its bytes are here. */
        public List<Long> presentBytes() {
            List<Long> bytes = new ArrayList<>();
            for (long present : presentBytes) {
                bytes.add(present);
            }
            return bytes;
        }

        public boolean isComplete() {
            return next == files.size();
        }

        /** Appends to the first file that is incomplete. If the disk fails, all files are deleted: it may be full. */
        public void write(ByteBuffer data) throws IOException {
            synchronized (StagedSnapshot.this) {
                int bytes = data.remaining();
                if (current != this || phase != Phase.RECEIVING) {
                    throw new IOException("this upload has been replaced or has ended");
                }
                if (bytes > files.get(next).getBytes() - presentBytes[next]) {
                    throw new IOException("the data is longer than the offered file");
                }
                try {
                    try (FileChannel out = open(next)) {
                        writeKeepingHoles(
                                out, data, presentBytes[next], files.get(next).getBytes());
                    }
                    presentBytes[next] += bytes;
                    missingBytes -= bytes;
                    finishFiles();
                } catch (IOException e) {
                    discard();
                    throw e;
                }
                writtenNanos = System.nanoTime();
                phase = isComplete() ? Phase.VERIFYING : Phase.RECEIVING;
            }
        }

        private FileChannel open(int file) throws IOException {
            return FileChannel.open(partialFile(file), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        }

        /**
         * Leaves out the pages of zeros, of which each table has up to 2 MiB. The last page is written in any case,
         * because it gives the file its length. An upload that breaks within a hole resumes at its start.
         */
        private static void writeKeepingHoles(FileChannel out, ByteBuffer data, long offset, long fileBytes)
                throws IOException {
            ByteBuffer rest = data.slice();
            int size = rest.limit();
            for (int at = 0; at < size; ) {
                int end = Math.min(size, at + ZEROS.capacity() - (int) ((offset + at) % ZEROS.capacity()));
                boolean isHole = offset + end < fileBytes
                        && data.slice(data.position() + at, end - at).equals(ZEROS.slice(0, end - at));
                if (isHole || end == size) {
                    rest.limit(isHole ? at : end);
                    while (rest.hasRemaining()) {
                        out.write(rest, offset + rest.position());
                    }
                    rest.limit(size).position(end);
                }
                at = end;
            }
        }

        private void finishFiles() throws IOException {
            for (; !isComplete() && presentBytes[next] == files.get(next).getBytes(); next++) {
                if (Files.notExists(completeFile(next))) {
                    try (FileChannel out = open(next)) {
                        out.force(true);
                    }
                    Files.move(partialFile(next), completeFile(next));
                }
            }
        }

        /** Verifies a complete upload and makes it durable, which may take minutes. A damaged one is deleted. */
        public void verify(SnapshotDirectory.Check check) throws IOException {
            boolean isGood = false;
            try {
                check.check(new SnapshotDirectory.Snapshot(main, position));
                DurableFiles.forceDirectory(directory);
                isGood = true;
            } finally {
                synchronized (StagedSnapshot.this) {
                    usesOwnParts = isGood;
                    phase = Phase.VERIFIED;
                    if (!isGood) {
                        discard();
                    }
                }
            }
        }
    }
}
