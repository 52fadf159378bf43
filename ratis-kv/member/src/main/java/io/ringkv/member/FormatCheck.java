package io.ringkv.member;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.IdentityFormat;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.GroupFormats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses a data directory that holds a file of a newer release. It runs before the directory is locked, and only
 * reads: the code that opens the files would take such a file for damaged and replace it.
 *
 * <p>A file counts as newer only if its checksum is right. A file that is damaged, missing or unreadable is left to the
 * code that opens it.
 */
public final class FormatCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FormatCheck.class);

    /** Reads the version of one kind of file. */
    @FunctionalInterface
    public interface Version {
        /** Names what only a newer release can have written; null if there is nothing, or the file is damaged. */
        @Nullable
        String newerPart(Path file) throws IOException;
    }

    private final Path directory;
    private final String kind;

    private FormatCheck(Path directory, String kind) {
        this.directory = directory;
        this.kind = kind;
    }

    /**
     * Checks the identity file.
     *
     * @return the check for the other files; null if the directory is new or not of this kind of process
     * @throws RingKvException {@code DATA_DIRECTORY_UNREADABLE}, as do the other methods
     */
    public static @Nullable FormatCheck begin(Path directory, IdentityFormat<?> format) {
        FormatCheck check = new FormatCheck(directory.toAbsolutePath().normalize(), format.kind());
        Path file = check.directory.resolve(DataDirectory.IDENTITY);
        Integer level = read(file, () -> DataDirectory.formatOf(file, format.kind()));
        if (level == null) {
            return null;
        } else if (level > FeatureLevel.HIGHEST) {
            check.refuse(file, "the format is " + level + " (known: up to " + FeatureLevel.HIGHEST + ")");
        }
        return check;
    }

    /** The absolute path of the data directory. */
    public Path directory() {
        return directory;
    }

    /** Checks one file, which need not exist. */
    public void file(Path file, Version version) {
        if (Files.isRegularFile(file)) {
            refuse(file, read(file, () -> version.newerPart(file)));
        }
    }

    /**
     * Checks the files of all Raft groups in a directory.
     *
     * @param entry like {@link Version}, for a log entry
     * @return the groups
     */
    public List<GroupId> groups(Path storage, Version snapshot, Function<byte[], @Nullable String> entry) {
        List<GroupId> groups = read(storage, () -> groupsIn(storage));
        if (groups == null) {
            return List.of();
        }
        for (GroupId id : groups) {
            GroupDirectory group = GroupDirectory.of(storage, id);
            List<Path> snapshots = read(group.path(), () -> GroupFormats.snapshots(group));
            if (snapshots != null) {
                snapshots.forEach(file -> file(file, snapshot));
            }
            file(GroupFormats.ackStateFile(group), GroupFormats::newerAckState);
            refuse(group.path(), read(group.path(), () -> GroupFormats.newerEntry(group, entry)));
        }
        return groups;
    }

    private static List<GroupId> groupsIn(Path storage) throws IOException {
        try (Stream<Path> paths = Files.list(storage)) {
            return paths.map(path -> String.valueOf(path.getFileName()))
                    .filter(name -> name.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"))
                    .sorted()
                    .map(GroupId::parse)
                    .toList();
        }
    }

    @FunctionalInterface
    private interface Reading<T> {
        @Nullable
        T run() throws IOException;
    }

    private static <T> @Nullable T read(Path path, Reading<T> reading) {
        try {
            return reading.run();
        } catch (IOException | RuntimeException e) {
            LOG.debug("event=format-not-checked file={}", path, e);
            return null;
        }
    }

    private void refuse(Path file, @Nullable String newerPart) {
        if (newerPart != null) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                    .sentence("The data directory " + directory + " was written by a newer release of RingKV")
                    .reason("In " + directory.relativize(file) + ": " + newerPart)
                    .advice("Nothing was changed. Start this " + kind + " with the newer release")
                    .detail("directory", directory)
                    .build();
        }
    }
}
