package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.raft.ShardStateMachine;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Takes a fresh snapshot before a voter is added. A new voter copies the latest snapshot and replays all later entries,
 * which can load the servers involved, including the leader, for half a minute. Writing a new snapshot is much cheaper.
 *
 * <p>This is only an optimization: after a timeout the change proceeds with the older snapshot and more of the log.
 *
 * <p>Thread-safe.
 */
public final class PreCopySnapshot {
    private static final long MAX_WAIT_MILLIS = 20_000;

    private final NanoClock clock;
    private final Map<GroupId, Request> requests = new ConcurrentHashMap<>();

    /** For which change a snapshot was asked for, and when. */
    private record Request(long replicaEpoch, long atNanos) {}

    public PreCopySnapshot(NanoClock clock) {
        this.clock = clock;
    }

    /**
     * Whether adding the voter should wait for a snapshot that is being written. The first call for a change requests
     * one, if that is worthwhile.
     *
     * @param replicaEpoch of the fence under which the voter is to be added
     */
    boolean isAwaited(GroupId group, ShardStateMachine machine, long replicaEpoch) {
        Request request = requests.get(group);
        if (request == null || request.replicaEpoch() != replicaEpoch) {
            requests.put(group, new Request(replicaEpoch, clock.nanos()));
            return machine.awaitsSnapshot(true);
        }
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(clock.nanos() - request.atNanos());
        return waitedMillis < MAX_WAIT_MILLIS && machine.awaitsSnapshot(false);
    }
}
