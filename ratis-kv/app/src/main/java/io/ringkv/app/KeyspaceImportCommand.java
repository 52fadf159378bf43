package io.ringkv.app;

import com.google.protobuf.ByteString;
import io.ringkv.cli.keyspace.KeyspaceLoadCommand;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.mirror.MirrorCopies;
import io.ringkv.mirror.MirrorTarget;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.mirror.etcd.SnapshotSource;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv keyspace import}. */
@Command(
        name = "import",
        description = {
            "Copy the keys, revisions, leases and users of etcd or its snapshot into a keyspace, and verify the copy.",
            "Stop etcd's writers first, or use ringkv keyspace mirror. The keyspace must be absent or empty. After a failure, run the command again."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv keyspace import default --from-etcd 10.0.0.5:2379",
            "  ringkv keyspace import default --from-snapshot snapshot.db"
        })
final class KeyspaceImportCommand extends KeyspaceLoadCommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "NAME",
            description = "The name of the keyspace. Default: default.")
    private String name = KeyspaceMessages.DEFAULT_NAME;

    @Mixin
    private final EtcdOptions etcd = new EtcdOptions();

    @Option(
            names = "--from-snapshot",
            paramLabel = "FILE",
            description = "A file from etcdctl snapshot save, or member/snap/db of a stopped etcd.")
    private @Nullable Path snapshot;

    @Option(
            names = "--allow-writes",
            description = "Accept that etcd changes meanwhile. The copy lacks what is written after it has caught up.")
    private boolean allowsWrites;

    @Mixin
    private final LimitOptions limits = new LimitOptions();

    private boolean lacksHash;
    private boolean skipsRevision;

    @Override
    protected String name() {
        return name;
    }

    @Override
    protected String done() {
        return "imported and verified"
                + (skipsRevision
                        ? "; its revision is one higher, because the events of the last one could not be copied"
                        : "")
                + (lacksHash ? "; the file has no checksum, so only its structure was checked" : "");
    }

    @Override
    protected KeyspaceRecord execute(KeyspaceCopy keyspace) throws Exception {
        KeyspaceLimits wanted = limits.limits();
        refuseIf((snapshot == null) == etcd.endpoints().isEmpty(), "Give either --from-etcd or --from-snapshot");
        if (snapshot != null) {
            return SnapshotSource.with(snapshot, Path.of(System.getProperty("java.io.tmpdir")), source -> {
                lacksHash = !source.hasHash();
                Optional<List<ByteString>> deleted = source.lastDeletions().keys();
                skipsRevision = deleted.isEmpty();
                return keyspace.load(
                        source,
                        source.revision() + (skipsRevision ? 1 : 0),
                        deleted.orElse(List.of()),
                        wanted,
                        0,
                        usersOf(source, List.of()));
            });
        }
        return etcd.with(etcd.endpoints(), timeout(), context(), source -> {
            MirrorCopies.Imported imported = new MirrorCopies(
                            source,
                            new MirrorTarget(
                                    Shards.of(client()),
                                    keyspace,
                                    ClusterUsers.of(client(), timeout(), text -> {}),
                                    new SecureRandom()))
                    .importAll(wanted, allowsWrites, () -> usersOf(source, List.of()));
            skipsRevision = imported.skipsRevision();
            return imported.keyspace();
        });
    }
}
