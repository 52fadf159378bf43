package io.ringkv.client.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.LoadOp;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.zip.CRC32C;

/** The records of one shard, in checksummed chunks. The format is specified in docs/internals/formats.md. */
final class DataFile {
    private static final byte[] MAGIC = "RKBACK\r\n".getBytes(US_ASCII);
    private static final int CHUNK_HEADER_BYTES = 8;

    /** A chunk is larger only if it has a single record. */
    private static final int CHUNK_BYTES = 1 << 20;

    private static final int MAX_CHUNK_BYTES = 2 << 20;

    /** Bounds the time for which a shard applies one LOAD. */
    private static final int CHUNK_RECORDS = 4096;

    private DataFile() {}

    /** Appends records to a new file. Not thread-safe. */
    static final class Writer {
        private final WritableByteChannel channel;
        private final Progress progress;
        private long fileBytes;
        private final LoadOp.Builder chunk = LoadOp.newBuilder();
        private int chunkBytes;
        private RecordDigest digest = RecordDigest.EMPTY;

        Writer(WritableByteChannel channel, Progress progress) throws IOException {
            this.channel = channel;
            this.progress = progress;
            write(ByteBuffer.wrap(MAGIC));
        }

        long fileBytes() {
            return fileBytes;
        }

        private void write(ByteBuffer buffer) throws IOException {
            fileBytes += buffer.remaining();
            BackupFiles.write(channel, buffer);
        }

        void add(Entry record) throws IOException {
            int bytes = CodedOutputStream.computeMessageSize(LoadOp.ENTRIES_FIELD_NUMBER, record);
            if (chunkBytes + bytes > CHUNK_BYTES || chunk.getEntriesCount() == CHUNK_RECORDS) {
                flush();
            }
            chunk.addEntries(record);
            chunkBytes += bytes;
            digest = digest.plus(record);
        }

        private void flush() throws IOException {
            if (chunkBytes == 0) {
                return;
            }
            byte[] payload = chunk.build().toByteArray();
            write(ByteBuffer.allocate(CHUNK_HEADER_BYTES)
                    .putInt(payload.length)
                    .putInt(crc(payload))
                    .flip());
            write(ByteBuffer.wrap(payload));
            progress.add(chunk.getEntriesCount(), payload.length);
            chunk.clear();
            chunkBytes = 0;
        }

        /** Writes the last chunk. */
        RecordDigest finish() throws IOException {
            flush();

            return digest;
        }
    }

    /**
     * Passes on the records and the size of each chunk, after checking its checksum.
     *
     * @param expectedBytes the length of the file according to the manifest
     */
    static void read(Path file, long expectedBytes, ObjIntConsumer<List<Entry>> chunks) {
        long offset = 0;
        try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
            long size = Files.size(file);
            if (size != expectedBytes) {
                throw BackupFiles.damaged(file, "it has " + size + " bytes, and the manifest says " + expectedBytes);
            }
            if (!Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
                throw BackupFiles.damaged(file, "it does not start with the magic number of a data file");
            }
            offset = MAGIC.length;
            while (offset < size) {
                int length = in.readInt();
                int crc = in.readInt();
                if (length < 1 || length > MAX_CHUNK_BYTES) {
                    throw BackupFiles.damaged(file, "the chunk at byte " + offset + " has an invalid length");
                }
                byte[] payload = new byte[length];
                in.readFully(payload);
                if (crc(payload) != crc) {
                    throw BackupFiles.damaged(file, "the chunk at byte " + offset + " has a wrong checksum");
                }
                CodedInputStream records =
                        UnsafeByteOperations.unsafeWrap(payload).newCodedInput();
                records.enableAliasing(true);
                chunks.accept(LoadOp.parseFrom(records).getEntriesList(), length);
                offset += CHUNK_HEADER_BYTES + length;
            }
        } catch (EOFException | InvalidProtocolBufferException e) {
            throw BackupFiles.damaged(file, "the chunk at byte " + offset + " is truncated or malformed");
        } catch (IOException e) {
            throw BackupFiles.unreadable(file, e);
        }
    }

    private static int crc(byte[] payload) {
        CRC32C crc = new CRC32C();
        crc.update(payload);
        return (int) crc.getValue();
    }
}
