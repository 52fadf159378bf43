package io.ringkv.raft.storage;

import io.ringkv.file.DurableFiles;
import io.ringkv.raft.RaftIds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the {@link AckState} of one member are kept while its group is open: in a mapped file, before each answer that makes one,
 * and never forced. So they outlive the process, whose death loses nothing that is in the page cache. After a crash of the host
 * the file may be older than what was said; it is never newer than what was on disk, so it only finds less then.
 *
 * <p>Two records are written in turn, as a process may be killed between two bytes. The last whole one counts.
 *
 * <p>Thread-safe.
 */
public final class AckStateFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AckStateFile.class);
    private static final String NAME = "promises";
    private static final Pattern MEMBER = Pattern.compile("[0-9a-f]{16}");

    /** Each record has a place of its own, and its number before it. */
    private static final int PLACE_BYTES = 64;

    private static final int LENGTH = 2 * PLACE_BYTES;

    private final Path path;
    private final ByteBuffer record = ByteBuffer.allocate(AckState.BYTES);
    private volatile AckState promises;
    private long written;
    /** Null when it is closed, or cannot be written any more. */
    private @Nullable MappedByteBuffer map;

    private AckStateFile(Path path, AckState promises) throws IOException {
        this.path = path;
        this.promises = promises;
        this.map = replace();
    }

    /** Puts a new file in the place of the old one, which counts until then. */
    private synchronized MappedByteBuffer replace() throws IOException {
        Path temporary = DurableFiles.temporary(path);
        promises.encode(record);
        written = 1;
        ByteBuffer first = ByteBuffer.allocate(LENGTH).putLong(written).put(record.array());
        try (FileChannel channel = FileChannel.open(
                temporary,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE)) {
            // Written, not only mapped: a full disk is to be noticed here.
            channel.write(first.clear());
            MappedByteBuffer mapped = channel.map(FileChannel.MapMode.READ_WRITE, 0, LENGTH);
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            return mapped;
        }
    }

    /**
     * Goes on from what was promised before. To be called when the group's files have been found to keep it.
     *
     * @param meta the term and vote the member begins with
     */
    public static AckStateFile open(Path group, RaftMeta meta) throws IOException {
        AckState before = read(group);
        AckState known = before == null ? AckState.NONE : before;
        return new AckStateFile(group.resolve(NAME), known.voted(meta.term(), voteIn(meta)));
    }

    private static long voteIn(RaftMeta meta) {
        // A name that was damaged on disk is that of nobody.
        return MEMBER.matcher(meta.votedFor().toString()).matches() ? RaftIds.member(meta.votedFor()) : 0;
    }

    /**
     * What was promised; null when that is not known: it was damaged, or the group was never opened. Nothing follows from that
     * alone, as one damaged file says nothing against the others.
     */
    static @Nullable AckState read(Path group) throws IOException {
        Path path = group.resolve(NAME);
        try {
            byte[] bytes = Files.readAllBytes(path);
            AckState found = null;
            long newest = 0;
            for (int at = 0; at + PLACE_BYTES <= bytes.length; at += PLACE_BYTES) {
                long number = ByteBuffer.wrap(bytes).getLong(at);
                AckState one =
                        AckState.decode(Arrays.copyOfRange(bytes, at + Long.BYTES, at + Long.BYTES + AckState.BYTES));
                if (one != null && number > newest) {
                    found = one;
                    newest = number;
                }
            }
            // The file is never forced: one without a byte that was written is what a loss of power leaves.
            if (found == null && !Arrays.equals(bytes, new byte[bytes.length])) {
                LOG.warn("event=promises-damaged file={}", path);
            }
            return found;
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    /** What was promised so far. */
    public AckState promises() {
        return promises;
    }

    /** About to answer in this term. */
    public void answers(long term) {
        if (term > promises.term()) {
            change(before -> before.inTerm(term));
        }
    }

    /** About to vote. */
    public void votes(long term, long candidate) {
        change(before -> before.voted(term, candidate));
    }

    /** About to say that entries up to an index are in the log. */
    public void acknowledges(long term, long index, long committed) {
        change(before -> before.inTerm(term).acknowledged(term, index).committed(committed));
    }

    /** Entries up to an index are committed, and about to be told of. */
    public void commits(long index) {
        if (index > promises.committed()) {
            change(before -> before.committed(index));
        }
    }

    @SuppressWarnings("ReferenceEquality") // one that says nothing new returns itself
    private synchronized void change(UnaryOperator<AckState> change) {
        AckState before = promises;
        AckState after = change.apply(before);
        if (after != before) {
            promises = after;
            write();
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // Not for the scheduler's sake.
    private synchronized void write() {
        MappedByteBuffer open = map;
        if (open == null) {
            return;
        }
        promises.encode(record);
        written++;
        int at = (int) ((written + 1) % 2) * PLACE_BYTES;
        try {
            open.putLong(at, 0).put(at + Long.BYTES, record.array()).putLong(at, written);
            // Else the compiler need not read.
            VarHandle.fullFence();
            if (open.getLong(at) != written) {
                // Somebody has cut the file. The error that Java has for this comes with the next call into the system.
                Thread.yield();
                restore();
            }
        } catch (InternalError e) {
            restore();
        }
    }

    private void restore() {
        LOG.warn("event=promises-cut file={}", path);
        map = null;
        try {
            map = replace();
        } catch (IOException e) {
            // The disk has other ways to tell; without this file damage is found less well, and nothing else is lost.
            LOG.warn("event=promises-not-written file={}", path, e);
        }
    }

    /** Makes them durable. */
    @Override
    public synchronized void close() {
        MappedByteBuffer open = map;
        map = null;
        if (open != null) {
            try {
                open.force();
            } catch (UncheckedIOException | InternalError e) {
                LOG.warn("event=promises-not-forced file={}", path, e);
            }
        }
    }
}
