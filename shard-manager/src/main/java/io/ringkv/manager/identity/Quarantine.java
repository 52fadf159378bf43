package io.ringkv.manager.identity;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ManagerId;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.process.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resets the identity of a manager that is no longer a member: quarantines its log, which is never opened again, and
 * gives it a new id that has never voted. Stateless.
 */
public final class Quarantine {

    private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);
    private static final String DIRECTORY = "quarantine";

    private Quarantine() {}

    /**
     * Quarantines the log of a removed member, if there is one. Safe to repeat after a crash. Must run before anything
     * else in the directory is used.
     *
     * @param log the directory of the log
     * @param fresh generates a new id
     */
    public static void begin(DataDirectory<ManagerIdentity> directory, Path log, Supplier<ManagerId> fresh) {
        ManagerIdentity before = directory.identity();
        if (!before.isGone()) {
            return;
        }
        Path aside = directory.resolve(DIRECTORY).resolve(before.id().toString());
        try {
            if (Files.exists(log)) {
                DurableFiles.createDirectories(directory.resolve(DIRECTORY));
                DurableFiles.move(log, aside);
            }
            RunMarker.forget(directory.path());
        } catch (IOException e) {
            throw new RingKvException(
                    ErrorCode.DATA_DIRECTORY_UNREADABLE, "The log " + log + " could not be quarantined", e);
        }
        keepAddresses(directory.path(), before.bootstrapRecord());
        directory.store(ManagerIdentity.fresh(fresh.get()));
        LOG.warn(
                "event=manager-identity-reset before={} now={} oldLog={}",
                before.id(),
                directory.identity().id(),
                aside);
    }

    /** The new identity names no cluster, so a manager without stored addresses would wait for a bootstrap forever. */
    private static void keepAddresses(Path directory, @Nullable BootstrapRecord bootstrap) {
        KnownAddresses known = KnownAddresses.read(directory);
        if (bootstrap != null && known.all().isEmpty()) {
            known.write(bootstrap.clientAddresses());
        }
    }
}
