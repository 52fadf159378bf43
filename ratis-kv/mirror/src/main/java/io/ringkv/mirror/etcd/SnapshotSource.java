package io.ringkv.mirror.etcd;

import com.ibm.etcd.api.KeyValue;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.snapshot.LastDeletions;
import io.ringkv.etcd.snapshot.SnapshotReader;
import io.ringkv.gateway.net.Failures;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.support.restore.UserCopy;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads the users, leases and keys of a snapshot of etcd, for an import. The methods block.
 *
 * <p>Invariant: every fault of the file is found before an import has changed anything.
 */
public final class SnapshotSource implements KeyspaceCopy.Source, UserCopy.Source {
    private final Path path;
    private final SnapshotReader snapshot;

    private SnapshotSource(Path path, SnapshotReader snapshot) {
        this.path = path;
        this.snapshot = snapshot;
    }

    /**
     * Checks a snapshot, and runs an import from it.
     *
     * @param path the file, or the data directory of a stopped etcd
     * @param temporary a directory for the index of a large file
     */
    public static <T> T with(Path path, Path temporary, Function<SnapshotSource, T> action) {
        Path file = Files.isDirectory(path) ? path.resolve("member/snap/db") : path;
        if (!Files.isRegularFile(file)) {
            throw refusal(file, Files.exists(file) ? "is not a regular file" : "does not exist");
        }
        try (FileChannel channel = FileChannel.open(file);
                SortedSpool index =
                        new SortedSpool(new SortedSpool.Disk(temporary, bytes -> true), SortedSpool.RUN_BYTES)) {
            SnapshotSource source = new SnapshotSource(file, new SnapshotReader(channel, index));
            // Finds the keys that exceed the limits.
            source.read(entry -> {});
            return action.apply(source);
        } catch (IOException e) {
            throw refusal(file, e);
        }
    }

    public long revision() {
        return snapshot.revision();
    }

    public LastDeletions lastDeletions() {
        return snapshot.lastDeletions();
    }

    /** See {@link SnapshotReader#hasHash}. */
    public boolean hasHash() {
        return snapshot.hasHash();
    }

    @Override
    public boolean hasUsers() {
        try {
            return snapshot.hasUsers();
        } catch (IOException e) {
            throw refusal(path, e);
        }
    }

    @Override
    public AccessRules users() {
        try {
            AccessRules users = snapshot.users();
            // A trial, which finds the names, hashes and sizes that the managers would refuse.
            var unused = AccessChanges.apply(
                    AccessRules.getDefaultInstance(),
                    AccessChange.newBuilder()
                            .setName("etcd")
                            .setInstallKeyspace(users.toBuilder().clearEnabled())
                            .build());
            return users;
        } catch (AccessChanges.Refused e) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The users and roles cannot be imported. " + e.getMessage())
                    .advice("Change that in etcd")
                    .build();
        } catch (IOException e) {
            throw refusal(path, e);
        }
    }

    @Override
    public void read(Consumer<Entry> entries) {
        Set<Long> leases = new HashSet<>(Set.of(0L));
        for (Entry lease : snapshot.leases()) {
            leases.add(KeyspaceMessages.leaseId(lease.getLease()));
            entries.accept(lease);
        }
        try {
            // etcd keeps a key whose lease is missing from its file.
            snapshot.forEachKey(key -> entries.accept(entryOf(
                    leases.contains(key.getLease())
                            ? key
                            : key.toBuilder().clearLease().build())));
        } catch (IOException e) {
            throw refusal(path, e);
        }
    }

    private static RingKvException refusal(Path file, IOException failure) {
        return refusal(
                file,
                SnapshotReader.isInvalidContent(failure)
                        ? String.valueOf(failure.getMessage())
                        : "cannot be read and indexed: " + failure);
    }

    private static RingKvException refusal(Path file, String reason) {
        return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence("The file " + file + " " + reason)
                .advice("Give a file from etcdctl snapshot save, or member/snap/db of a stopped etcd")
                .build();
    }

    static Entry entryOf(KeyValue key) {
        if (key.getKey().size() > Limits.MAX_KEY_BYTES
                || key.getValue().size() > KeyspaceMessages.LARGEST_REQUEST_BYTES) {
            throw RingKvException.builder(
                            key.getKey().size() > Limits.MAX_KEY_BYTES
                                    ? ErrorCode.KEY_TOO_LARGE
                                    : ErrorCode.VALUE_TOO_LARGE)
                    .sentence("The key " + Failures.quoted(key.getKey().toStringUtf8()) + " has "
                            + key.getKey().size() + " bytes and its value "
                            + key.getValue().size() + "; the limits are " + Limits.MAX_KEY_BYTES + " and "
                            + KeyspaceMessages.LARGEST_REQUEST_BYTES)
                    .advice("Delete or shorten it in etcd, and import again")
                    .build();
        }
        return Entry.newBuilder()
                .setKey(key.getKey())
                .setValue(key.getValue())
                .setCreateRevision(key.getCreateRevision())
                .setModRevision(key.getModRevision())
                .setVersion(key.getVersion())
                .setLease(KeyspaceMessages.leaseBytes(key.getLease()))
                .build();
    }
}
