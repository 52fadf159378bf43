package io.ringkv.lab.damage;

import com.google.common.primitives.Bytes;
import io.ringkv.common.id.GroupId;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.repair.StoreCopy;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.KeyRangeSet;
import io.ringkv.store.storage.table.RecordPage;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Flips a bit in a user's record on each replica of a shard, in its store and its snapshots. It prefers the keys that
 * change most often.
 *
 * <p>Invariant: no key is unreadable on two replicas. A replica stays intact if its tables have too few blocks for
 * that.
 */
public final class BlockDamage {
    /** Each attempt reads the replica's tables, while all servers are down. */
    private static final int ATTEMPTS_MAX = 20;

    private final KeyRangeSet taken = new KeyRangeSet();

    private static final class Flip {
        private final Path file;
        private final long at;

        Flip(Path file, long at) {
            this.file = file;
            this.at = at;
        }

        void apply() throws IOException {
            try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
                access.seek(at);
                int old = access.read();
                access.seek(at);
                access.write(old ^ 1);
                access.getFD().sync();
            }
        }
    }

    /** The readable records of users, with the unreadable ranges, of all copies of one replica. */
    private record Contents(List<Map.Entry<byte[], byte[]>> records, KeyRangeSet holes) {}

    private BlockDamage() {}

    /**
     * Damages the replicas of a group in the data directories of stopped servers, and returns how many it has damaged.
     */
    public static int apply(GroupId group, List<Path> dataDirectories) throws IOException {
        List<List<Path>> replicas = new ArrayList<>();
        for (Path data : dataDirectories) {
            List<Path> manifests = manifestsOf(new ReplicaPaths(data), group);
            if (!manifests.isEmpty()) {
                replicas.add(manifests);
            }
        }
        BlockDamage damage = new BlockDamage();
        for (List<Path> replica : replicas) {
            // No read may have met the damage of an earlier fault yet.
            read(replica).holes().list().forEach(damage.taken::add);
        }
        int damaged = 0;
        for (List<Path> replica : replicas) {
            damaged += replicas.size() > 1 && damage.damageOne(replica, replicas.size() - damaged) ? 1 : 0;
        }
        return damaged;
    }

    private static List<Path> manifestsOf(ReplicaPaths paths, GroupId group) throws IOException {
        return Stream.concat(
                        Stream.of(TableFiles.manifestIn(OpenedReplica.engineDirectory(paths.store(group)))),
                        SnapshotDirectory.of(paths.raft().resolve(group.toString())).newestFirst().stream()
                                .map(SnapshotDirectory.Snapshot::file)
                                .filter(SnapshotParts::exist))
                .filter(Files::exists)
                .toList();
    }

    private boolean damageOne(List<Path> manifests, int replicasLeft) throws IOException {
        Contents before = read(manifests);
        List<byte[]> free = before.records().stream()
                .sorted(Comparator.comparingLong(
                        each -> -DataRecord.parse(each.getValue()).version()))
                .map(Map.Entry::getKey)
                .filter(key -> !taken.contains(key))
                .toList();
        for (int attempt = 0; attempt < Math.min(ATTEMPTS_MAX, free.size()); attempt++) {
            List<Flip> flips = flip(manifests, before, free.get(attempt * Math.max(1, free.size() / ATTEMPTS_MAX)));
            KeyRangeSet holes = read(manifests).holes();
            before.holes().list().forEach(holes::remove);
            // The first attempts leave the other replicas their share of the keys.
            boolean isNarrow = 2 * attempt >= ATTEMPTS_MAX
                    || free.stream().filter(holes::contains).count() * replicasLeft <= free.size();
            if (isNarrow && !holes.list().isEmpty() && holes.list().stream().noneMatch(taken::intersects)) {
                holes.list().forEach(taken::add);
                return true;
            }
            for (Flip flip : flips) {
                flip.apply();
            }
        }
        return false;
    }

    /** In a second link to a file, the block is already unreadable, so it is not flipped back. */
    private static List<Flip> flip(List<Path> manifests, Contents contents, byte[] key) throws IOException {
        List<byte[]> entries = contents.records().stream()
                .filter(each -> Arrays.equals(each.getKey(), key))
                .map(each -> Bytes.concat(key, each.getValue()))
                .toList();
        List<Flip> flips = new ArrayList<>();
        for (Path manifest : manifests) {
            StoredTables tables = StoredTables.read(manifest);
            for (Path file : tables.stored().tables().stream()
                    .map(tables::fileOf)
                    .filter(Files::exists)
                    .toList()) {
                long at = -1;
                for (byte[] entry : entries) {
                    at = Math.max(at, TableSearch.offsetOf(file, entry));
                }
                if (at >= 0) {
                    Flip flip = new Flip(file, at);
                    flip.apply();
                    flips.add(flip);
                }
            }
        }
        return flips;
    }

    private static Contents read(List<Path> manifests) throws IOException {
        Contents contents = new Contents(new ArrayList<>(), new KeyRangeSet());
        for (Path manifest : manifests) {
            try (StoreCopy copy =
                    StoreCopy.open(StoredTables.read(manifest), new MapDbStoreProvider(MapDbOptions.DEFAULTS))) {
                for (KeyRange rest = KeyRange.ALL; !rest.isEmpty(); ) {
                    RecordPage page = copy.read(rest);
                    page.records().stream()
                            .filter(each -> isUserKey(each.getKey()))
                            .forEach(contents.records()::add);
                    page.holes().forEach(contents.holes()::add);
                    rest = new KeyRange(page.end(), rest.end());
                }
            }
        }
        return contents;
    }

    private static boolean isUserKey(byte[] key) {
        return KeyRange.USER_KEYS.contains(key[0] == InternalKey.KEYSPACE_CONTENT ? KeyspaceKeys.inner(key) : key);
    }
}
