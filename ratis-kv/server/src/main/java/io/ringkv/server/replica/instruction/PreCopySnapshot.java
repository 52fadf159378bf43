package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.raft.ShardStateMachine;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Sees to it that a new voter copies a young snapshot. It gets the newest one and replays all entries since, which may be the
 * work of half a minute for everybody, on the machine of the leader too; to write another snapshot is the work of a moment.
 *
 * <p>Only a matter of cost: whoever waits here for too long goes on without, and gets the older snapshot with more of the log.
 *
 * <p>Thread-safe.
 */
public final class PreCopySnapshot {
    private static final long LONGEST_WAIT_MILLIS = 20_000;

    private final NanoClock clock;
    private final Map<GroupId, Request> requests = new ConcurrentHashMap<>();

    /** For which change a snapshot was asked for, and when. */
    private record Request(long replicaEpoch, long atNanos) {}

    public PreCopySnapshot(NanoClock clock) {
        this.clock = clock;
    }

    /**
     * Whether a voter should be added a little later, when a snapshot that is being written is there. Asks for one at the first
     * call for a change, if it is worth it.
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
        return waitedMillis < LONGEST_WAIT_MILLIS && machine.awaitsSnapshot(false);
    }
}
