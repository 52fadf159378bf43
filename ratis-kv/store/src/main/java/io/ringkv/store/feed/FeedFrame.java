package io.ringkv.store.feed;

import io.ringkv.rpc.ChangeType;
import io.ringkv.shard.KeyChange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;

/**
 * Collects the changes of consecutive revisions in their stored form; see docs/internals/formats.md. Not thread-safe.
 */
final class FeedFrame {
    /** A checksum of the rest, the length of the whole frame, and the revisions before and after its changes. */
    static final int HEADER_BYTES = 2 * Integer.BYTES + 2 * Long.BYTES;

    /** A frame ends with the first revision that reaches this size. */
    private static final int FULL_BYTES = 64 << 10;

    private static final int CHANGE_BYTES = Long.BYTES + 1 + 2 * Integer.BYTES;

    /** The header of a frame, which has all changes in {@code (after, through]}. */
    record Header(int bytes, long after, long through) {
        static Header of(byte[] frame) {
            ByteBuffer in = ByteBuffer.wrap(frame).position(Integer.BYTES);
            return new Header(in.getInt(), in.getLong(), in.getLong());
        }
    }

    private byte[] bytes = new byte[HEADER_BYTES];
    private int size = HEADER_BYTES;

    void add(KeyChange change) {
        int end = size + CHANGE_BYTES + change.dataKey().length + change.record().length;
        if (end > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(end, 2 * bytes.length));
        }
        ByteBuffer.wrap(bytes, size, end - size)
                .putLong(change.revision())
                .put((byte) change.type().getNumber())
                .putInt(change.dataKey().length)
                .put(change.dataKey())
                .putInt(change.record().length)
                .put(change.record());
        size = end;
    }

    boolean isFull() {
        return size >= FULL_BYTES;
    }

    byte[] encode(long after, long through) {
        byte[] frame = Arrays.copyOf(bytes, size);
        ByteBuffer out =
                ByteBuffer.wrap(frame).putInt(0).putInt(size).putLong(after).putLong(through);
        out.putInt(0, checksum(frame));
        return frame;
    }

    /** Also frees the heap that a large revision has needed. */
    void clear() {
        bytes = bytes.length > 4 * FULL_BYTES ? new byte[HEADER_BYTES] : bytes;
        size = HEADER_BYTES;
    }

    static List<KeyChange> decode(byte[] frame) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(frame);
        if (in.getInt() != checksum(frame)) {
            throw new IOException("a frame has a wrong checksum");
        }
        List<KeyChange> changes = new ArrayList<>();
        for (in.position(HEADER_BYTES); in.hasRemaining(); ) {
            changes.add(new KeyChange(
                    in.getLong(), Objects.requireNonNull(ChangeType.forNumber(in.get())), bytesOf(in), bytesOf(in)));
        }
        return changes;
    }

    private static byte[] bytesOf(ByteBuffer in) {
        byte[] field = new byte[in.getInt()];
        in.get(field);
        return field;
    }

    private static int checksum(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame, Integer.BYTES, frame.length - Integer.BYTES);
        return (int) crc.getValue();
    }
}
