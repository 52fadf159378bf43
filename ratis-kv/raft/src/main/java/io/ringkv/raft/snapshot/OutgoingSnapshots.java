package io.ringkv.raft.snapshot;

import io.ringkv.common.time.NanoClock;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot transfers to the followers of one replica, and the log that their receivers need. A transfer that has
 * succeeded is remembered while its receiver fetches the entries after the snapshot, and for a minute more.
 * Thread-safe.
 */
public final class OutgoingSnapshots {
    /** The value of {@link #oldestIndex} without any transfer. */
    public static final long NONE = Long.MAX_VALUE;

    private static final long REMEMBERED_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Noted(TransferProgress progress, long neededIndex, long nanos) {}

    private final NanoClock clock;
    private final Map<Long, Noted> transfers = new ConcurrentHashMap<>();

    public OutgoingSnapshots(NanoClock clock) {
        this.clock = clock;
    }

    /** Records progress. A running transfer repeats this several times a second. */
    public void note(long follower, TransferProgress progress) {
        transfers.put(follower, new Noted(progress, progress.index(), clock.nanos()));
    }

    /**
     * Records how far a responsive follower has the log. It counts as catching up until it passes the latest snapshot.
     */
    public void replicated(long follower, long matchIndex, long latestSnapshotIndex) {
        transfers.computeIfPresent(
                follower,
                (same, noted) -> isOld(noted)
                        ? null
                        : matchIndex >= latestSnapshotIndex
                                ? new Noted(noted.progress(), NONE, noted.nanos())
                                : new Noted(
                                        noted.progress(),
                                        Math.max(noted.progress().index(), matchIndex),
                                        clock.nanos()));
    }

    public void failed(long follower) {
        transfers.remove(follower);
    }

    /** The progress of the transfer to a follower; null if there is none. */
    public @Nullable TransferProgress to(long follower) {
        Noted noted = transfers.get(follower);
        return noted == null || isOld(noted) ? null : noted.progress();
    }

    /** The lowest index from which a receiver needs the log; or {@link #NONE}. */
    public long oldestIndex() {
        if (transfers.isEmpty()) {
            return NONE;
        }
        transfers.values().removeIf(this::isOld);
        return transfers.values().stream().mapToLong(Noted::neededIndex).min().orElse(NONE);
    }

    private boolean isOld(Noted noted) {
        return clock.nanos() - noted.nanos() >= REMEMBERED_NANOS;
    }
}
