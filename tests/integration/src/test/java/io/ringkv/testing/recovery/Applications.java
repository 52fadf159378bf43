package io.ringkv.testing.recovery;

import com.google.common.base.Strings;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Lease;
import io.ringkv.client.LeaseId;
import io.ringkv.client.LockOptions;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Snapshot;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.testing.cluster.LongTimeouts;
import io.ringkv.testing.recovery.Contents.Value;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The ordinary requests of applications. Each is sent to the cluster, and applied to the model. */
final class Applications {
    static final List<String> KEYSPACES = List.of("pods", "routes");

    private static final List<Integer> TTL_MINUTES = List.of(5, 11, 17, 35, 6_005);
    private static final int KEYS_PER_PREFIX = 6;
    private static final int LARGE_VALUE_BYTES = 256 << 10;
    private static final String JOBS = "app/{jobs}/";

    private record OpenSnapshot(Snapshot snapshot, Map<String, String> values, int minute) {}

    private final Run run;
    private final Tenants tenants;
    private final Map<LeaseId, Lease> leases = new HashMap<>();
    private final Map<String, DistributedLock> locks = new TreeMap<>();
    private @Nullable OpenSnapshot open;
    private int counter;

    Applications(Run run, Tenants tenants) {
        this.run = run;
        this.tenants = tenants;
    }

    private BlockingRingKvClient client() {
        return run.site.client().blocking();
    }

    /** Makes some requests. On a full disk they only delete and read. */
    void work(int requests) {
        List<Runnable> deleting = List.of(this::delete, this::finishJob, this::takeJobs, this::release, this::snapshot);
        List<Runnable> adding = List.of(
                this::put,
                this::put,
                this::put,
                this::putWithTtl,
                this::putWithTtl,
                this::changeTtl,
                this::putWithLease,
                this::lock,
                this::addJob,
                this::addJob,
                this::writeKeyspace,
                this::writeKeyspace,
                tenants::changeAccess,
                this::rare);
        for (int i = 0; i < requests; i++) {
            run.any(run.site.disk() == Site.Disk.FULL || run.chance(30) ? deleting : adding)
                    .run();
        }
    }

    private void rare() {
        run.any(List.<Runnable>of(
                        this::revoke,
                        tenants::changeAlarm,
                        tenants::changeAlarm,
                        () -> deleteKeyspace(run.any(KEYSPACES), false)))
                .run();
    }

    /** Drops what belongs to a client that was replaced. */
    void restart() {
        leases.clear();
        locks.clear();
        open = null;
    }

    private String anyKey() {
        return run.any(Run.PREFIXES.subList(0, 2)) + run.random.nextInt(KEYS_PER_PREFIX);
    }

    private void put() {
        put(anyKey(), 0, null);
    }

    private void putWithTtl() {
        put(anyKey(), run.any(TTL_MINUTES), null);
    }

    private void putWithLease() {
        put(anyKey(), 0, anyLease().id());
    }

    void put(String key, int ttlMinutes, @Nullable LeaseId lease) {
        put(key, new Value("v" + ++counter, ttlMinutes, lease));
    }

    /** Writes this many bytes in a few values, under a prefix. */
    void putLarge(String prefix, int bytes) {
        for (int i = 0; i < bytes / LARGE_VALUE_BYTES; i++) {
            put(prefix + "large-" + i, new Value(Strings.padEnd("v" + ++counter, LARGE_VALUE_BYTES, ' '), 0, null));
        }
    }

    private void put(String key, Value value) {
        run.step("put " + key + " " + value);
        client().put(key, value.text(), optionsOf(value));
        run.model.put(key, value);
    }

    private static WriteOptions optionsOf(Value value) {
        LeaseId lease = value.lease();
        if (lease != null) {
            return LongTimeouts.WRITE.withLease(lease);
        }
        return value.ttlMinutes() == 0
                ? LongTimeouts.WRITE
                : LongTimeouts.WRITE.withTtl(Duration.ofMinutes(value.ttlMinutes()));
    }

    private void changeTtl() {
        Map<String, Value> keys = Maps.filterValues(run.model.contents.keys(), value -> value.ttlMinutes() != 0);
        if (!keys.isEmpty()) {
            String key = run.any(keys.keySet());
            Value value = Objects.requireNonNull(keys.get(key)).withTtl(run.any(TTL_MINUTES));
            run.step("set the TTL of " + key + " to " + value.ttlMinutes() + "m");
            client().setExpiry(Bytes.utf8(key), optionsOf(value));
            run.model.put(key, value);
        }
    }

    private void delete() {
        delete(anyKey());
    }

    void delete(String key) {
        run.step("delete " + key);
        client().delete(key, LongTimeouts.WRITE);
        run.model.delete(key, run.minute);
    }

    private void addJob() {
        put(JOBS + (1_000 + counter), 0, null);
    }

    /** The worker may have read its job before a bulk deletion, so that its own delete finds nothing. */
    void finishJob() {
        List<String> jobs = Stream.concat(
                        run.model.contents.keys().keySet().stream(), run.model.tombstones.keySet().stream())
                .filter(key -> key.startsWith(JOBS))
                .toList();
        if (!jobs.isEmpty()) {
            delete(run.any(jobs));
        }
    }

    private void takeJobs() {
        run.step("take two jobs in a transaction");
        client().transact(
                        transaction -> {
                            List<KeyValue> jobs =
                                    transaction.scan(ScanRequest.prefix(JOBS).withLimit(2));
                            jobs.forEach(job -> transaction.delete(job.key()));
                            return jobs;
                        },
                        LongTimeouts.WRITE);
        run.model.contents.keysUnder(JOBS).stream().limit(2).forEach(job -> run.model.delete(job, run.minute));
    }

    /** The client's own renewals are due after real minutes, so they never happen. */
    private Lease anyLease() {
        List<LeaseId> held =
                run.model.leases.keySet().stream().filter(leases::containsKey).toList();
        if (!held.isEmpty() && run.chance(70)) {
            return Objects.requireNonNull(leases.get(run.any(held)));
        }
        int minutes = run.any(List.of(17, 59));
        Lease lease = run.site
                .client()
                .leases()
                .withTimeout(Site.PATIENCE)
                .open(Duration.ofMinutes(minutes))
                .join();
        run.step("grant lease " + lease.id() + " for " + minutes + "m");
        leases.put(lease.id(), lease);
        run.model.leases.put(lease.id(), minutes);
        return lease;
    }

    private void revoke() {
        if (!run.model.leases.isEmpty()) {
            LeaseId lease = run.any(run.model.leases.keySet());
            run.step("revoke lease " + lease);
            run.site.client().leases().withTimeout(Site.PATIENCE).revoke(lease).join();
            run.model.endLease(lease);
            run.awaitModel();
        }
    }

    private void lock() {
        String key = run.any(Run.PREFIXES.subList(0, 2)) + "lock";
        if (!run.model.contents.keys().containsKey(key)) {
            Lease lease = anyLease();
            Value value = new Value("v" + ++counter, 0, lease.id());
            run.step("lock " + key + " " + value);
            LockOptions options = LockOptions.defaults()
                    .withLease(lease)
                    .withValue(Bytes.utf8(value.text()))
                    .withTimeout(Site.PATIENCE);
            locks.put(key, client().lock(Bytes.utf8(key), options));
            run.model.put(key, value);
        }
    }

    private void release() {
        if (!locks.isEmpty()) {
            String key = run.any(locks.keySet());
            run.step("release " + key);
            try {
                Objects.requireNonNull(locks.remove(key)).release().join();
            } catch (CompletionException e) {
                boolean isLost = e.getCause() instanceof RingKvException cause && cause.code() == ErrorCode.LOCK_LOST;
                run.require(
                        isLost && !run.model.contents.keys().containsKey(key),
                        Guarantee.NO_FAILURE_WITHOUT_CAUSE,
                        e.toString());
            }
            run.model.delete(key, run.minute);
        }
    }

    /**
     * A client pins its snapshot after half a second of real time, which a jump of the shards' time must not overtake.
     */
    void awaitPinOfSnapshot() {
        OpenSnapshot reading = open;
        if (reading != null && run.minute - reading.minute <= 10 && run.historyRiskMinute < reading.minute) {
            run.site.awaitSnapshotPins();
        }
    }

    /** Opens a snapshot, or reads and closes the one that is open. */
    private void snapshot() {
        OpenSnapshot reading = open;
        open = null;
        if (reading == null) {
            run.step("open a snapshot");
            Map<String, String> values = new TreeMap<>(Maps.transformValues(run.model.contents.keys(), Value::text));
            open = new OpenSnapshot(client().snapshot(List.of(Bytes.utf8("app/")), Site.PATIENCE), values, run.minute);
            return;
        }
        run.step("read and close the snapshot");
        try (Snapshot snapshot = reading.snapshot;
                Scan scan = snapshot.scan(ScanRequest.prefix("app/").withTimeout(Site.PATIENCE))) {
            Map<String, String> found = new TreeMap<>();
            scan.forEach(entry -> found.put(entry.key().toUtf8(), entry.value().toUtf8()));
            run.check(
                    found.equals(reading.values),
                    Guarantee.SNAPSHOT_IS_ONE_STATE,
                    found + ", expected " + reading.values);
        } catch (RingKvException e) {
            boolean hasCause = run.minute - reading.minute > 10
                    || run.site.disk() != Site.Disk.ROOMY
                    || run.historyRiskMinute >= reading.minute;
            run.check(e.code() == ErrorCode.HISTORY_GONE && hasCause, Guarantee.SNAPSHOT_IS_ONE_STATE, e.toString());
        }
    }

    private void writeKeyspace() {
        String name = run.any(KEYSPACES);
        KeyspaceCalls calls = Shards.of(run.site.client()).keyspace(name, Site.PATIENCE);
        SortedMap<String, String> entries = run.model.contents.keyspaces().computeIfAbsent(name, absent -> {
            run.step("create keyspace " + name);
            long formerId = calls.describe().join().getId();
            calls.create(KeyspaceAdminOp.Create.newBuilder().setFormerId(formerId), run.random)
                    .join();
            return new TreeMap<>();
        });
        if (!Contents.takesWrites(entries)) {
            requireRefusal(calls);
            return;
        }
        String key = "k" + run.random.nextInt(KEYS_PER_PREFIX);
        KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder();
        if (run.chance(25)) {
            run.step("delete " + key + " in " + name);
            write.getTxnBuilder().addThenBuilder().getDeleteBuilder().setStart(ByteString.copyFromUtf8(key));
            entries.remove("key " + key);
        } else {
            String value = "v" + ++counter;
            long lease = run.chance(30) ? counter : 0;
            run.step("put " + key + " " + value + "@" + lease + " in " + name);
            if (lease != 0) {
                calls.write(KeyspaceWriteOp.newBuilder()
                                .setGrant(KeyspaceWriteOp.Grant.newBuilder()
                                        .setLease(lease)
                                        .setTtlSeconds(Duration.ofDays(365).toSeconds())))
                        .join();
                entries.put("lease " + lease, "");
            }
            write.getTxnBuilder()
                    .addThenBuilder()
                    .getPutBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8(value))
                    .setLease(lease);
            entries.put("key " + key, value + "@" + lease);
        }
        calls.write(write).join();
    }

    private void requireRefusal(KeyspaceCalls keyspace) {
        run.step("try a put in " + keyspace.name());
        KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder();
        write.getTxnBuilder().addThenBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8("refused"));
        run.require(
                keyspace.write(write)
                        .handle((reply, refusal) -> refusal != null)
                        .join(),
                Guarantee.CLOSED_KEYSPACE_TAKES_NO_WRITES,
                keyspace.name() + " has taken a put");
    }

    /**
     * Returns the users, roles and grants that stay. The model has them again when a keyspace of the name is restored.
     */
    Map<String, String> deleteKeyspace(String name, boolean keepsUsers) {
        SortedMap<String, String> entries = run.model.contents.keyspaces().remove(name);
        if (entries == null) {
            return Map.of();
        }
        run.requireSuccess(
                keepsUsers
                        ? run.command("keyspace", "delete", name, "--yes", "--keep-users")
                        : run.command("keyspace", "delete", name, "--yes"));
        return keepsUsers ? Maps.filterKeys(entries, Contents::isAccess) : Map.of();
    }
}
