package io.ringkv.server.compaction;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.division.LogCompaction;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.server.raft.ShardStateMachine;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.storage.table.DiskError;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One compaction of one replica, which keeps serving: merges its tables if that frees space, writes a snapshot, and
 * deletes the older snapshots and the log before it. {@link LogCompaction} says why a crash loses nothing.
 *
 * <p>Used by one thread, which it blocks.
 */
final class ReplicaCompaction {
    /**
     * Attempts after errors of the disk. On a full disk, an attempt does not count if it has freed space for the next.
     */
    private static final int ATTEMPTS = 3;

    /** How long to wait for a replay, a commit or a slow follower. */
    private static final long WAIT_MILLIS = 10_000;

    private static final long PURGE_MILLIS = 60_000;
    private static final long POLL_NANOS = 5_000_000;

    private final HostedReplica replica;
    private final RaftDivision division;
    private final ShardStateMachine machine;
    private final LogCompaction log;
    private final ShardLogEntries entries;
    private final NanoClock clock;
    private final BooleanSupplier stopping;

    /** @throws RingKvException if the replica is not open */
    ReplicaCompaction(HostedReplica replica, ShardLogEntries entries, NanoClock clock, BooleanSupplier stopping) {
        this.replica = replica;
        this.entries = entries;
        this.clock = clock;
        this.stopping = stopping;
        RaftDivision open = replica.raftDivision();
        if (open == null) {
            throw refusal(ErrorCode.STARTING, "is not open");
        }
        this.division = open;
        this.machine = (ShardStateMachine) open.machine();
        this.log = new LogCompaction(open);
    }

    /**
     * Compacts the replica.
     *
     * @param diskBytes measures its files
     * @return whether the log has lost all entries that were applied when this began
     * @throws RingKvException with the reason why some or all of the space was not freed
     */
    boolean run(LongSupplier diskBytes) {
        long applied = machine.engine().applied().index();
        if (!await(() -> log.hasReplayed(applied) && replica.meta() != null, WAIT_MILLIS)) {
            throw refusal(ErrorCode.STARTING, "is loading its data, or is waiting for a leader after a restart");
        }
        for (int failures = 0; ; ) {
            long before = diskBytes.getAsLong();
            try {
                attempt();
                return log.hasPurged(applied);
            } catch (IOException e) {
                boolean isFull = e instanceof DiskReserve.NoSpaceException || DiskError.of(e) == DiskError.FULL;
                if (!(isFull && diskBytes.getAsLong() < before) && ++failures == ATTEMPTS) {
                    throw failure(isFull ? ErrorCode.DISK_FULL : ErrorCode.DISK_FAILED, e);
                }
            }
        }
    }

    private void attempt() throws IOException {
        awaitTransfers();
        log.closeSegment();
        // The closed segment can go only if the snapshot covers all of it.
        long logged = division.lastLogged().index();
        await(() -> machine.appliedIndex() >= logged, WAIT_MILLIS);
        startSegmentIfLeading();
        IOException notShrunk = outcome(machine.engine().shrinkStore());
        IOException notWritten = outcome(log.takeSnapshot());
        IOException failure = notWritten != null ? notWritten : notShrunk;
        // Also without a new snapshot: what the last one covers may make room for it.
        long index = log.deleteOlderSnapshots();
        await(() -> log.followersHavePassed(index), WAIT_MILLIS);
        awaitTransfers();
        CompletableFuture<?> purged = log.purge(index);
        if (!await(purged::isDone, PURGE_MILLIS)) {
            throw refusal(ErrorCode.UNAVAILABLE, "is still deleting its log");
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** A follower would have to be sent a second snapshot if the entries after the first one were purged. */
    private void awaitTransfers() {
        if (!await(() -> !log.isSendingSnapshot(), WAIT_MILLIS)) {
            throw refusal(ErrorCode.UNAVAILABLE, "is being copied to another server, which needs its log");
        }
    }

    /** A leader keeps the segment with its last entry. An empty entry in a new segment lets it purge all others. */
    private void startSegmentIfLeading() {
        ShardMeta meta = replica.meta();
        if (meta != null && replica.serving()) {
            CompletableFuture<?> applied = replica.submit(entries.noOp(meta, replica.shardTimeMillis()))
                    .toCompletableFuture();
            await(applied::isDone, WAIT_MILLIS);
        }
    }

    /** Drives the snapshot until the step has ended, however large the state is. Returns its failure, if any. */
    private @Nullable IOException outcome(CompletableFuture<Void> step) {
        await(
                () -> {
                    machine.tickSnapshots();
                    return step.isDone();
                },
                Long.MAX_VALUE);
        try {
            step.join();
            return null;
        } catch (CompletionException | CancellationException e) {
            return e.getCause() instanceof IOException cause ? cause : new IOException(e);
        }
    }

    /**
     * Waits for a condition; returns false on timeout.
     *
     * @throws RingKvException if the replica closes or fails, or the server stops
     */
    private boolean await(BooleanSupplier condition, long timeoutMillis) {
        long startedNanos = clock.nanos();
        while (true) {
            checkServing();
            if (condition.getAsBoolean()) {
                return true;
            }
            if (TimeUnit.NANOSECONDS.toMillis(clock.nanos() - startedNanos) >= timeoutMillis) {
                return false;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private void checkServing() {
        if (stopping.getAsBoolean()) {
            throw refusal(ErrorCode.SHUTTING_DOWN, "is being closed, because the server is stopping");
        }
        String failure = replica.failure();
        if (failure != null) {
            throw refusal(ErrorCode.REPLICA_FAILED, "has stopped: " + failure);
        }
        if (!division.equals(replica.raftDivision()) || division.state().closed()) {
            throw refusal(ErrorCode.UNAVAILABLE, "was closed during the compaction");
        }
    }

    private RingKvException refusal(ErrorCode code, String predicate) {
        return RingKvException.builder(code)
                .sentence("The replica of shard " + replica.shard() + " " + predicate)
                .advice(code == ErrorCode.REPLICA_FAILED ? "See the server's log" : "Compact it again later")
                .build();
    }

    private RingKvException failure(ErrorCode code, IOException cause) {
        return RingKvException.builder(code)
                .sentence("The replica of shard " + replica.shard() + " was not fully compacted")
                .reason(String.valueOf(cause.getMessage()))
                .cause(cause)
                .advice(
                        code == ErrorCode.DISK_FULL
                                ? "Free disk space or delete more keys, and compact it again"
                                : "See the server's log")
                .build();
    }
}
