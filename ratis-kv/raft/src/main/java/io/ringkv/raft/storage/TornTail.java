package io.ringkv.raft.storage;

import io.ringkv.raft.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Truncates a torn write at the end of a log. Log files are preallocated with zeros, and the pages of one write may
 * reach the disk partially and in any order. Ratis accepts an entry that is cut off by the end of the file, but neither
 * an entry with a hole nor one after a hole (Ratis: {@code SegmentedRaftLogReader#decodeEntry}). The replica would be
 * lost, and after a power failure possibly all replicas of a shard at once.
 *
 * <p>A torn write is told from corruption by a sector of the first bad entry that holds only zeros. Entries that are
 * known to be acknowledged are never truncated; the caller that opens the log checks that again.
 */
public final class TornTail {
    private static final Logger LOG = LoggerFactory.getLogger(TornTail.class);

    private static final int HEADER_BYTES = 8;
    private static final int CHECKSUM_BYTES = 4;
    private static final int SECTOR_BYTES = 512;

    /** Fewer zeros than that may be data. */
    private static final int LEAST_ZEROS = 16;

    private final byte[] bytes;
    private int end = HEADER_BYTES;
    private long lastIndex;

    private TornTail(byte[] bytes, long start) {
        this.bytes = bytes;
        this.lastIndex = start - 1;
    }

    /**
     * The last whole entry of a log that is not open, or null when it is empty; what is left of a write behind it is
     * cut off.
     *
     * @throws IOException if the log is damaged, or cannot be read
     */
    public static @Nullable LogPosition lastWhole(GroupDirectory group) throws IOException {
        try {
            return group.last();
        } catch (IOException e) {
            cut(group);
            return group.last();
        }
    }

    /** Truncates a torn write, if there is one. The group must not be open. */
    static void cut(GroupDirectory group) throws IOException {
        List<LogSegments.Segment> segments = group.segments();
        LogSegments.Segment newest = segments.isEmpty() ? null : segments.get(segments.size() - 1);
        if (newest == null || newest.end() >= 0) {
            return;
        }
        TornTail log = new TornTail(Files.readAllBytes(newest.file()), newest.start());
        if (log.isTorn() && log.lastIndex >= group.acknowledgedEnd()) {
            LOG.warn("event=torn-tail-cut file={} after={}", newest.file(), log.lastIndex);
            truncate(newest.file(), log.end);
        }
    }

    private static void truncate(Path file, long length) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(length);
            channel.force(true);
        }
    }

    /** Finds the end of the last whole entry; returns whether what follows is the rest of a write. */
    private boolean isTorn() throws IOException {
        while (end < bytes.length) {
            if (bytes[end] == 0) {
                // Where an entry would begin: behind the last one, or where its first page is missing.
                return !isZero(end, bytes.length) && isZero(end, Math.min(bytes.length, endOfSector(end)));
            }
            ByteBuffer rest = ByteBuffer.wrap(bytes, end, bytes.length - end);
            CodedInputStream in = CodedInputStream.newInstance(rest);
            int length = in.readRawVarint32();
            long total = (long) in.getTotalBytesRead() + length;
            if (length < 0 || end + total + CHECKSUM_BYTES > bytes.length) {
                // The end of the file, to Ratis too.
                return false;
            }
            LogEntryProto entry = entryAt(end, in.getTotalBytesRead(), (int) total);
            if (entry == null) {
                return hasHole(end, end + (int) total + CHECKSUM_BYTES);
            }
            lastIndex = entry.getIndex();
            end += (int) total + CHECKSUM_BYTES;
        }
        return false;
    }

    private @Nullable LogEntryProto entryAt(int at, int prefix, int total) throws IOException {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, at, total);
        return (int) checksum.getValue() == ByteBuffer.wrap(bytes).getInt(at + total)
                ? LogEntryProto.parseFrom(ByteBuffer.wrap(bytes, at + prefix, total - prefix))
                : null;
    }

    /** Whether a sector that overlaps {@code [from, to)} holds only zeros, ignoring any bytes before {@code from}. */
    private boolean hasHole(int from, int to) {
        for (int begin = from; begin < to; begin = endOfSector(begin)) {
            // Also past the end of the entry: it may reach into the missing sector by a few bytes only.
            int until = Math.min(bytes.length, endOfSector(begin));
            if (until - begin >= LEAST_ZEROS && isZero(begin, until)) {
                return true;
            }
        }
        return false;
    }

    private static int endOfSector(int at) {
        return at / SECTOR_BYTES * SECTOR_BYTES + SECTOR_BYTES;
    }

    private boolean isZero(int from, int to) {
        for (int i = from; i < to; i++) {
            if (bytes[i] != 0) {
                return false;
            }
        }
        return true;
    }
}
