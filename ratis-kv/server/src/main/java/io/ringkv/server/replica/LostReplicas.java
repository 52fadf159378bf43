package io.ringkv.server.replica;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.LogPosition;
import io.ringkv.server.dump.ReplicaRemains;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is left of the LOST replicas of a server. A shard without any other replica can be recovered from it.
 * Thread-safe.
 */
public final class LostReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(LostReplicas.class);

    private final ReplicaPaths paths;
    private final Map<GroupId, LogPosition> ends = new ConcurrentHashMap<>();

    public LostReplicas(ReplicaPaths paths) {
        this.paths = paths;
    }

    /** The files of a lost replica, before or after they were quarantined; null if there are none. */
    public @Nullable ReplicaRemains remainsOf(GroupId group) throws IOException {
        Path directory = paths.raft().resolve(group.toString());
        if (Files.exists(directory)) {
            return new ReplicaRemains(directory, paths.store(group));
        }
        // The last directory may be that of a rebuild which had only begun.
        ReplicaRemains furthest = null;
        for (Path quarantined : Files.isDirectory(paths.quarantine()) ? paths.quarantined(group) : List.<Path>of()) {
            ReplicaRemains remains = new ReplicaRemains(quarantined, quarantined);
            if (furthest == null || remains.end().index() > furthest.end().index()) {
                furthest = remains;
            }
        }
        return furthest;
    }

    /** Reads the files of a replica that is lost, so that its reports need not. */
    void inspect(GroupId group) {
        ends.remove(group);
        try {
            ReplicaRemains remains = remainsOf(group);
            if (remains != null) {
                ends.put(group, remains.end());
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("event=lost-replica-not-read group={}", group, e);
        }
    }

    /** The last entry that can be read from a lost replica. */
    LogPosition endOf(GroupId group) {
        return ends.getOrDefault(group, LogPosition.NONE);
    }
}
