package io.ringkv.client.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Iterators;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.file.Checksums;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.LoadOp;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.zip.DataFormatException;

/** The records of one shard, in checksummed chunks. The format is specified in docs/internals/formats.md. */
public final class DataFile {
    private static final byte[] MAGIC = "RKBACK\r\n".getBytes(US_ASCII);
    private static final int CHUNK_HEADER_BYTES = 8;

    /** A chunk is larger only if it has a single record. */
    private static final int CHUNK_BYTES = 256 << 10;

    /** Has room for the largest value of a keyspace. */
    private static final int MAX_CHUNK_BYTES = 11 << 20;

    /** Set in the length of a compressed chunk. */
    private static final int COMPRESSED = 1 << 31;

    /** Bounds the time for which a shard applies a LOAD. */
    public static final int CHUNK_RECORDS = 4096;

    private DataFile() {}

    /** Appends records to a new file. Not thread-safe. */
    public static final class Writer {
        private final WritableByteChannel channel;
        private final LoadOp.Builder chunk = LoadOp.newBuilder();
        private long fileBytes;
        private int chunkBytes;

        /** Begins a file. */
        public Writer(WritableByteChannel channel) {
            this.channel = channel;
            write(ByteBuffer.wrap(MAGIC));
        }

        /** @throws UncheckedIOException if the file cannot be written */
        private void write(ByteBuffer buffer) {
            fileBytes += buffer.remaining();
            try {
                BackupFiles.write(channel, buffer);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        public void add(Entry record) {
            int bytes = bytesOf(record);
            if (chunkBytes + bytes > CHUNK_BYTES || chunk.getEntriesCount() == CHUNK_RECORDS) {
                flush();
            }
            chunk.addEntries(record);
            chunkBytes += bytes;
        }

        /** Ends the chunk. */
        public void flush() {
            if (chunkBytes == 0) {
                return;
            }
            byte[] plain = chunk.build().toByteArray();
            byte[] compressed = Chunks.compress(plain);
            byte[] payload = compressed == null ? plain : compressed;
            write(ByteBuffer.allocate(CHUNK_HEADER_BYTES)
                    .putInt(payload.length | (compressed == null ? 0 : COMPRESSED))
                    .putInt(Checksums.crc32c(payload, payload.length))
                    .flip());
            write(ByteBuffer.wrap(payload));
            chunk.clear();
            chunkBytes = 0;
        }

        /** Writes the last chunk, and returns the length of the file. */
        public long finish() {
            flush();
            return fileBytes;
        }
    }

    /** The size of a record in an uncompressed chunk. */
    public static int bytesOf(Entry record) {
        return CodedOutputStream.computeMessageSize(LoadOp.ENTRIES_FIELD_NUMBER, record);
    }

    /** Opens files, and closes them all at the end. Not thread-safe. */
    public static final class Readers implements AutoCloseable {
        private final List<Reader> opened = new ArrayList<>();

        /**
         * Iterates over the entries of a file, and checks each chunk before it returns one of them.
         *
         * @param expectedBytes the length of the file according to the manifest
         */
        public Iterator<Entry> open(Path file, long expectedBytes) {
            try {
                Reader reader = new Reader(file, expectedBytes);
                opened.add(reader);
                reader.start();
                return Iterators.concat(reader);
            } catch (IOException e) {
                throw BackupFiles.unreadable(file, e);
            }
        }

        @Override
        public void close() {
            for (Reader reader : opened) {
                try {
                    reader.in.close();
                } catch (IOException ignored) {
                    // The file was only read.
                }
            }
        }
    }

    /** Returns the entries of one chunk at a time. */
    private static final class Reader implements Iterator<Iterator<Entry>> {
        private final Path file;
        private final long size;
        private final DataInputStream in;
        private long offset = MAGIC.length;

        Reader(Path file, long expectedBytes) throws IOException {
            this.file = file;
            this.size = expectedBytes;
            this.in = new DataInputStream(Files.newInputStream(file));
        }

        void start() throws IOException {
            if (Files.size(file) != size) {
                throw BackupFiles.damaged(file, "it has " + Files.size(file) + " bytes, and the manifest says " + size);
            }
            if (!Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
                throw BackupFiles.damaged(file, "it does not start with the magic number of a data file");
            }
        }

        @Override
        public boolean hasNext() {
            return offset < size;
        }

        @Override
        public Iterator<Entry> next() {
            try {
                int field = in.readInt();
                int length = field & ~COMPRESSED;
                int crc = in.readInt();
                if (length < 1 || length > MAX_CHUNK_BYTES) {
                    throw BackupFiles.damaged(file, "the chunk at byte " + offset + " has an invalid length");
                }
                byte[] payload = new byte[length];
                in.readFully(payload);
                if (Checksums.crc32c(payload, payload.length) != crc) {
                    throw BackupFiles.damaged(file, "the chunk at byte " + offset + " has a wrong checksum");
                }
                CodedInputStream records = UnsafeByteOperations.unsafeWrap(
                                field == length ? payload : Chunks.decompress(payload, MAX_CHUNK_BYTES))
                        .newCodedInput();
                records.enableAliasing(true);
                List<Entry> entries = LoadOp.parseFrom(records).getEntriesList();
                offset += CHUNK_HEADER_BYTES + length;
                return entries.iterator();
            } catch (EOFException | InvalidProtocolBufferException | DataFormatException e) {
                throw BackupFiles.damaged(file, "the chunk at byte " + offset + " is truncated or malformed");
            } catch (IOException e) {
                throw BackupFiles.unreadable(file, e);
            }
        }
    }

    /** A key exists until its deletion is logged, so one that is overdue is kept, with the shortest TTL. */
    public static Entry withRemainingTtl(Entry entry, long shardTimeMillis) {
        return !ExpiryTime.isShardTime(entry.getExpiresAt())
                ? entry
                : entry.toBuilder()
                        .setExpiresAt(Math.max(1, entry.getExpiresAt() - shardTimeMillis))
                        .build();
    }
}
