package io.ringkv.process.tls;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.rpc.tls.PemFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/** Replaces PEM files atomically and durably, and creates their directory. Fails with {@code TLS_FILE_INVALID}. */
final class PemWriter {
    private PemWriter() {}

    static void writeSecret(Path file, String text) {
        write(file, text, "rw-------");
    }

    static void writePublic(Path file, String text) {
        write(file, text, "rw-r--r--");
    }

    /** A temporary file is readable only by its owner from the start. */
    private static void write(Path file, String text, String permissions) {
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        try {
            DurableFiles.createDirectories(directory);
            Path temporary = Files.createTempFile(directory, "." + file.getFileName(), ".new");
            try {
                Files.writeString(temporary, text, StandardCharsets.US_ASCII, StandardOpenOption.SYNC);
                PosixFileAttributeView posix = Files.getFileAttributeView(temporary, PosixFileAttributeView.class);
                if (posix != null) {
                    posix.setPermissions(PosixFilePermissions.fromString(permissions));
                }
                DurableFiles.publish(temporary, file);
            } finally {
                Files.deleteIfExists(temporary);
            }
        } catch (IOException e) {
            throw PemFile.invalid(file, "cannot be written: " + e, "Check that the directory may be written");
        }
    }
}
