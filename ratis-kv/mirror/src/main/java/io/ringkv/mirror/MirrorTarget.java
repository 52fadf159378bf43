package io.ringkv.mirror;

import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.Feature;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.mirror.plan.Head;
import io.ringkv.mirror.plan.Sides;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.List;
import java.util.random.RandomGenerator;

/** The keyspace that takes a copy. The methods block. */
public final class MirrorTarget {
    private static final long INSTALL_POLL_MILLIS = 200;

    private final Shards shards;
    final KeyspaceCalls calls;
    final KeyspaceCopy copy;
    final ClusterUsers users;
    final RandomGenerator random;

    /** The random source must be thread-safe. */
    public MirrorTarget(Shards shards, KeyspaceCopy copy, ClusterUsers users, RandomGenerator random) {
        this.shards = shards;
        this.calls = copy.calls();
        this.copy = copy;
        this.users = users;
        this.random = random;
    }

    String name() {
        return calls.name();
    }

    KeyspaceRecord describe() {
        return Waits.result(calls.describe());
    }

    /** The deleted keyspaces of the name, the latest last. */
    List<DeletedKeyspace> earlierLives() {
        return KeyspaceRules.deleted(Waits.result(users.read(name())), name());
    }

    /** Whether the cluster's feature level has confirmations. */
    boolean takesConfirmation() {
        return Feature.CONFIRMED_KEYSPACES.isActive(shards.map().activeLevel());
    }

    /** Returns the record once no copy is being installed. */
    KeyspaceRecord installed() {
        KeyspaceRecord keyspace = describe();
        while (keyspace.getMirror().getCopy().getComplete()) {
            Waits.sleep(INSTALL_POLL_MILLIS);
            keyspace = describe();
        }
        return keyspace;
    }

    /** Reads the records of both sides. */
    Sides beside(MirrorSource source) {
        KeyspaceRecord keyspace = installed();
        return sidesOf(keyspace, source.observe());
    }

    Sides sidesOf(KeyspaceRecord keyspace, Head source) {
        return new Sides(name(), KeyspaceMirrors.idOf(shards.map(), name()), keyspace, source);
    }

    /** Returns the revision of the keyspace after the step. */
    long send(long id, MirrorStep.Builder step) {
        return Waits.result(calls.mirror(id, step.build(), random)).getNumber();
    }

    /** Sets those of the wanted limits that differ from the present ones. */
    void setLimits(long id, KeyspaceLimits present, KeyspaceLimits wanted) {
        Waits.result(calls.setLimitsIfChanged(id, present, wanted));
    }

    /** Like {@link #setLimits}, before a promotion. A mirror may exceed its quota, but would then refuse all puts. */
    void setLimitsForWrites(long id, KeyspaceRecord mirror, KeyspaceLimits wanted) {
        KeyspaceLimits.Builder limits = mirror.getLimits().toBuilder().mergeFrom(wanted);
        if (mirror.getDataBytes() > limits.getQuotaBytes()) {
            limits.setQuotaBytes(2 * mirror.getDataBytes());
        }
        setLimits(id, mirror.getLimits(), limits.build());
    }

    /**
     * Fails unless the shard would take a put now. The servers check their disk before each step that could carry keys.
     */
    void requireWritable(long id) {
        send(id, MirrorStep.newBuilder().setChanges(MirrorStep.Changes.getDefaultInstance()));
    }

    /** Refuses a source that is this keyspace, or its mirror. */
    void requireOther(Head head) {
        Sides sides = sidesOf(KeyspaceRecord.getDefaultInstance(), head);
        if (sides.relation() == Sides.Relation.ITSELF || sides.relation() == Sides.Relation.REVERSED) {
            throw sides.refusal();
        }
    }
}
