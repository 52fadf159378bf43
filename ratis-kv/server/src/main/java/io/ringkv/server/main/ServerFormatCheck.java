package io.ringkv.server.main;

import io.ringkv.common.id.GroupId;
import io.ringkv.member.FormatCheck;
import io.ringkv.server.agent.ShardMapFile;
import io.ringkv.server.identity.ServerIdentityFormat;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.store.storage.snapshot.SnapshotVersion;
import io.ringkv.store.storage.table.TableFiles;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Runs the {@link FormatCheck} on every versioned file of a server. */
public final class ServerFormatCheck {
    private ServerFormatCheck() {}

    /** Fails with {@code DATA_DIRECTORY_UNREADABLE} if a file in the data directory is of a newer release. */
    public static void run(Path directory) {
        FormatCheck check = FormatCheck.begin(directory, new ServerIdentityFormat());
        if (check == null) {
            return;
        }
        ReplicaPaths paths = new ReplicaPaths(check.directory());
        check.file(paths.ledger(), ReplicaLedger::newerPart);
        check.file(check.directory().resolve("shard-map"), ShardMapFile::newerPart);
        for (GroupId group : check.groups(paths.raft(), SnapshotVersion::newerPart, ServerFormatCheck::newerEntry)) {
            check.file(
                    TableFiles.manifestIn(OpenedReplica.engineDirectory(paths.store(group))),
                    SnapshotVersion::newerPart);
        }
    }

    private static @Nullable String newerEntry(byte[] entry) {
        try {
            LogEntry unused = LogEntry.parse(entry);
            return null;
        } catch (EntryFormatException e) {
            return switch (e.reason()) {
                case UNKNOWN_FORMAT, UNKNOWN_FLAGS, UNKNOWN_LEVEL, UNKNOWN_OPERATION -> e.getMessage();
                case NOT_AN_ENTRY, CHECKSUM_MISMATCH, INCONSISTENT -> null;
            };
        }
    }
}
