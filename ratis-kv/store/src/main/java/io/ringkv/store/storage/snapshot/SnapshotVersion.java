package io.ringkv.store.storage.snapshot;

import io.ringkv.common.file.Checksums;
import io.ringkv.shardlog.LogFormat;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads from a snapshot's header which release is needed to load it. Every format starts with the magic number, the
 * format and the length of the header, and ends its header with a CRC.
 */
public final class SnapshotVersion {
    private static final int FORMAT_AT = 8;
    private static final int LENGTH_AT = 12;
    private static final int LEVEL_AT = 72;
    private static final int FLAGS_AT = 76;
    private static final int HEADER_BYTES_MAX = 4_096;

    private SnapshotVersion() {}

    /** The snapshot's feature level; 0 if its header is damaged or of another format. */
    public static int levelOf(Path file) throws IOException {
        ByteBuffer header = intactHeader(file);
        return header == null || header.getInt(FORMAT_AT) != SnapshotFormat.FORMAT ? 0 : header.getInt(LEVEL_AT);
    }

    /** Whether the snapshot is a manifest of tables; false if its header is damaged. */
    public static boolean hasTables(Path file) throws IOException {
        ByteBuffer header = intactHeader(file);
        return header != null && (header.getInt(FLAGS_AT) & SnapshotFormat.HEADER_FLAG_TABLES) != 0;
    }

    /** What in the header only a newer release can have written; null if there is nothing, or the header is damaged. */
    public static @Nullable String newerPart(Path file) throws IOException {
        ByteBuffer header = intactHeader(file);
        if (header == null) {
            return null;
        }
        if (header.getInt(FORMAT_AT) > SnapshotFormat.FORMAT) {
            return "snapshot format " + header.getInt(FORMAT_AT) + " (known: " + SnapshotFormat.FORMAT + ")";
        }
        if (header.getInt(LEVEL_AT) > LogFormat.HIGHEST_LEVEL) {
            return "feature level " + header.getInt(LEVEL_AT) + " (known: up to " + LogFormat.HIGHEST_LEVEL + ")";
        }
        return (header.getInt(FLAGS_AT) & ~SnapshotFormat.HEADER_FLAG_TABLES) == 0
                ? null
                : "snapshot flags 0x" + Integer.toHexString(header.getInt(FLAGS_AT));
    }

    private static @Nullable ByteBuffer intactHeader(Path file) throws IOException {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(HEADER_BYTES_MAX);
        }
        ByteBuffer header = ByteBuffer.wrap(bytes);
        if (bytes.length < SnapshotFormat.HEADER_BYTES || header.getLong(0) != SnapshotFormat.MAGIC) {
            return null;
        }
        int length = header.getInt(LENGTH_AT);
        if (length < SnapshotFormat.HEADER_BYTES || length > bytes.length) {
            return null;
        }
        return Checksums.crc32c(bytes, length - Integer.BYTES) == header.getInt(length - Integer.BYTES) ? header : null;
    }
}
