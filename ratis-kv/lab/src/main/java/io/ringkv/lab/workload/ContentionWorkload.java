package io.ringkv.lab.workload;

import io.ringkv.client.Batch;
import io.ringkv.client.Bytes;
import io.ringkv.client.LockOptions;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.workload.call.Access;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A workload whose callers compete for a few keys, each in a fixed role. It records only whether and when each call is
 * served; the other workloads check the values.
 */
final class ContentionWorkload implements Workload {
    /** Covers the wait for a busy machine, and ends within the checker's recovery margin. */
    private static final Duration LEASE_TTL = Duration.ofSeconds(10);

    private static final int CALLERS_PER_TEAM = 16;
    private static final String HOT = "hot";
    private static final String SHARED = "shared";
    private static final String ACCOUNTS = "accounts";
    private static final String LOCK = "lock";

    private final KeySpace space;
    private final List<String> keys;
    private final List<Bytes> accounts;

    /** @param keys names that lie on all shards */
    ContentionWorkload(KeySpace space, List<String> keys) {
        this.space = space;
        this.keys = List.copyOf(keys);
        this.accounts = keys.stream().map(space::key).toList();
    }

    @Override
    public Operator operator(int number, SplittableRandom random) {
        String expiring = SHARED + ".ttl" + number / CALLERS_PER_TEAM;
        String leased = SHARED + ".lease" + number / CALLERS_PER_TEAM;
        List<Bytes> shared = List.of(space.key(SHARED), space.key(expiring), space.key(leased));
        return switch (number % CALLERS_PER_TEAM) {
            case 0, 1, 13 -> () -> ExpiryProbe.call(HOT, "read-modify-write", this::modifyHotKey);
            case 2, 3, 14 ->
                () -> ExpiryProbe.call(
                        SHARED,
                        "read",
                        access -> readUnderLocks(
                                shared, keys.get(random.nextInt(keys.size())) + ".copy" + number, access));
            case 4 ->
                () -> ExpiryProbe.call(
                        SHARED,
                        "put",
                        access -> access.blocking().put(space.key(SHARED), Bytes.empty(), access.write()));
            case 5 -> new ExpiryProbe(space, expiring, false);
            case 6 -> new ExpiryProbe(space, leased, true);
            case 7, 8 -> () -> ExpiryProbe.call(ACCOUNTS, "transfer", access -> transfer(random, access));
            case 9 ->
                () -> ExpiryProbe.call(
                        ACCOUNTS, "multi-get", access -> access.blocking().multiGet(accounts, access.read()));
            case 10, 11, 15 -> () -> ExpiryProbe.call(LOCK, "lock-and-release", this::lockAndRelease);
            default ->
                () -> ExpiryProbe.call(
                        "ttl" + number, "put", access -> putWithTtl(SHARED + ".new" + random.nextLong(), access));
        };
    }

    @Override
    public List<WorkloadCall> lastCalls() {
        return List.of();
    }

    private void modifyHotKey(Access access) {
        access.blocking().transact(transaction -> transaction.increment(space.key(HOT), 1), access.write());
    }

    /** A transaction takes shared locks on its reads if it writes to another shard. */
    private void readUnderLocks(List<Bytes> shared, String copy, Access access) {
        access.blocking()
                .transact(
                        transaction -> {
                            int found = transaction.getAll(shared).size();
                            transaction.put(space.key(copy), Bytes.utf8(Integer.toString(found)));
                            return found;
                        },
                        access.write());
    }

    private void transfer(SplittableRandom random, Access access) {
        int source = random.nextInt(accounts.size());
        int target = (source + random.nextInt(1, accounts.size())) % accounts.size();
        Batch batch = Batch.builder()
                .increment(accounts.get(source), -1)
                .increment(accounts.get(target), 1)
                .build();
        access.blocking().transact(batch, access.write());
    }

    private void lockAndRelease(Access access) {
        LockOptions options = LockOptions.defaults()
                .withTtl(LEASE_TTL)
                .withMaxWait(access.timeout())
                .withTimeout(access.timeout());
        Access.await(access.blocking().lock(space.key(LOCK), options).release());
    }

    private void putWithTtl(String name, Access access) {
        access.blocking().put(space.key(name), Bytes.empty(), access.write().withTtl(ExpiryProbe.KEY_TTL));
    }
}
