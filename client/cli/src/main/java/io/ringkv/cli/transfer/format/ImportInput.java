package io.ringkv.cli.transfer.format;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of an import, which are previewed any number of times and then read once. A preview of a regular file
 * covers all of it. That of a stream covers its first {@link #PREVIEW_BYTES}, and takes from the stream only what is
 * asked for, so that a slow producer is not awaited needlessly. Used by one thread.
 */
public final class ImportInput implements Closeable {
    /** More than the longest line of a TSV export. */
    static final int PREVIEW_BYTES = 4 << 20;

    private static final int GZIP_BUFFER_BYTES = 1 << 16;

    private final @Nullable Path file;
    private final InputStream stream;
    private final boolean ownsStream;
    private byte[] head = new byte[0];
    private int headLength;
    private boolean streamEnded;
    private boolean gzip;
    private long bytesRead;

    /** Ends the preview of a stream that has more data. */
    static final class EndOfPreview extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private ImportInput(@Nullable Path file, InputStream stream, boolean ownsStream) {
        this.file = file;
        this.stream = stream;
        this.ownsStream = ownsStream;
    }

    /** Reads a stream, which stays open afterwards. */
    public static ImportInput of(InputStream stream) {
        return new ImportInput(null, stream, false);
    }

    /** Reads a file, a pipe or a device. */
    public static ImportInput of(Path path) throws IOException {
        return Files.isRegularFile(path)
                ? new ImportInput(path, InputStream.nullInputStream(), false)
                : new ImportInput(null, Files.newInputStream(path), true);
    }

    /** The regular file; null for a stream. */
    public @Nullable Path file() {
        return file;
    }

    /** Makes later passes decompress the input. */
    void decompress() {
        gzip = true;
    }

    boolean isCompressed() {
        return gzip;
    }

    /** Starts a pass at the beginning. For a stream, a pass that is no preview must be the last. */
    InputStream open(boolean preview) throws IOException {
        bytesRead = 0;
        Pass pass = new Pass(file == null ? null : Files.newInputStream(file), preview);
        try {
            return gzip ? new StrictGzip(pass) : pass;
        } catch (IOException e) {
            pass.close();
            throw e;
        }
    }

    /** Bytes that the latest pass has read, before decompression. */
    public long bytesRead() {
        return bytesRead;
    }

    @Override
    public void close() throws IOException {
        if (ownsStream) {
            stream.close();
        }
    }

    /** Fails on data after the last gzip member, which {@link GZIPInputStream} silently drops. */
    private static final class StrictGzip extends GZIPInputStream {
        private final Pass compressed;

        StrictGzip(Pass compressed) throws IOException {
            super(compressed, GZIP_BUFFER_BYTES);
            this.compressed = compressed;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = super.read(buffer, offset, length);
            // A member ends with its uncompressed size.
            if (count < 0 && (compressed.read() >= 0 || compressed.lastFourBytes != (int) inf.getBytesWritten())) {
                throw new IOException("other data follows the gzip data; compress all joined files or none");
            }
            return count;
        }
    }

    private final class Pass extends InputStream {
        private final @Nullable InputStream ofFile;
        private final boolean preview;
        private int position;

        /** In little-endian order. */
        private int lastFourBytes;

        Pass(@Nullable InputStream ofFile, boolean preview) {
            this.ofFile = ofFile;
            this.preview = preview;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            int count = ofFile == null ? readStream(buffer, offset, length) : ofFile.read(buffer, offset, length);
            bytesRead += Math.max(0, count);
            for (int i = Math.max(0, count - Integer.BYTES); i < count; i++) {
                lastFourBytes = (lastFourBytes >>> 8) | (buffer[offset + i] << 24);
            }
            return count;
        }

        private int readStream(byte[] buffer, int offset, int length) throws IOException {
            if (position < headLength) {
                int count = Math.min(length, headLength - position);
                System.arraycopy(head, position, buffer, offset, count);
                position += count;
                return count;
            }
            if (streamEnded) {
                return -1;
            }
            if (preview && headLength == PREVIEW_BYTES) {
                throw new EndOfPreview();
            }
            int count = stream.read(buffer, offset, preview ? Math.min(length, PREVIEW_BYTES - headLength) : length);
            streamEnded = count < 0;
            if (preview && !streamEnded) {
                if (headLength + count > head.length) {
                    head = Arrays.copyOf(head, Math.min(PREVIEW_BYTES, 2 * (headLength + count)));
                }
                System.arraycopy(buffer, offset, head, headLength, count);
                headLength += count;
                position += count;
            }
            return count;
        }

        /** {@link GZIPInputStream} looks for a further member of a concatenated file only if bytes are available. */
        @Override
        public int available() {
            return gzip ? 1 : 0;
        }

        @Override
        public void close() throws IOException {
            if (ofFile != null) {
                ofFile.close();
            }
        }
    }
}
