package io.ringkv.store.storage.table;

import com.google.common.base.Throwables;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.snapshot.SnapshotCorruptException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Classifies the failures of a store by the answer that they need. Java gives most errors of the operating system only
 * as text.
 */
public enum DiskError {
    /** The files are intact, and the operation is repeated when there is room. */
    FULL("No space left on device", translatedNoSpace(), "uota exceeded", "DISK_FULL: "),
    /**
     * The files are intact as far as is known, and the operation is repeated. This includes all errors that are not
     * recognized.
     */
    TEMPORARY(
            "Too many open files",
            "Cannot allocate memory",
            "Resource temporarily unavailable",
            "Interrupted system call",
            "Read-only file system",
            "Stale file handle"),
    /**
     * The device has failed. A file that it cannot read is rewritten, and is kept until then, because the error may
     * pass.
     */
    DEVICE("Input/output error", "I/O error", "Bad message", "Structure needs cleaning"),
    /** A file is missing or has wrong bytes. It is rewritten. */
    CORRUPT;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<String> messages;

    DiskError(String... messages) {
        this.messages = List.of(messages);
    }

    /** The launcher asks for English texts, but an application that embeds a server may run in any language. */
    private static String translatedNoSpace() {
        try {
            Files.write(Path.of("/dev/full"), new byte[1], StandardOpenOption.WRITE);
        } catch (IOException e) {
            // A FileSystemException comes from opening the device, which only Linux has.
            if (!(e instanceof FileSystemException) && e.getMessage() != null) {
                return e.getMessage();
            }
        }
        return "ENOSPC";
    }

    /** The kind of a failure; null if the store and its disk are not at fault. */
    public static @Nullable DiskError of(Throwable failure) {
        DiskError named = namedIn(failure);
        if (named != null) {
            return named;
        }
        DiskError found = null;
        for (Throwable each : Throwables.getCausalChain(failure)) {
            if (each instanceof ClosedChannelException || each instanceof InterruptedIOException) {
                return TEMPORARY;
            } else if (each instanceof StoreException store && store.readError().isPresent()) {
                found = DEVICE;
            } else if (isCorruption(each)) {
                found = CORRUPT;
            } else if (found == null && each instanceof IOException) {
                found = TEMPORARY;
            }
        }
        return found;
    }

    /** MapDB reports corruption through errors too. */
    private static boolean isCorruption(Throwable failure) {
        return failure instanceof StoreException
                || failure instanceof SnapshotCorruptException
                || failure instanceof AssertionError
                || failure instanceof InternalError;
    }

    /** The kind of a known error of the operating system among the causes; null if there is none. */
    static @Nullable DiskError namedIn(Throwable failure) {
        for (Throwable each : Throwables.getCausalChain(failure)) {
            for (DiskError kind : values()) {
                if (each instanceof IOException
                        && kind.messages.stream().anyMatch(String.valueOf(each.getMessage())::contains)) {
                    return kind;
                }
            }
        }
        return null;
    }

    /** Whether a file whose read has failed in this way must be rewritten. */
    public static boolean isDamage(Throwable failure) {
        DiskError kind = of(failure);
        return kind == DEVICE || kind == CORRUPT;
    }

    /**
     * Throws the failure of a read unless it {@linkplain #isDamage is damage}, so that the caller's work is repeated
     * later.
     */
    public static void requireDamage(Exception failure) throws IOException {
        if (!isDamage(failure)) {
            throw failure instanceof IOException same ? same : new IOException(failure.getMessage(), failure);
        }
    }
}
