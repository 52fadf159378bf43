package io.ringkv.support.archive;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.client.backup.BackupFiles;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.file.PrivateFiles;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Entry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A file of an archive: a data file with a header, descriptions among its entries, and a checksum. See
 * docs/internals/archive.md.
 */
final class ArchiveFile {
    static final int FORMAT = 1;
    static final String UNFINISHED = ".unfinished";

    private ArchiveFile() {}

    private static long checksum(long before, Entry entry) {
        return 31 * before + RecordDigest.EMPTY.plus(entry).low();
    }

    static Entry entryOf(ArchiveRecord.Builder record) {
        return Entry.newBuilder().setValue(record.build().toByteString()).build();
    }

    /** The file gets its name only when it is complete and fsynced. All methods throw {@link UncheckedIOException}. */
    static final class Writer implements AutoCloseable {
        private final Path file;
        private final Path temporary;
        private final FileChannel channel;
        private final DataFile.Writer data;
        private long checksum;
        private long dataBytes;

        /** A directory has one writer at a time, which replaces what a killed one has left. */
        Writer(Path file, ArchiveRecord.Header identity) {
            this.file = file;
            this.temporary = file.resolveSibling(UNFINISHED);
            try {
                PrivateFiles.createDirectories(
                        Objects.requireNonNull(file.toAbsolutePath().getParent()));
                Files.deleteIfExists(temporary);
                channel = PrivateFiles.create(temporary);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            data = new DataFile.Writer(channel);
            add(ArchiveRecord.newBuilder()
                    .setHeader(
                            identity.toBuilder().setFileName(file.getFileName().toString())));
        }

        void add(ArchiveRecord.Builder record) {
            add(entryOf(record));
            if (record.hasUsers()) {
                data.flush(); // A listing reads no further.
            }
        }

        void add(Entry entry) {
            checksum = checksum(checksum, entry);
            dataBytes += DataFile.bytesOf(entry);
            data.add(entry);
        }

        long dataBytes() {
            return dataBytes;
        }

        void commit() {
            add(ArchiveRecord.newBuilder().setChecksum(checksum));
            data.flush();
            try (channel) {
                channel.force(true);
                DurableFiles.move(temporary, file);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() {
            try {
                channel.close();
                Files.deleteIfExists(temporary);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Iterates over the entries between the current description and the next. Its errors name the file. */
    static final class Reader implements Iterator<Entry> {
        final ArchiveRecord.Header header;
        private final Path file;
        private final Iterator<Entry> entries;
        private final UnaryOperator<RingKvException> onFailure;
        private Entry ahead = Entry.getDefaultInstance();
        private @Nullable ArchiveRecord recordAhead;
        private long checksum;

        /** @param onFailure sees each error in the file's entries, and returns it */
        Reader(Path file, DataFile.Readers readers, UnaryOperator<RingKvException> onFailure) {
            this.file = file;
            this.onFailure = onFailure;
            try {
                entries = readers.open(file, Files.size(file));
            } catch (IOException e) {
                throw BackupFiles.unreadable(file, e);
            }
            advance();
            header = Objects.requireNonNullElse(recordAhead, ArchiveRecord.getDefaultInstance())
                    .getHeader();
            Manifest.checkKnown(file, "format", header.getFormat(), FORMAT);
            if (!header.getFileName().equals(file.getFileName().toString())) {
                throw BackupFiles.damaged(file, "it was not written under this name");
            }
            advance();
        }

        /** Skips to the next description. At the end, that is the checksum, which has been verified. */
        ArchiveRecord nextRecord() {
            while (recordAhead == null) {
                advance();
            }
            ArchiveRecord record = recordAhead;
            if (!record.hasChecksum()) {
                advance();
            }
            return record;
        }

        /** Visits the remaining descriptions. The visitor may read the entries of each. */
        void forEachRecord(Consumer<ArchiveRecord> visitor) {
            for (ArchiveRecord record = nextRecord(); !record.hasChecksum(); record = nextRecord()) {
                visitor.accept(record);
            }
        }

        @Override
        public boolean hasNext() {
            return recordAhead == null;
        }

        @Override
        public Entry next() {
            Entry entry = ahead;
            advance();
            return entry;
        }

        /** Whether only the checksum is left, which has been verified. */
        boolean isAtEnd() {
            return recordAhead != null && recordAhead.hasChecksum();
        }

        private void advance() {
            try {
                readAhead();
            } catch (RingKvException e) {
                throw onFailure.apply(e);
            }
        }

        private void readAhead() {
            if (!entries.hasNext()) {
                throw BackupFiles.damaged(file, "it is truncated");
            }
            ahead = entries.next();
            try {
                recordAhead = ahead.getKey().isEmpty() && ahead.getVersion() == 0
                        ? ArchiveRecord.parseFrom(ahead.getValue())
                        : null;
            } catch (InvalidProtocolBufferException e) {
                throw BackupFiles.damaged(file, "it is malformed");
            }
            if (isAtEnd() && (Objects.requireNonNull(recordAhead).getChecksum() != checksum || entries.hasNext())) {
                throw BackupFiles.damaged(file, "its checksum is wrong");
            }
            checksum = checksum(checksum, ahead);
        }
    }
}
