package io.ringkv.server.dump;

import io.ringkv.rpc.KeyspaceRecord;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What was read from one replica.
 *
 * @param directory relative to the data directory
 * @param shard 0 if the replica holds no readable entry
 * @param incarnation 0 likewise
 * @param index the last log entry that its keys reflect; -1 = none
 * @param keys number of native keys at that entry
 * @param keyspaces those that it holds
 * @param damage why later entries could not be read; null if the replica was read to its end
 */
public record DumpedReplica(
        Path directory,
        int shard,
        int incarnation,
        long index,
        long keys,
        List<KeyspaceRecord> keyspaces,
        @Nullable String damage) {
    boolean isLive() {
        return directory.startsWith(StoppedServer.LIVE);
    }
}
