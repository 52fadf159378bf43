package io.ringkv.server.replica;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.server.activity.KeyspaceActivity;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.read.ShardReader;
import io.ringkv.support.time.MajorityClock;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One shard's replica on this server, as the frontend and the barrier see it. Hides Ratis.
 *
 * <p>Threading: all methods from any thread, none blocks.
 */
public interface ShardReplica {
    ShardId shard();

    int incarnation();

    GroupId group();

    /** The division's state now, not cached; consistent in itself as far as {@link DivisionView} says. */
    DivisionView division();

    /**
     * Whether writes may be proposed here now, as far as this replica believes: {@code division().serving()}, perhaps
     * cheaper, because the frontend asks for every write.
     */
    default boolean serving() {
        return division().serving();
    }

    /** Why this replica is unusable for a lasting reason; null if it works, or is merely being opened. */
    default @Nullable ReplicaFault fault() {
        return null;
    }

    /** How long this replica has known no leader; 0 while it knows one. Other replicas may know differently. */
    default long leaderlessMillis() {
        return 0;
    }

    /**
     * Current term of the division, if it is RUNNING, else 0. Reads the term first and the life cycle of the same
     * division after it: an answer to the barrier of another server rests on that order.
     */
    long termIfRunning();

    /**
     * Gives up leadership without naming a successor, because this leader cannot prove that it leads. Does nothing when
     * this replica does not lead. Returns at once.
     */
    void stepDown(String reason);

    /**
     * Returns the reader of the currently open state. A reopened replica has a new reader, which may be behind, and the
     * old one rejects all reads. A read that follows {@link #whenApplied} or the barrier must therefore use a reader
     * obtained before the wait.
     */
    ShardReader reader();

    /** Sizes of the applied state, among them those of the session table, which the frontend limits. Cheap. */
    EngineStats stats();

    /**
     * Proposes an entry to the local division, which must lead.
     *
     * <p>The stage completes with the outcome of the entry once it is applied here, or exceptionally with a
     * {@link SubmitException} that says whether the entry was definitely not appended to the log. It completes on the
     * thread that applies entries: callbacks must be short.
     */
    CompletionStage<EntryOutcome> submit(byte[] entry);

    /** Time of the shard at this moment, for the header of an entry; only meaningful while this replica leads. */
    long shardTimeMillis();

    /** The time for wall-clock deadlines. */
    MajorityClock wallClock();

    /**
     * Runs the action once the applied index has reached {@code index}, at once when it has already; on the applying
     * thread otherwise. When the replica closes or fails first, {@code closed} runs instead. Exactly one of the two
     * runs.
     */
    void whenApplied(long index, Runnable action, Runnable closed);

    /** Whether these are the records that a restore has staged last for this replica, since the server started. */
    default boolean hasStaged(StagedRecords records) {
        return false;
    }

    /** Where its requests are counted; null if they are not. */
    default @Nullable LoadSample load() {
        return null;
    }

    /** What has lately changed among its keyspaces; null if it does not follow that. */
    default @Nullable KeyspaceActivity keyspaces() {
        return null;
    }
}
