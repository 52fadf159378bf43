package io.ringkv.client.backup;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/** Compresses the chunks of a data file with Deflate. Pure. */
final class Chunks {
    /**
     * Deflate is slowest on data that it cannot shrink, so a sample of this size decides whether a chunk is worth it.
     */
    private static final int SAMPLE_BYTES = 16 << 10;

    private Chunks() {}

    /** Returns the length of the payload followed by its compressed form, or null if that saves less than a tenth. */
    static byte @Nullable [] compress(byte[] payload) {
        return payload.length > 2 * SAMPLE_BYTES && deflate(payload, SAMPLE_BYTES) == null
                ? null
                : deflate(payload, payload.length);
    }

    private static byte @Nullable [] deflate(byte[] payload, int length) {
        ByteBuffer out = ByteBuffer.allocate(Math.max(Integer.BYTES, length - length / 10))
                .putInt(length);
        Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
        try {
            deflater.setInput(payload, 0, length);
            deflater.finish();
            while (!deflater.finished() && out.hasRemaining()) {
                deflater.deflate(out);
            }
            return deflater.finished() ? Arrays.copyOf(out.array(), out.position()) : null;
        } finally {
            deflater.end();
        }
    }

    /** The inverse of {@link #compress}. */
    static byte[] decompress(byte[] stored, int bytesMax) throws DataFormatException {
        ByteBuffer in = ByteBuffer.wrap(stored);
        int length = stored.length < Integer.BYTES ? 0 : in.getInt();
        if (length < 1 || length > bytesMax) {
            throw new DataFormatException("invalid length");
        }
        byte[] payload = new byte[length];
        Inflater inflater = new Inflater(true);
        try {
            inflater.setInput(in);
            if (inflater.inflate(payload) != length) {
                throw new DataFormatException("too short");
            }
            return payload;
        } finally {
            inflater.end();
        }
    }
}
