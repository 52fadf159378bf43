package io.ringkv.process;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.file.DirectoryLock;
import io.ringkv.file.VolumeEntries;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory of one process, locked against others while it is open. It holds
 *
 * <pre>
 * lock        held by the process that uses the directory
 * identity    who the process is
 * run.json    process id and addresses, while the process runs
 * </pre>
 *
 * and the files specific to a server or manager. A directory without an identity is accepted only if it is empty,
 * because data whose identity was lost must not return under a new one. Written by one thread at a time; read by any.
 *
 * @param <I> the identity
 */
public final class DataDirectory<I> implements AutoCloseable {

    public static final String IDENTITY = "identity";

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

    /**
     * The only files allowed in a directory without an identity, which is written right after the lock is taken. The
     * image keeps its cluster key in {@code keys} of its volume, which may be the data directory.
     */
    private static final List<String> BEFORE_IDENTITY = List.of("lock", IDENTITY, IDENTITY + ".new", "keys");

    private static final String ACCESS_RULES_KEY = "access-rules";

    private final Path path;
    private final IdentityFormat<I> format;
    private final DirectoryLock lock;
    private volatile I identity;

    /** The format of the identity file, which is the highest feature level that the directory may hold. */
    private volatile int level;

    private volatile boolean hasAccessRules;

    private record Stored<I>(I identity, int level, boolean hasAccessRules) {}

    private DataDirectory(Path path, IdentityFormat<I> format, DirectoryLock lock, Stored<I> stored) {
        this.path = path;
        this.format = format;
        this.lock = lock;
        this.identity = stored.identity();
        this.level = stored.level();
        this.hasAccessRules = stored.hasAccessRules();
    }

    /**
     * Opens and locks a directory. A missing or empty directory gets a new identity.
     *
     * @param fresh creates the identity of a new process
     * @throws RingKvException {@code DATA_DIRECTORY_LOCKED}, {@code DATA_DIRECTORY_FOREIGN} or
     *     {@code DATA_DIRECTORY_UNREADABLE}
     */
    public static <I> DataDirectory<I> open(Path directory, IdentityFormat<I> format, Supplier<I> fresh) {
        Path path = directory.toAbsolutePath().normalize();
        try {
            DurableFiles.createDirectories(path);
            refuseForeign(path, format);
            closeToOthers(path);
            DirectoryLock lock = DirectoryLock.take(path);
            try {
                return new DataDirectory<>(path, format, lock, readOrCreate(path, format, fresh));
            } catch (IOException | RuntimeException e) {
                lock.close();
                throw e;
            }
        } catch (FileAlreadyExistsException e) {
            throw foreign(path, format, "A file exists where a directory is expected: " + e.getFile());
        } catch (IOException e) {
            throw unreadable(path, e);
        }
    }

    /**
     * Reads the identity without locking or changing the directory. Returns null if that fails; {@link #open} says why.
     */
    public static <I> @Nullable I peek(Path directory, IdentityFormat<I> format) {
        try {
            return read(directory, directory.resolve(IDENTITY), format).identity();
        } catch (IOException | RingKvException noneOrUnusable) {
            return null;
        }
    }

    /** The format of a directory's identity file, read like {@link #peek}; 0 if that fails. */
    public static int peekFormat(Path directory, IdentityFormat<?> format) {
        try {
            return read(directory, directory.resolve(IDENTITY), format).level();
        } catch (IOException | RingKvException noneOrUnusable) {
            return 0;
        }
    }

    /** Ratis and the stores create their files by the umask, so only the directory keeps them private. */
    private static void closeToOthers(Path path) {
        try {
            Set<PosixFilePermission> present = Files.getPosixFilePermissions(path);
            if (present.retainAll(PosixFilePermissions.fromString("rwx------"))) {
                Files.setPosixFilePermissions(path, present);
            }
        } catch (IOException | UnsupportedOperationException e) {
            LOG.warn("event=data-directory-not-private reason=\"{}\" advice=\"Run chmod go= on it\"", e.toString());
        }
    }

    /** Runs before the lock is taken, so that nothing is written into a directory that belongs to something else. */
    private static void refuseForeign(Path path, IdentityFormat<?> format) throws IOException {
        if (Files.exists(path.resolve(IDENTITY))) {
            return;
        }
        try (Stream<Path> entries = Files.list(path)) {
            entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> !BEFORE_IDENTITY.contains(name) && !VolumeEntries.isOfPlatform(name))
                    .sorted()
                    .findFirst()
                    .ifPresent(name -> {
                        throw foreign(
                                path,
                                format,
                                "It contains \"" + name + "\", but no " + format.kind() + " identity file");
                    });
        }
    }

    private static <I> Stored<I> readOrCreate(Path path, IdentityFormat<I> format, Supplier<I> fresh)
            throws IOException {
        Path file = path.resolve(IDENTITY);
        if (Files.exists(file)) {
            return read(path, file, format);
        }
        Stored<I> minted = new Stored<>(fresh.get(), FeatureLevel.LOWEST, false);
        write(file, format, minted);
        return minted;
    }

    private static <I> Stored<I> read(Path path, Path file, IdentityFormat<I> format) throws IOException {
        // Invalid UTF-8 is not an error here; the checksum detects it.
        String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        if (!IdentityText.isOf(format.kind(), text)) {
            throw foreign(path, format, "Its file \"" + IDENTITY + "\" was not written by a " + format.kind());
        }
        try {
            IdentityLines lines = IdentityText.read(text);
            return new Stored<>(format.read(lines), IdentityText.formatOf(lines), lines.find(ACCESS_RULES_KEY) != null);
        } catch (IllegalArgumentException e) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                    .sentence("The identity of the " + format.kind() + " in " + path + " cannot be read")
                    .reason("The file \"" + IDENTITY + "\" is invalid: " + e.getMessage())
                    .advice("Restore the file, or start a new " + format.kind()
                            + " with an empty directory and remove this one")
                    .detail("directory", path)
                    .build();
        }
    }

    private static <I> void write(Path file, IdentityFormat<I> format, Stored<I> stored) throws IOException {
        IdentityLines lines = format.write(stored.identity());
        String text = IdentityText.write(
                format.kind(),
                stored.level(),
                stored.hasAccessRules() ? lines.with(ACCESS_RULES_KEY, "stored") : lines);
        DurableFiles.replace(file, text.getBytes(StandardCharsets.UTF_8));
    }

    private static RingKvException foreign(Path path, IdentityFormat<?> format, String reason) {
        return RingKvException.builder(ErrorCode.DATA_DIRECTORY_FOREIGN)
                .sentence("The data directory " + path + " does not belong to a " + format.kind())
                .reason(reason)
                .advice("Specify the correct directory, or an empty one to start a new " + format.kind())
                .detail("directory", path)
                .build();
    }

    private static RingKvException unreadable(Path path, IOException cause) {
        return new RingKvException(
                ErrorCode.DATA_DIRECTORY_UNREADABLE, "The data directory " + path + " cannot be used", cause);
    }

    /**
     * Checks the configured label. A mismatch most likely means that the directory belongs to another process.
     *
     * @param registered the label the process is known by, empty if it is not known yet
     * @param configured the wanted label, empty if any will do
     * @throws RingKvException {@code DATA_DIRECTORY_FOREIGN}
     */
    public void checkLabel(String registered, String configured) {
        if (!registered.isEmpty() && !configured.isEmpty() && !registered.equals(configured)) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_FOREIGN)
                    .sentence("The data directory " + path + " belongs to " + format.kind() + " " + registered
                            + ", but the label is set to " + configured)
                    .advice("Specify the directory of " + configured + ", or restore the previous label")
                    .build();
        }
    }

    /** The absolute path of the directory. */
    public Path path() {
        return path;
    }

    /** A file or directory in it. */
    public Path resolve(String name) {
        return path.resolve(name);
    }

    /** The identity of the process. */
    public I identity() {
        return identity;
    }

    /**
     * Replaces the identity, durably.
     *
     * @throws RingKvException {@code DATA_DIRECTORY_UNREADABLE} if it cannot be written
     */
    public synchronized void store(I newer) {
        if (newer.equals(identity)) {
            return;
        }
        replace(new Stored<>(newer, level, hasAccessRules));
    }

    /**
     * Records durably that the directory may hold data of this feature level, so that older releases refuse to start.
     * Cheap if that is already recorded. May be called from any thread.
     *
     * @throws RingKvException {@code DATA_DIRECTORY_UNREADABLE} if it cannot be written
     */
    public void requireLevel(int required) {
        // A level that this release does not know is never applied, and recording it would lock this release out.
        if (required > level && required <= FeatureLevel.HIGHEST) {
            synchronized (this) {
                replace(new Stored<>(identity, Math.max(level, required), hasAccessRules));
            }
        }
    }

    /** Whether access rules were ever stored here. The identity file says so, because no process starts without it. */
    public boolean hasAccessRules() {
        return hasAccessRules;
    }

    /**
     * Records durably that access rules are stored here. Cheap if that is already recorded. May be called from any
     * thread.
     *
     * @throws RingKvException {@code DATA_DIRECTORY_UNREADABLE} if it cannot be written
     */
    public void recordAccessRules() {
        if (!hasAccessRules) {
            synchronized (this) {
                replace(new Stored<>(identity, level, true));
            }
        }
    }

    private void replace(Stored<I> newer) {
        try {
            write(path.resolve(IDENTITY), format, newer);
        } catch (IOException e) {
            throw unreadable(path, e);
        }
        identity = newer.identity();
        level = newer.level();
        hasAccessRules = newer.hasAccessRules();
    }

    /** Releases the lock on the directory. */
    @Override
    public void close() {
        try {
            lock.close();
        } catch (IOException e) {
            throw unreadable(path, e);
        }
    }

    /**
     * The format that an identity file states: 0 if the file is damaged, and null if it is not of this kind of process.
     */
    public static @Nullable Integer formatOf(Path identity, String kind) throws IOException {
        String text = new String(Files.readAllBytes(identity), StandardCharsets.UTF_8);
        try {
            return IdentityText.isOf(kind, text) ? IdentityText.formatOf(IdentityText.intactLines(text)) : null;
        } catch (RuntimeException damaged) {
            return 0;
        }
    }
}
