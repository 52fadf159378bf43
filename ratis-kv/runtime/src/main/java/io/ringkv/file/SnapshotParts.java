package io.ringkv.file;

import io.ringkv.common.file.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Further files of a snapshot, beside its main file and named {@code MAIN.ID.part}. Equal ids stand for equal contents.
 *
 * <p>Invariant: the parts are written, moved and sent before the main file and deleted after it, so a snapshot is
 * complete if its main file exists.
 */
public final class SnapshotParts {
    private static final Pattern NAME = Pattern.compile("(.+)(\\.[0-9a-f]{16}\\.part)");

    private SnapshotParts() {}

    /** The file of one part. */
    public static Path of(Path main, long id) {
        return main.resolveSibling(main.getFileName() + "." + HexFormat.of().toHexDigits(id) + ".part");
    }

    /** The main file that a part belongs to; null for any other file. */
    public static @Nullable Path mainOf(Path file) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        return name.matches() ? file.resolveSibling(name.group(1)) : null;
    }

    /** The id of a part; null for any other file. */
    public static @Nullable Long idOf(Path file) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        return name.matches() ? HexFormat.fromHexDigitsToLong(name.group(2), 1, 17) : null;
    }

    /** The parts of a snapshot, in the order of their names. */
    public static List<Path> list(Path main) throws IOException {
        try (Stream<Path> files = Files.list(Objects.requireNonNull(main.getParent()))) {
            return files.filter(file -> main.equals(mainOf(file))).sorted().toList();
        } catch (NoSuchFileException | NotDirectoryException noDirectory) {
            return List.of();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Whether a snapshot is known to have parts. */
    public static boolean exist(Path main) {
        try {
            return !list(main).isEmpty();
        } catch (IOException unknown) {
            return false;
        }
    }

    /**
     * Reads every byte of a snapshot's parts, as a transfer does. Verifying its records skips the bytes that are not in
     * use.
     */
    public static void requireReadable(Path main) throws IOException {
        for (Path part : list(main)) {
            try (InputStream in = Files.newInputStream(part)) {
                in.transferTo(OutputStream.nullOutputStream());
            }
        }
    }

    /** The size of all files of a snapshot. */
    public static long totalBytes(Path main) throws IOException {
        return Files.size(main)
                + list(main).stream().mapToLong(part -> part.toFile().length()).sum();
    }

    /** Moves a snapshot durably, in place of any that has the name. Calling it again completes a move to a new name. */
    public static void move(Path from, Path to) throws IOException {
        Set<Path> surplus = new HashSet<>(Files.exists(to) ? list(to) : List.of());
        List<Path> parts = list(from);
        for (Path part : parts) {
            Path target = to.resolveSibling(
                    to.getFileName() + part.toString().substring(from.toString().length()));
            Files.move(part, target, StandardCopyOption.ATOMIC_MOVE);
            // Renaming does nothing if both names are links to one file.
            surplus.add(part);
            surplus.remove(target);
        }
        if (!parts.isEmpty()) {
            DurableFiles.forceDirectory(Objects.requireNonNull(to.getParent()));
        }
        DurableFiles.move(from, to);
        for (Path part : surplus) {
            Files.deleteIfExists(part);
        }
    }

    /** Deletes a snapshot, which need not be complete. */
    public static void delete(Path main) throws IOException {
        Files.deleteIfExists(main);
        for (Path part : list(main)) {
            Files.deleteIfExists(part);
        }
    }
}
