package io.ringkv.mirror;

import com.google.protobuf.ByteString;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.SavedKeyspace;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.SavedKeyspaces;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;

/**
 * The applications and the platform, which write to keyspaces and create, delete and restore them. Each write adds a
 * key of its own. The keys, the user and the quota of a keyspace name its tenant, so that a mixture of two shows.
 */
final class Tenants {
    private static final long QUOTA = 1 << 30;
    private static final long RESTORE_GAP = 1L << 40;

    /** A write that was acknowledged. */
    record Write(String name, String key, long millis) {}

    private record Backup(KeyspaceRecord record, SavedKeyspace saved, List<Entry> entries, AccessRules users) {}

    final List<Write> writes = new ArrayList<>();
    private final Map<String, Backup> backups = new HashMap<>();
    private final BiFunction<SimulatedCluster, String, KeyspaceCalls> calls;
    private final RandomGenerator random;
    private int created;
    private long restoreRevision;

    Tenants(BiFunction<SimulatedCluster, String, KeyspaceCalls> calls, RandomGenerator random) {
        this.calls = calls;
        this.random = random;
    }

    private static String tenantOf(KeyspaceRecord keyspace) {
        return "t" + (keyspace.getLimits().getQuotaBytes() - QUOTA);
    }

    /** Whether the keys, users and limits of an open keyspace belong together. */
    static boolean isOfOneTenant(SimulatedCluster cluster, String name) {
        KeyspaceRecord keyspace = cluster.record(name);
        String tenant = tenantOf(keyspace);
        return keyspace.getState() != State.OPEN
                || (cluster.keys(name).stream().allMatch(key -> key.startsWith(tenant + "-"))
                        && cluster.usersOf(name).getUsersList().stream()
                                .map(User::getName)
                                .toList()
                                .equals(List.of(tenant)));
    }

    void write(SimulatedCluster cluster, String name, long millis) {
        if (cluster.takesWrites(name) && !cluster.isFull) {
            String key = tenantOf(cluster.record(name)) + "-" + writes.size();
            KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder();
            write.getTxnBuilder().addThenBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8(key));
            Waits.result(calls.apply(cluster, name).write(write));
            writes.add(new Write(name, key, millis));
        }
    }

    /** Each password is the time at which it was set. */
    void changePassword(SimulatedCluster cluster, String name, long millis) {
        if (cluster.takesWrites(name)) {
            AccessRules.Builder users = cluster.usersOf(name).toBuilder();
            users.getUsersBuilder(0).getPasswordBuilder().setHash(ByteString.copyFromUtf8(Long.toString(millis)));
            cluster.install(name, users.build());
        }
    }

    void compact(SimulatedCluster cluster, String name) {
        KeyspaceRecord keyspace = cluster.record(name);
        if (cluster.takesWrites(name) && keyspace.getCompacted() < keyspace.getRevision()) {
            Waits.result(calls.apply(cluster, name)
                    .write(KeyspaceWriteOp.newBuilder().setCompact(keyspace.getRevision())));
            cluster.pass(61_000);
        }
    }

    void delete(SimulatedCluster cluster, String name) {
        KeyspaceRecord keyspace = cluster.record(name);
        if (keyspace.getState() != State.DELETED) {
            new KeyspaceCopy(calls.apply(cluster, name), Progress.NONE).delete(keyspace.getId());
        }
        cluster.install(name, AccessRules.getDefaultInstance());
    }

    /** Gives the name to a new tenant. */
    void create(SimulatedCluster cluster, String name) {
        delete(cluster, name);
        created++;
        cluster.install(
                name,
                AccessRules.newBuilder()
                        .addUsers(User.newBuilder().setName("t" + created))
                        .build());
        Waits.result(calls.apply(cluster, name)
                .create(
                        KeyspaceAdminOp.Create.newBuilder()
                                .setFormerId(cluster.record(name).getId())
                                .setLimits(KeyspaceLimits.newBuilder().setQuotaBytes(QUOTA + created)),
                        random));
    }

    void backUp(SimulatedCluster cluster, String name) {
        KeyspaceRecord keyspace = cluster.record(name);
        if (keyspace.getState() == State.OPEN) {
            backups.put(
                    name,
                    new Backup(keyspace, SavedKeyspaces.of(keyspace), cluster.entries(name), cluster.usersOf(name)));
        }
    }

    /** Restores the last backup of the name, whichever side that was of. */
    void restore(SimulatedCluster cluster, String name) {
        Backup backup = backups.get(name);
        if (backup == null || cluster.isFull) {
            return;
        }
        delete(cluster, name);
        cluster.install(name, backup.users());
        KeyspaceLimits limits = backup.record().getLimits();
        // As in a real restore, it is above the backup's revision, which a failover may have raised.
        restoreRevision = Math.max(restoreRevision, backup.record().getRevision()) + RESTORE_GAP;
        KeyspaceAdminOp.Create create = SavedKeyspaces.restoring(
                        SavedKeyspaces.returning(backup.saved(), name, cluster.map, name),
                        backup.record().getRevision(),
                        restoreRevision,
                        random.nextInt(1, KeyspaceMirrors.TAG_LIMIT),
                        0)
                .setLimits(limits)
                .build();
        KeyspaceCopy copy = new KeyspaceCopy(calls.apply(cluster, name), Progress.NONE);
        copy.open(copy.fill(backup.entries()::forEach, create, List.of(), () -> {}), limits, 0);
    }
}
