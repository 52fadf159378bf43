package io.ringkv.mirror;

import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.mirror.cluster.KeyspaceListing;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.support.KeyspaceRules;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;

/** The cluster that has the mirrors. Thread-safe. */
public final class TargetCluster {
    private final Shards shards;
    private final ClusterUsers users;
    private final Progress progress;
    private final RandomGenerator random;
    private final Duration timeout;
    private final NanoClock clock;

    /** The random source must be thread-safe. */
    public TargetCluster(
            Shards shards,
            ClusterUsers users,
            Progress progress,
            RandomGenerator random,
            Duration timeout,
            NanoClock clock) {
        this.shards = shards;
        this.users = users;
        this.progress = progress;
        this.random = random;
        this.timeout = timeout;
        this.clock = clock;
    }

    public MirrorTarget keyspace(String name) {
        return new MirrorTarget(shards, new KeyspaceCopy(shards.keyspace(name, timeout), progress), users, random);
    }

    public KeyspaceListing listing() {
        return new KeyspaceListing(shards, timeout, clock);
    }

    /** The deletions whose keyspace has a copy here. Blocks. Unless the name is empty, it may leave out the others. */
    List<DeletedKeyspace> deletedOriginals(String name) {
        return Waits.result(users.read(name)).getDeletedKeyspacesList().stream()
                .filter(KeyspaceRules::hasRemainingCopy)
                .toList();
    }
}
