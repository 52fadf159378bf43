package io.ringkv.store.feed;

import io.ringkv.common.file.DurableFiles;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The written frames of a feed, without a gap between them. No file is kept open or fsynced. A file is deleted as a
 * whole, and gets no more frames after a restart, so another replica may have a link to it. Not thread-safe.
 */
final class FeedFiles {
    /** Where a frame is. */
    record Place(Path file, long offset, FeedFrame.Header header) {
        /** Uses no channel, which an interrupt would close. */
        byte[] read() throws IOException {
            try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
                byte[] frame = new byte[header.bytes()];
                in.seek(offset);
                in.readFully(frame);
                if (!FeedFrame.Header.of(frame).equals(header)) {
                    throw new IOException(file + " has another frame at " + offset);
                }
                return frame;
            }
        }

        long end() {
            return offset + header.bytes();
        }
    }

    private final Path directory;

    /** By the revision before each. */
    private final NavigableMap<Long, Place> frames = new TreeMap<>();

    /** The last frame of each file, oldest first. */
    private final List<Place> lastFrames = new ArrayList<>();

    private boolean isLastFileOpen;
    private final AtomicLong bytes = new AtomicLong();

    FeedFiles(Path directory) {
        this.directory = directory;
    }

    /** Finds the frames that an earlier process has left, and keeps those that lead up to this revision. */
    void open(long revision) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        List<Path> all = filesIn(directory);
        for (int at = 0; at < all.size(); at++) {
            Path file = all.get(at);
            List<Place> found = framesOf(file, revision);
            if (at + 1 < all.size()) {
                // After a restart, the next file has replaced the end of this one.
                String next = String.valueOf(all.get(at + 1).getFileName());
                found.removeIf(place -> nameOf(place.header.through()).compareTo(next) > 0);
            }
            if (found.isEmpty()) {
                Files.delete(file);
                continue;
            }
            if (found.get(0).header.after() != end()) {
                trim(Long.MAX_VALUE, 0);
            }
            found.forEach(this::add);
        }
        if (end() != revision) {
            trim(Long.MAX_VALUE, 0);
        }
    }

    static List<Path> filesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /**
     * The first frames of a file, up to a revision or to what a crash has left of one. Their checksums are verified
     * when they are read.
     */
    private static List<Place> framesOf(Path file, long revision) throws IOException {
        List<Place> found = new ArrayList<>();
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            byte[] start = new byte[FeedFrame.HEADER_BYTES];
            long length = in.length();
            for (long offset = 0; offset + start.length <= length; ) {
                in.seek(offset);
                in.readFully(start);
                FeedFrame.Header header = FeedFrame.Header.of(start);
                boolean follows = found.isEmpty()
                        ? nameOf(header.after()).equals(String.valueOf(file.getFileName()))
                        : header.after() == found.get(found.size() - 1).header.through();
                if (!follows
                        || header.through() <= header.after()
                        || header.through() > revision
                        || header.bytes() < start.length
                        || header.bytes() > length - offset) {
                    break;
                }
                found.add(new Place(file, offset, header));
                offset += header.bytes();
            }
        }
        return found;
    }

    static String nameOf(long after) {
        return String.format(Locale.ROOT, "%019d", after);
    }

    /** The last revision; -1 if there is no frame. */
    long end() {
        return lastFrames.isEmpty() ? -1 : last().header.through();
    }

    /** The size of all frames. Any thread may ask. */
    long bytes() {
        return bytes.get();
    }

    private Place last() {
        return lastFrames.get(lastFrames.size() - 1);
    }

    /**
     * The frames from the one that has the revision after this, until they reach a size. Empty if no frame has that
     * revision.
     */
    List<Place> after(long revision, int bytesMin) {
        Map.Entry<Long, Place> first = frames.floorEntry(revision);
        List<Place> found = new ArrayList<>();
        if (first != null && revision < end()) {
            long sum = 0;
            for (Place place : frames.tailMap(first.getKey()).values()) {
                if (sum >= bytesMin) {
                    break;
                }
                found.add(place);
                sum += place.header.bytes();
            }
        }
        return found;
    }

    /** Adds the frame that follows the last one. */
    void write(byte[] frame, long fileBytesMax) throws IOException {
        FeedFrame.Header header = FeedFrame.Header.of(frame);
        boolean appends = isLastFileOpen && last().end() < fileBytesMax;
        Place place = appends
                ? new Place(last().file, last().end(), header)
                : new Place(Files.createDirectories(directory).resolve(nameOf(header.after())), 0, header);
        if (!appends) {
            Files.createFile(place.file);
        }
        try (FileOutputStream out = new FileOutputStream(place.file.toFile(), true)) {
            out.write(frame);
        }
        add(place);
        isLastFileOpen = true;
    }

    private void add(Place place) {
        frames.put(place.header.after(), place);
        if (place.offset > 0) {
            lastFrames.remove(lastFrames.size() - 1);
        }
        lastFrames.add(place);
        bytes.addAndGet(place.header.bytes());
    }

    /** Lets the next frame begin a file. */
    void endFile() {
        isLastFileOpen = false;
    }

    /** Deletes the oldest files while they have no change after a revision, or all are larger than a size. */
    void trim(long floor, long bytesMax) throws IOException {
        while (!lastFrames.isEmpty() && (lastFrames.get(0).header.through() <= floor || bytes() > bytesMax)) {
            Place oldest = lastFrames.remove(0);
            frames.headMap(oldest.header.after(), true).clear();
            bytes.addAndGet(-oldest.end());
            isLastFileOpen &= !lastFrames.isEmpty();
            Files.deleteIfExists(oldest.file);
        }
    }

    /** Also deletes the files that it does not know. */
    void clear() throws IOException {
        frames.clear();
        lastFrames.clear();
        bytes.set(0);
        isLastFileOpen = false;
        DurableFiles.deleteTree(directory);
    }
}
