package io.ringkv.mirror;

import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Follows the leases without keys, the compactions and the limits of a source, which have no revision. The methods
 * block.
 */
final class Upkeep {
    /** A keyspace whose record is unchanged may still have exchanged a lease without keys. */
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final MirrorSource source;
    private final MirrorTarget target;
    private final MirrorOptions options;
    private final long id;
    private long compacted;
    private KeyspaceLimits limits;
    private @Nullable Head maintained;
    private long maintainedNanos;

    Upkeep(MirrorSource source, MirrorTarget target, MirrorOptions options, KeyspaceRecord keyspace) {
        this.source = source;
        this.target = target;
        this.options = options;
        this.id = keyspace.getId();
        this.compacted = Math.max(1, keyspace.getCompacted());
        this.limits = keyspace.getLimits();
    }

    void run(Replay replay, Head head) {
        long now = options.clock().nanos();
        if (!head.isEtcd() && head.equals(maintained) && now - maintainedNanos < IDLE_NANOS) {
            return;
        }
        boolean wasEqual = replay.syncLeases(false);
        long oldest = Math.min(source.oldestFrom(compacted), replay.revision());
        if (oldest > compacted) {
            replay.compact(oldest);
            compacted = oldest;
        }
        KeyspaceLimits wanted = options.limitsOf(head);
        target.setLimits(id, limits, wanted);
        limits = wanted;
        maintained = head;
        // The shard keeps an ended lease until its keys are gone, so a change is checked again.
        maintainedNanos = wasEqual ? now : now - IDLE_NANOS;
    }
}
