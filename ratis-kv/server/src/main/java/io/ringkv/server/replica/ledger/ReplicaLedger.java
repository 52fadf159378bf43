package io.ringkv.server.replica.ledger;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The file that records this server's role in each Raft group. It is kept outside Ratis' directories, is fsynced before
 * a change takes effect, and never drops an entry: a server that forgot its role could vote twice in a term, or
 * acknowledge writes alongside the true leader.
 *
 * <p>After a failed write the contents of the file are unknown, so all further changes are rejected until the server is
 * restarted.
 *
 * <p>Thread-safe. Changes block on the disk; reads do not.
 */
public final class ReplicaLedger {
    private final Path file;
    private volatile Ledger present;
    private @Nullable IOException broken;

    private ReplicaLedger(Path file, Ledger present) {
        this.file = file;
        this.present = present;
    }

    /**
     * Reads the ledger, or creates an empty one.
     *
     * @param mayBegin whether this server may have none: it is new, and holds no replica
     * @throws RingKvException if the file is damaged, or missing although it may not be
     */
    public static ReplicaLedger open(Path file, boolean mayBegin) {
        try {
            if (Files.exists(file)) {
                return new ReplicaLedger(file, LedgerCodec.decode(Files.readAllBytes(file)));
            }
            if (!mayBegin) {
                throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                        .sentence("The replica ledger " + file + " is missing, but this server is not new.")
                        .advice("Restore the file, or start as a new server with an empty data directory.")
                        .build();
            }
            ReplicaLedger ledger = new ReplicaLedger(file, Ledger.EMPTY);
            ledger.change(same -> same);
            return ledger;
        } catch (LedgerDamagedException e) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                    .sentence("The replica ledger " + file + " cannot be read: " + e.getMessage() + ".")
                    .advice("Without it the server could corrupt its shards. Start it as a new server with an empty "
                            + "data directory, and remove the old server from the cluster.")
                    .build();
        } catch (IOException e) {
            throw new RingKvException(
                    ErrorCode.DATA_DIRECTORY_UNREADABLE, "The replica ledger " + file + " cannot be read.", e);
        }
    }

    /**
     * The write failure after which changes are rejected, or null. A server with a broken ledger is of little use,
     * although it still looks healthy.
     */
    public synchronized @Nullable IOException broken() {
        return broken;
    }

    /** The current contents. */
    public Ledger present() {
        return present;
    }

    /** The entry of this group, or null. */
    public @Nullable LedgerEntry entry(GroupId group) {
        return present.entries().get(group);
    }

    /**
     * Changes the ledger. When this returns the change is durable.
     *
     * @throws RingKvException with {@link ErrorCode#DISK_FAILED} if it could not be written; the caller must then not
     *     act on the change
     */
    public synchronized Ledger change(UnaryOperator<Ledger> change) {
        if (broken != null) {
            throw new RingKvException(
                    ErrorCode.DISK_FAILED,
                    "The replica ledger rejects changes because an earlier write failed.",
                    broken);
        }
        Ledger changed = Objects.requireNonNull(change.apply(present), "changed ledger");
        if (changed.equals(present) && Files.exists(file)) {
            return changed;
        }
        try {
            DurableFiles.replace(file, LedgerCodec.encode(changed));
        } catch (IOException e) {
            broken = e;
            throw new RingKvException(
                    ErrorCode.DISK_FAILED, "The replica ledger " + file + " could not be written.", e);
        }
        present = changed;
        return changed;
    }

    /**
     * Names what only a newer release can have written to a ledger file; null if there is nothing, or it is damaged.
     */
    public static @Nullable String newerPart(Path file) throws IOException {
        return LedgerCodec.newerPart(Files.readAllBytes(file));
    }
}
