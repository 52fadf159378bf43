package io.ringkv.mirror;

import io.ringkv.etcd.snapshot.LastDeletions;
import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ConfirmedKeyspace;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.MirrorStep;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * A running etcd or keyspace, as an import, a mirror and a promotion use it. The methods block, and throw
 * {@link DivergedException} for a revision that the source does not have. Only {@link #head} may be called beside
 * another method.
 */
public interface MirrorSource {
    /** A linearizable read. It fails unless the source is open. */
    Head head();

    /** Like {@link #head}, but with the alarms, and also for a keyspace that is not open. */
    default Head observe() {
        // In this order, a fence vouches for the revision.
        List<KeyspaceAlarm> alarms = alarms();
        Head head = head();
        return new Head(
                head.source(),
                head.revision(),
                head.keyspace().toBuilder().clearAlarms().addAllAlarms(alarms).build());
    }

    /** The oldest revision that can still be read, but at least this one. */
    long oldestFrom(long revision);

    /**
     * The oldest revision, but at least this one, from which a first copy can begin without burdening the source. It
     * may prepare {@link #deletionsAt} and {@link #revisions} for that revision.
     */
    default long historyFrom(long revision) {
        return oldestFrom(revision);
    }

    void readKeys(long revision, Consumer<Entry> keys);

    long countKeys(long revision);

    LastDeletions deletionsAt(long revision);

    /** Returns at least one of the revisions that follow. The source must have reached the last one that is wanted. */
    List<MirrorStep.Revision> revisions(long after, long wanted);

    /** Drops what {@link #revisions} keeps open for its next call. */
    void disconnect();

    /** All leases, as entries without a key. Those that are known may have the TTL 0. */
    List<Entry> leases(LongPredicate isKnown);

    /** Those of the leases that have not ended. */
    List<Entry> lookUp(Collection<Long> leases);

    /**
     * The rules as {@link io.ringkv.rpc.support.KeyspaceRules#of} describes them.
     *
     * @param isExact whether those of some seconds ago will not do
     */
    AccessRules users(boolean isExact);

    /** The earlier keyspaces of its name, whose certificates it may refuse, as of the last call of {@link #users}. */
    default List<DeletedKeyspace> earlierLives() {
        return List.of();
    }

    /** The confirmation of its name, as of the last call of {@link #users}; without fields if there is none. */
    default ConfirmedKeyspace confirmation() {
        return ConfirmedKeyspace.getDefaultInstance();
    }

    /** The alarms that are stored. */
    List<KeyspaceAlarm> alarms();

    /** Whether it is known to check who may change its users while it is fenced. Ask before the fence. */
    default boolean checksRightsWhenFenced() {
        return true;
    }

    /** Returns once no put, deletion or lease expiry can succeed any more. */
    void raise(long fence);

    /** Makes the fence refuse renewals too, if the source can. etcd cannot. */
    default void seal(long fence) {}

    void lift(long fence);
}
