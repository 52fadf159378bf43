package io.ringkv.cli.transfer;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Saves the progress of an import, periodically and when the import fails. If the file cannot be written, the import
 * continues after a single warning. Used by one thread.
 */
final class ProgressFile {
    private static final long SAVE_NANOS = 500_000_000L;

    private final @Nullable Path path;
    private final Supplier<ClusterId> cluster;
    private final Consumer<String> warn;
    private final LongSupplier nanos;
    private long savedNanos;
    private long savedRecords;
    private boolean unwritable;
    private boolean discarded;

    /**
     * Creates the object without touching the file.
     *
     * @param path the file, or null to save no progress
     * @param cluster supplies the target cluster; called only when there is something to compare or save
     * @param warn receives warnings for the user
     */
    ProgressFile(@Nullable Path path, Supplier<ClusterId> cluster, Consumer<String> warn, LongSupplier nanos) {
        this.path = path;
        this.cluster = cluster;
        this.warn = warn;
        this.nanos = nanos;
        this.savedNanos = nanos.getAsLong();
    }

    /**
     * What an earlier run has acknowledged; empty if there is none.
     *
     * @throws RingKvException INPUT_MALFORMED if the file cannot be read, or is of another cluster
     */
    Optional<ImportProgress> load() {
        if (path == null || discarded) {
            return Optional.empty();
        }
        Optional<ImportProgress> before = ImportProgress.load(path);
        if (before.isPresent()) {
            checkCluster(path, before.get().cluster(), cluster.get());
            // Skipped records are no new progress: the file stays unchanged until more records are acknowledged.
            savedRecords = before.get().records();
        }
        return before;
    }

    private static void checkCluster(Path file, ClusterId former, ClusterId present) {
        if (!former.equals(present)) {
            throw RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                    .sentence("The progress file " + file + " belongs to an import into another cluster: " + former
                            + ", and this one is " + present)
                    .advice("Pass --restart to import everything into this cluster, or choose another file with "
                            + "--progress-file")
                    .build();
        }
    }

    /** The error for a file that covers other records than the first {@code read} of the input. */
    RingKvException ofOtherInput(long covered, long read) {
        return RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                .sentence("The progress file " + path + " belongs to a different input: it covers " + covered
                        + " records, and the first " + read + " of this input do not match")
                .advice("Use the same input and options, or pass --restart to import from the beginning")
                .build();
    }

    /** Forgets the progress of an earlier run. */
    void discard() {
        discarded = true;
        delete();
    }

    /** Whether it is time to save. */
    boolean due() {
        return path != null && !unwritable && nanos.getAsLong() - savedNanos > SAVE_NANOS;
    }

    /** Saves the progress if it is greater than that in the file. */
    void save(long records, String digest) {
        savedNanos = nanos.getAsLong();
        if (path == null || unwritable || records <= savedRecords) {
            return;
        }
        try {
            new ImportProgress(cluster.get(), records, digest).save(path);
            savedRecords = records;
        } catch (IOException e) {
            unwritable = true;
            warn.accept("The progress file " + path + " cannot be written (" + e
                    + "): if this import is interrupted, it restarts from the beginning.");
        }
    }

    /** The file from which the next run would resume; null if there is none. */
    @Nullable
    Path saved() {
        return savedRecords > 0 ? path : null;
    }

    /** Deletes the file after a complete import. */
    void delete() {
        if (path == null) {
            return;
        }
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            warn.accept("The progress file " + path + " cannot be deleted (" + e
                    + "). Pass --restart when you import the same input again, or its records would be skipped.");
        }
    }
}
