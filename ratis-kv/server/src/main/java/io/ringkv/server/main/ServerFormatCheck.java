package io.ringkv.server.main;

import com.google.common.collect.Lists;
import io.ringkv.common.id.GroupId;
import io.ringkv.gateway.Gateway;
import io.ringkv.member.FormatCheck;
import io.ringkv.member.migration.OlderClusterCheck;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.tls.Exposure;
import io.ringkv.process.tls.Exposure.Membership;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.agent.ShardMapFile;
import io.ringkv.server.identity.ServerIdentity;
import io.ringkv.server.identity.ServerIdentityFormat;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.store.storage.snapshot.SnapshotVersion;
import io.ringkv.store.storage.table.TableFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks before a server starts that this release can work with its files and with its cluster. */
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

    /** Runs the checks of {@link Exposure} and {@link OlderClusterCheck} with what the data directory knows. */
    static void checkCluster(ServerConfig config) {
        Path directory = config.dataDirectory();
        ServerIdentity identity = DataDirectory.peek(directory, new ServerIdentityFormat());
        List<String> members = new ShardMapFile(directory.resolve("shard-map"))
                .read()
                .map(Gateway::clientAddresses)
                .orElse(List.of());
        Membership joined = Set.copyOf(members).size() == 1 ? Membership.ALONE : Membership.WITH_OTHERS;
        Exposure.check(
                config.tls(),
                config.listenHost(),
                directory,
                identity == null || identity.cluster() == null ? Membership.NONE : joined);
        List<String> peers = new ArrayList<>(Lists.transform(config.process().join(), HostPort::toString));
        peers.addAll(members);
        OlderClusterCheck.beforeStart(
                DataDirectory.peekFormat(directory, new ServerIdentityFormat()),
                identity == null ? null : identity.cluster(),
                peers,
                config.process().tls());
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
