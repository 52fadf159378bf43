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
 * Keeps how far an import has come, now and then while it runs and at its end. An import does not fail because this file
 * cannot be written: that is said once. Used by one thread.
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

    /**
     * Reads and writes nothing yet.
     *
     * @param path null to keep nothing
     * @param cluster where the records go; asked only when there is something to compare or to save
     * @param warn takes a sentence for the person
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
        if (path == null) {
            return Optional.empty();
        }
        Optional<ImportProgress> before = ImportProgress.load(path);
        if (before.isPresent()) {
            checkCluster(path, before.get().cluster(), cluster.get());
            // What is only skipped is nothing new: until more is acknowledged, the file stays as it is.
            savedRecords = before.get().records();
        }
        return before;
    }

    private static void checkCluster(Path file, ClusterId former, ClusterId present) {
        if (!former.equals(present)) {
            throw RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                    .sentence("The progress file " + file + " is of an import into another cluster: " + former
                            + ", and this one is " + present)
                    .advice("Delete it to import everything into this cluster, or choose another with --progress-file")
                    .build();
        }
    }

    /** Whether it is time to save. */
    boolean due() {
        return path != null && !unwritable && nanos.getAsLong() - savedNanos > SAVE_NANOS;
    }

    /** Keeps this, if it is more than what the file says. */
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
                    + "): if this import is cut off, it begins anew.");
        }
    }

    /** Whether the same import would go on where this one stopped. */
    boolean kept() {
        return path != null && !unwritable;
    }

    /** The import is complete. */
    void delete() {
        if (path == null) {
            return;
        }
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            warn.accept("The progress file " + path + " cannot be deleted (" + e
                    + "). Delete it before you import the same input again: its records would be skipped.");
        }
    }
}
