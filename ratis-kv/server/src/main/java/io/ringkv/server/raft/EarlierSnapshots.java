package io.ringkv.server.raft;

import io.ringkv.common.time.Backoff;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps earlier linked snapshots until all peers have the newest one. A peer that has stopped at an earlier checkpoint
 * can repair its busy keys only from a snapshot at that position; see ADR 18. One thread at a time.
 */
final class EarlierSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(EarlierSnapshots.class);

    /** Peers finish a checkpoint within moments, unless they are down. */
    private final Backoff pauseMillis = new Backoff(100, 30_000);

    private final SnapshotDirectory directory;
    private final LongFunction<CompletableFuture<Boolean>> peersHave;
    private final BooleanSupplier hasRoom;
    private final NanoClock clock;
    private long newestIndex;
    private Deadline nextQuestion;

    /** Null while no earlier snapshot is kept. */
    private @Nullable CompletableFuture<Boolean> mayDelete;

    EarlierSnapshots(
            SnapshotDirectory directory,
            LongFunction<CompletableFuture<Boolean>> peersHave,
            BooleanSupplier hasRoom,
            NanoClock clock) {
        this.directory = directory;
        this.peersHave = peersHave;
        this.hasRoom = hasRoom;
        this.clock = clock;
        this.nextQuestion = Deadline.afterMillis(clock, 0);
    }

    /** Notes the newest snapshot, if it is linked; otherwise -1. */
    void keepBelow(long index) {
        newestIndex = index;
        pauseMillis.succeeded();
        nextQuestion = Deadline.afterMillis(clock, 0);
        mayDelete = index < 0 ? null : CompletableFuture.completedFuture(false);
    }

    void poll() {
        if (mayDelete == null) {
            return;
        }
        if (!mayDelete.getNow(true) && nextQuestion.isExpired(clock)) {
            nextQuestion = Deadline.afterMillis(clock, pauseMillis.failed());
            mayDelete = hasRoom.getAsBoolean() ? peersHave.apply(newestIndex) : CompletableFuture.completedFuture(true);
        }
        if (mayDelete.getNow(false)) {
            try {
                directory.retainFrom(newestIndex);
                mayDelete = null;
            } catch (IOException e) {
                LOG.warn("event=earlier-snapshots-not-deleted index={}", newestIndex, e);
                mayDelete = CompletableFuture.completedFuture(false);
            }
        }
    }
}
