package io.ringkv.store.feed;

import io.ringkv.shard.KeyChange;
import io.ringkv.shard.history.FeedPins;
import io.ringkv.shard.history.HistoryLog;
import io.ringkv.shardlog.proto.ControlRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The latest changes of a replica's native keys, in sequential files beside its store, for as long as a
 * {@linkplain FeedPins pin} asks for them. It is in no digest and no snapshot.
 *
 * <p>Invariant: a read gives exactly the changes that the replica's log has made in its revisions, or nothing. So the
 * feed may drop any of its changes, and never fails an entry. It keeps none that is later than the state which its
 * engine has opened or loaded.
 *
 * <p>Thread-safe. A read holds the monitor only to find its frames.
 */
public final class ReplicaFeed {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFeed.class);

    private static final long FILE_BYTES_MAX = 16L << 20;

    /** A feed at its limit drops at most about this part of it at a time. */
    private static final int FILES_MIN = 4;

    private static final int PAGE_BYTES = 512 << 10;

    /**
     * After a failed write, so many entries are left out, so that a full disk does not cost each a system call and a
     * line in the log.
     */
    private static final int ENTRIES_AFTER_FAILURE = 1_000;

    /** All changes in {@code (after, through]} for the {@code after} of the read, in order. */
    public record Page(List<KeyChange> changes, long through) {}

    private final Path directory;
    private final FeedFrame pending = new FeedFrame();
    private volatile FeedFiles files;

    /** The pending frame has the changes in {@code (written, end]}. Both are -1 while the feed is empty. */
    private long written = -1;

    private long end = -1;
    private long floor = Long.MAX_VALUE;
    private long bytesMax = Long.MAX_VALUE;
    private int skippedEntries;

    /** It looks at its files only when it is used, because an engine may first load a snapshot that they lead up to. */
    private boolean isOpen;

    public ReplicaFeed(Path directory) {
        this.directory = directory;
        this.files = new FeedFiles(directory);
    }

    /** The directory of the feed that belongs to a store. */
    public static Path beside(Path store) {
        return store.resolveSibling(store.getFileName() + ".feed");
    }

    /**
     * Gives the child of a split the changes from before it. The split has ended a file, so the two share only files
     * that no longer change. Without hard links, the child begins with an empty feed.
     */
    public static void inherit(Path parent, long splitRevision, Path child) {
        try {
            for (Path file : Files.isDirectory(parent) ? FeedFiles.filesIn(parent) : List.<Path>of()) {
                String name = String.valueOf(file.getFileName());
                if (name.compareTo(FeedFiles.nameOf(splitRevision)) < 0) {
                    Path link = Files.createDirectories(child).resolve(name);
                    Files.deleteIfExists(link);
                    linkUnlessTrimmed(link, file);
                }
            }
        } catch (IOException | UnsupportedOperationException e) {
            LOG.warn("event=feed-not-inherited directory={} cause=\"{}\"", child, e.toString());
        }
    }

    private static void linkUnlessTrimmed(Path link, Path file) throws IOException {
        try {
            Files.createLink(link, file);
        } catch (NoSuchFileException trimmed) {
            // No pin needs it.
        }
    }

    /** The size of its files. It does not wait for the disk. */
    public long bytes() {
        return files.bytes();
    }

    /** Call it when the engine's state is replaced. */
    public synchronized void close() {
        writeAll();
        isOpen = false;
    }

    /**
     * Continues at the revision of the state that was opened or loaded. Applying the log then writes the later changes
     * again.
     */
    private void openAt(long revision) {
        if (isOpen) {
            return;
        }
        isOpen = true;
        files = new FeedFiles(directory);
        try {
            files.open(revision);
            written = files.end();
            end = written;
        } catch (IOException e) {
            drop(e);
        }
    }

    /**
     * Takes the changes of each entry, before they become visible. The entry has raised the revision from {@code after}
     * to {@code through}.
     */
    public synchronized void add(long after, long through, List<KeyChange> changes, ControlRecord control) {
        openAt(after);
        long formerFloor = floor;
        floor = FeedPins.floorOf(control);
        bytesMax = HistoryLog.roomBytes(control);
        if (skippedEntries > 0) {
            skippedEntries--;
            return;
        }
        try {
            if (end >= 0 && (floor == Long.MAX_VALUE || end != after)) {
                clear();
            }
            if (floor == Long.MAX_VALUE) {
                return;
            }
            if (end < 0) {
                written = after;
            }
            long split = control.getSplit().getRevision();
            if (split > after) {
                int inherited = (int) changes.stream()
                        .filter(change -> change.revision() <= split)
                        .count();
                append(split, changes.subList(0, inherited));
                endFile();
                append(through, changes.subList(inherited, changes.size()));
            } else {
                append(through, changes);
            }
            if (floor != formerFloor) {
                // So the next move of the floor frees these changes, however slowly they come.
                endFile();
            }
            files.trim(floor, bytesMax);
        } catch (IOException e) {
            drop(e);
        }
    }

    private void append(long through, List<KeyChange> changes) throws IOException {
        long last = written;
        for (KeyChange change : changes) {
            if (change.revision() != last && pending.isFull()) {
                end = change.revision() - 1;
                writePending();
            }
            pending.add(change);
            last = change.revision();
        }
        end = through;
        if (pending.isFull()) {
            writePending();
        }
    }

    /**
     * Call it whenever the state is about to be stored, so that the files reach each revision at which a process may
     * start.
     */
    public synchronized void writeAll() {
        try {
            writePending();
        } catch (IOException e) {
            drop(e);
        }
    }

    private void endFile() throws IOException {
        writePending();
        files.endFile();
    }

    private void writePending() throws IOException {
        if (end > written) {
            files.write(pending.encode(written, end), Math.min(FILE_BYTES_MAX, bytesMax / FILES_MIN));
            pending.clear();
            written = end;
        }
    }

    private void clear() throws IOException {
        pending.clear();
        written = -1;
        end = -1;
        files.clear();
    }

    private void drop(IOException cause) {
        skippedEntries = ENTRIES_AFTER_FAILURE;
        try {
            clear();
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
        LOG.warn("event=feed-dropped directory={} cause=\"{}\"", directory, cause.toString());
    }

    /**
     * The next changes after a revision, up to the one that the replica has just had at most. Null if the feed lacks
     * the first of them. It may wait for the disk.
     */
    public @Nullable Page read(long after, long throughMax) {
        List<FeedFiles.Place> places;
        byte[] unwritten;
        synchronized (this) {
            openAt(throughMax);
            places = files.after(after, PAGE_BYTES);
            // A reader that got only the files would never catch up with a busy shard, and so never rest.
            long reached = places.isEmpty()
                    ? after
                    : places.get(places.size() - 1).header().through();
            unwritten = written <= reached && reached < end ? pending.encode(written, end) : null;
        }
        List<KeyChange> changes = new ArrayList<>();
        long through = after;
        try {
            for (FeedFiles.Place place : places) {
                changes.addAll(FeedFrame.decode(place.read()));
                through = place.header().through();
            }
            if (unwritten != null) {
                changes.addAll(FeedFrame.decode(unwritten));
                through = FeedFrame.Header.of(unwritten).through();
            }
        } catch (IOException e) {
            LOG.warn("event=feed-unreadable directory={} cause=\"{}\"", directory, e.toString());
        }
        long last = Math.min(through, throughMax);
        changes.removeIf(change -> change.revision() <= after || change.revision() > last);
        return last > after ? new Page(changes, last) : null;
    }
}
