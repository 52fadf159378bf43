package io.ringkv.server.storage.snapshot;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Builds a snapshot file from damaged copies of it. Replicas write equal bytes at one log position, so each part (the header, a chunk or the
 * trailer) is taken from the first copy in which its checksum holds. If there is none, the copies vote on each byte. The caller verifies
 * the result.
 */
public final class SnapshotSplice {
    private static final int LENGTH_OFFSET = SnapshotFormat.FRAME_CRC_OFFSET - Integer.BYTES;

    /** One copy of the file. */
    @FunctionalInterface
    public interface Source {
        /** Returns fewer bytes only at the end of the file. */
        byte[] read(long offset, int length) throws IOException;

        static Source of(Path file) {
            return (offset, length) -> {
                try (FileChannel channel = FileChannel.open(file)) {
                    return Channels.newInputStream(channel.position(offset)).readNBytes(length);
                }
            };
        }
    }

    private SnapshotSplice() {}

    /** Returns false if some part is damaged in all sources. */
    public static boolean write(List<Source> sources, OutputStream out) throws IOException {
        List<Source> candidates = new ArrayList<>(sources);
        candidates.add((offset, length) -> vote(sources, offset, length));
        for (long offset = 0; ; ) {
            byte[] part = null;
            for (int next = 0; part == null && next < candidates.size(); next++) {
                part = intactPart(candidates.get(next), offset);
            }
            if (part == null) {
                return false;
            }
            out.write(part);
            if (ByteBuffer.wrap(part).getLong() == SnapshotFormat.END_MAGIC) {
                return true;
            }
            offset += part.length;
        }
    }

    private static byte @Nullable [] intactPart(Source source, long offset) {
        byte[] start = readWhole(source, offset, SnapshotFormat.FRAME_BYTES);
        if (start == null) {
            return null;
        }
        ByteBuffer frame = ByteBuffer.wrap(start);
        if (offset == 0 || frame.getLong(0) == SnapshotFormat.END_MAGIC) {
            int length = offset == 0 ? SnapshotFormat.HEADER_BYTES : SnapshotFormat.TRAILER_BYTES;
            return checked(readWhole(source, offset, length), length - Integer.BYTES);
        }
        int payload = frame.getInt(LENGTH_OFFSET);
        return payload < 0 || payload > SnapshotFormat.MAX_CHUNK_BYTES
                ? null
                : checked(
                        readWhole(source, offset, SnapshotFormat.FRAME_BYTES + payload),
                        SnapshotFormat.FRAME_CRC_OFFSET);
    }

    private static byte @Nullable [] checked(byte @Nullable [] part, int crcAt) {
        if (part == null) {
            return null;
        }
        CRC32C crc = new CRC32C();
        crc.update(part, 0, crcAt);
        crc.update(part, crcAt + Integer.BYTES, part.length - crcAt - Integer.BYTES);
        return (int) crc.getValue() == ByteBuffer.wrap(part).getInt(crcAt) ? part : null;
    }

    private static byte[] vote(List<Source> sources, long offset, int length) {
        List<byte[]> copies = sources.stream()
                .map(source -> readWhole(source, offset, length))
                .filter(Objects::nonNull)
                .limit(3)
                .toList();
        byte[] result = new byte[copies.size() < 3 ? 0 : length];
        for (int at = 0; at < result.length; at++) {
            result[at] = copies.get(copies.get(0)[at] == copies.get(1)[at] ? 0 : 2)[at];
        }
        return result;
    }

    private static byte @Nullable [] readWhole(Source source, long offset, int length) {
        try {
            byte[] bytes = source.read(offset, length);
            return bytes.length == length ? bytes : null;
        } catch (IOException unreadable) {
            return null;
        }
    }
}
