package io.ringkv.cli.backup;

import static io.ringkv.cli.command.RingKvTask.refuseIf;

import io.ringkv.cli.command.CliContext;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.BackupArchive;
import io.ringkv.client.backup.Progress;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.support.archive.Archive;
import io.ringkv.support.archive.PointChoice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The backup that an argument names: a directory, or for {@code -} a temporary copy of standard input. */
public final class BackupInput implements AutoCloseable {
    private final CliContext context;
    private final Path directory;
    private final boolean isCopy;
    private @Nullable Backup backup;
    private final Thread cleanup = new Thread(this::deleteCopy);

    public BackupInput(Path argument, CliContext context) {
        this.context = context;
        this.isCopy = isStream(argument);
        refuseIf(isCopy && context.inTerminal(), "Standard input is a terminal; redirect a backup to it");
        this.directory = isCopy ? temporaryDirectory(context.environment()) : argument;
        if (isCopy) {
            Runtime.getRuntime().addShutdownHook(cleanup);
        }
    }

    static boolean isStream(Path argument) {
        return argument.toString().equals("-");
    }

    /** See {@link PointChoice#check}. The result can be used until this input is closed. */
    public Backup check(PointChoice choice, Progress progress) {
        if (isCopy) {
            BackupArchive.extract(context.in(), directory);
        }
        backup = choice.check(directory, SortedSpool.Disk.temporary(context.environment()), progress);
        if (Archive.isArchive(directory) && choice.revision() == 0) {
            progress.note("Using the point of " + backup.manifest().created() + ".");
        }
        return backup;
    }

    /** Creates a directory under TMPDIR. */
    public static Path temporaryDirectory(Map<String, String> environment) {
        Path parent = SortedSpool.Disk.temporary(environment).directory();
        try {
            return Files.createTempDirectory(parent, "ringkv-verify-");
        } catch (IOException e) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                    .sentence("Cannot create a directory in " + parent)
                    .cause(e)
                    .advice("Name a writable directory with TMPDIR")
                    .build();
        }
    }

    private void deleteCopy() {
        try {
            DurableFiles.deleteTree(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        if (backup != null) {
            backup.release();
        }
        if (isCopy) {
            deleteCopy();
            Runtime.getRuntime().removeShutdownHook(cleanup);
        }
    }
}
