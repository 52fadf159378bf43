package io.ringkv.raft.snapshot;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.LogPosition;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The files of a snapshot that is being sent, held by hard links so that a newer snapshot may replace it meanwhile.
 * Without hard links only the file that is open survives that, and the transfer resumes with the newer snapshot.
 */
public final class PinnedSnapshot implements AutoCloseable {
    private final LogPosition position;
    private final Path directory;
    private final List<Path> files;
    private final long totalBytes;

    /**
     * @param directory holds the links; a restart deletes it
     * @param files the parts, and then the main file
     */
    public PinnedSnapshot(LogPosition position, Path directory, List<Path> files, long totalBytes) {
        this.position = position;
        this.directory = directory;
        this.files = files;
        this.totalBytes = totalBytes;
    }

    public LogPosition position() {
        return position;
    }

    public List<Path> files() {
        return files;
    }

    public long totalBytes() {
        return totalBytes;
    }

    /** Links the files of a snapshot, which the caller keeps from being deleted meanwhile, into a new directory. */
    static PinnedSnapshot of(Path main, LogPosition position, Path directory) throws IOException {
        List<Path> files = new ArrayList<>(SnapshotParts.list(main));
        files.add(main);
        long bytes = 0;
        try {
            for (int i = 0; i < files.size(); i++) {
                bytes += Files.size(files.get(i));
                files.set(i, link(files.get(i), directory));
            }
        } catch (IOException e) {
            DurableFiles.deleteTree(directory);
            throw e;
        }
        return new PinnedSnapshot(position, directory, List.copyOf(files), bytes);
    }

    private static Path link(Path file, Path directory) throws IOException {
        try {
            return Files.createLink(directory.resolve(file.getFileName()), file);
        } catch (FileSystemException | UnsupportedOperationException noHardLinks) {
            return file;
        }
    }

    /** Lets go of a file that has been sent, whose space a merge may be waiting for. */
    public void release(Path file) throws IOException {
        Files.deleteIfExists(directory.resolve(file.getFileName()));
    }

    public TransferProgress progress(long sentBytes) {
        return new TransferProgress(position.index(), sentBytes, totalBytes);
    }

    @Override
    public void close() throws IOException {
        DurableFiles.deleteTree(directory);
    }
}
