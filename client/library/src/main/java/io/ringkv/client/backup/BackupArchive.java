package io.ringkv.client.backup;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.PrivateFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/** A backup as one stream: an uncompressed ZIP archive of its files, with the manifest last. */
public final class BackupArchive implements BackupTarget {
    private static final int BUFFER_BYTES = 64 << 10;

    private final ZipOutputStream zip;

    BackupArchive(OutputStream out) {
        zip = new ZipOutputStream(new BufferedOutputStream(out, BUFFER_BYTES));
        zip.setLevel(Deflater.NO_COMPRESSION);
    }

    @Override
    public synchronized <T> T add(String name, Content<T> content) {
        try {
            zip.putNextEntry(new ZipEntry(name));
            return content.writeTo(Channels.newChannel(zip));
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    @Override
    public synchronized void commit(Manifest manifest) {
        add(Manifest.FILE, manifest.encode());
        try {
            zip.finish();
            zip.flush();
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    private static RingKvException unwritable(IOException cause) {
        return RingKvException.builder(ErrorCode.DISK_FAILED)
                .sentence("Cannot write the backup to the output")
                .cause(cause)
                .advice("No backup was made. Check the program or disk that receives it")
                .build();
    }

    /** Reads the stream to its end, and writes its files to an empty directory for {@link Backup#check}. */
    public static void extract(InputStream in, Path directory) {
        try {
            ZipInputStream zip = new ZipInputStream(new BufferedInputStream(in, BUFFER_BYTES));
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                String name = entry.getName();
                if (!(BackupFiles.isDataFile(name) || name.equals(Manifest.FILE))
                        || Files.exists(directory.resolve(name))) {
                    throw new ZipException("unexpected file " + name);
                }
                try (OutputStream file = new BufferedOutputStream(
                        Channels.newOutputStream(PrivateFiles.create(directory.resolve(name))), BUFFER_BYTES)) {
                    zip.transferTo(file);
                }
            }
            if (!Files.exists(directory.resolve(Manifest.FILE))) {
                throw new EOFException("no manifest");
            }
            // The writer of a pipe fails if its last bytes are not read.
            in.transferTo(OutputStream.nullOutputStream());
        } catch (EOFException e) {
            throw RingKvException.builder(ErrorCode.BACKUP_INCOMPLETE)
                    .sentence("The input is truncated, or is not a backup")
                    .cause(e)
                    .advice("Pass the whole output of ringkv backup create -")
                    .build();
        } catch (ZipException | IllegalArgumentException e) {
            throw new RingKvException(ErrorCode.BACKUP_DAMAGED, "The input is damaged", e);
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.DISK_FAILED)
                    .sentence("Cannot copy the input to " + directory)
                    .cause(e)
                    .advice("Name a directory with room for the backup with TMPDIR")
                    .build();
        }
    }
}
