package io.ringkv.cli.watch;

import io.ringkv.client.WatchCursor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.PrivateFiles;
import io.ringkv.common.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Keeps the cursor of a watch in a file. It is replaced atomically, so a kill leaves the old cursor or the new one. */
final class CursorFile {
    /** Far above the cursor of the largest cluster. */
    private static final int BYTES_MAX = 4 << 20;

    private final Path path;
    private Optional<WatchCursor> saved;

    private CursorFile(Path path, Optional<WatchCursor> saved) {
        this.path = path;
        this.saved = saved;
    }

    /** Reads the file, which may be missing or empty. Refuses any other file that holds no cursor. */
    static CursorFile open(Path file) {
        try {
            boolean exists = Files.exists(file);
            Path path = exists ? file.toRealPath() : file.toAbsolutePath();
            Path directory = path.getParent();
            if (directory == null
                    || !Files.isDirectory(directory)
                    || !Files.isWritable(directory)
                    || (exists && !Files.isRegularFile(path))) {
                throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                        .sentence("The cursor file " + file + " cannot be written")
                        .advice("Choose a regular file in an existing, writable directory")
                        .build();
            }
            return new CursorFile(path, exists ? read(path) : Optional.empty());
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.INPUT_MALFORMED, "The cursor file " + file + " cannot be read", e);
        }
    }

    private static Optional<WatchCursor> read(Path path) throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            String text = TextEncoding.decode(in.readNBytes(BYTES_MAX));
            return text.isBlank() ? Optional.empty() : Optional.of(WatchCursor.parse(text));
        } catch (RingKvException malformed) {
            throw RingKvException.builder(ErrorCode.CURSOR_INVALID)
                    .sentence("The file " + path + " holds no watch cursor")
                    .advice("Choose another file, or delete this one")
                    .build();
        }
    }

    Optional<WatchCursor> cursor() {
        return saved;
    }

    void save(WatchCursor cursor) {
        if (saved.equals(Optional.of(cursor))) {
            return;
        }
        try {
            PrivateFiles.replace(path, (cursor + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.DISK_FAILED)
                    .sentence("The cursor file " + path + " cannot be written")
                    .cause(e)
                    .advice("The next watch with this file repeats the events since its last cursor")
                    .build();
        }
        saved = Optional.of(cursor);
    }
}
