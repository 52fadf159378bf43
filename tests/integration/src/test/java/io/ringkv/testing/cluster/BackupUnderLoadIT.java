package io.ringkv.testing.cluster;

import static io.ringkv.rpc.OperationType.OPERATION_TYPE_CUT;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_SCAN_AT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.backup.BackupWriter;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A backup is one state that the cluster had: transfers keep the total of the accounts, and each put of a chain is sent
 * only after the one before was acknowledged, so a backup must hold the total and a chain without gaps.
 */
@Tag("system")
final class BackupUnderLoadIT {
    private static final int ACCOUNTS = 30;
    private static final long BALANCE = 100;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(TIMEOUT);

    private final AtomicInteger chain = new AtomicInteger();
    private final AtomicInteger transfers = new AtomicInteger();
    private final List<Future<?>> load = new ArrayList<>();
    private volatile boolean stopped;
    private volatile int chainAtCut;

    @Test
    void aBackupTakenWhileLeadersAreKilledRestoresFromSixShardsToOneAndToTen(@TempDir Path directory) throws Exception {
        Path backup = directory.resolve("backup");
        BackupWriter.Result result;
        int chainBefore;
        ExecutorService callers = Executors.newFixedThreadPool(3);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options(3, 6))) {
            BlockingRingKvClient client = cluster.client().blocking();
            IntStream.range(0, ACCOUNTS).forEach(i -> client.put(account(i), Long.toString(BALANCE), WRITE));
            client.put(
                    "leased",
                    "",
                    WRITE.withLease(client.openLease(Duration.ofHours(1)).id()));
            load.add(callers.submit(() -> extendChain(client)));
            load.add(callers.submit(() -> transfer(client, new Random(1))));
            load.add(callers.submit(() -> transfer(client, new Random(2))));
            awaitMoreWrites();

            String snapshot = CommandOutput.of(
                            "scan", "account/", "--snapshot", "-o", "raw", "--endpoints", cluster.endpoints())
                    .exitsWith(0)
                    .out();
            assertThat(snapshot.lines().mapToLong(Long::parseLong).sum()).isEqualTo(ACCOUNTS * BALANCE);

            chainBefore = chain.get();
            result = BackupWriter.write(new KillingLeaders(cluster), backup, null, TIMEOUT, Progress.NONE);
            stopped = true;
            for (Future<?> caller : load) {
                caller.get();
            }
        } finally {
            stopped = true;
            callers.shutdownNow();
        }
        assertThat(result.leasedKeys()).isEqualTo(1);

        List<KeyValue> one = restore(backup, result.manifest(), 1, 1, directory);
        List<KeyValue> ten = restore(backup, result.manifest(), 4, 10, directory);

        assertThat(ten).isEqualTo(one);
        assertThat(one.subList(0, ACCOUNTS).stream()
                        .mapToLong(entry -> Long.parseLong(entry.value().toUtf8()))
                        .sum())
                .isEqualTo(ACCOUNTS * BALANCE);
        List<String> links =
                one.stream().skip(ACCOUNTS).map(entry -> entry.key().toUtf8()).toList();
        assertThat(links)
                .hasSizeBetween(chainBefore, chainAtCut + 1)
                .isEqualTo(IntStream.range(0, links.size())
                        .mapToObj(BackupUnderLoadIT::link)
                        .toList());
    }

    private static List<KeyValue> restore(Path backup, Manifest manifest, int servers, int shards, Path directory) {
        try (EmbeddedCluster cluster =
                EmbeddedCluster.startForRestore(options(servers, shards), manifest.id(), manifest.restoreRevision())) {
            String manager = cluster.manager("m1").self().clientAddress();
            CommandOutput.of("cluster", "bootstrap", "--managers", manager, "--servers", servers, "--restore", backup)
                    .exitsWith(0);
            assertThat(CommandOutput.of("backup", "create", directory.resolve("of-" + shards), "--endpoints", manager)
                            .exitsWith(0)
                            .out())
                    .contains("digest " + manifest.digest().hex(), "Writes were paused for at most ");
            assertThat(cluster.client().shardMap().join().cluster()).isNotEqualTo(manifest.cluster());
            return cluster.client().blocking().scan(ScanRequest.all().withTimeout(TIMEOUT)).stream()
                    .toList();
        }
    }

    private static EmbeddedClusterOptions options(int servers, int shards) {
        return EmbeddedClusterOptions.ofServers(servers).withManagers(1).withShards(shards);
    }

    private static String account(int number) {
        return "account/" + number;
    }

    private static String link(int number) {
        return "chain/" + (1_000_000 + number);
    }

    private void extendChain(BlockingRingKvClient client) {
        while (!stopped) {
            client.put(link(chain.get()), "", WRITE);
            chain.incrementAndGet();
        }
    }

    private void transfer(BlockingRingKvClient client, Random random) {
        while (!stopped) {
            int from = random.nextInt(ACCOUNTS);
            int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
            long amount = 1L + random.nextInt(20);
            client.transact(
                    txn -> {
                        for (int number : List.of(from, to)) {
                            long balance = Long.parseLong(
                                    txn.get(account(number)).orElseThrow().toUtf8());
                            txn.put(account(number), Long.toString(balance + (number == to ? amount : -amount)));
                        }
                        return amount;
                    },
                    WRITE);
            transfers.incrementAndGet();
        }
    }

    private void awaitMoreWrites() {
        int links = chain.get() + 3;
        int transferred = transfers.get() + 3;
        EmbeddedCluster.await(
                TIMEOUT,
                () -> (chain.get() >= links && transfers.get() >= transferred)
                        || load.stream().anyMatch(Future::isDone),
                () -> "the load makes no progress");
    }

    /**
     * Kills one leader while some shards are paused, and one during the scan. Lets writes pass between the shards'
     * scans.
     */
    private final class KillingLeaders implements Shards {
        @Override
        public KeyspaceCalls keyspace(String name, Duration timeout) {
            throw new AssertionError("This cluster has no keyspaces.");
        }

        private final EmbeddedCluster cluster;
        private final Shards real;
        private final Set<ShardId> scanned = new HashSet<>();
        private int cuts;

        KillingLeaders(EmbeddedCluster cluster) {
            this.cluster = cluster;
            this.real = Shards.of(cluster.client());
        }

        @Override
        public AccessRules users(Duration timeout) {
            return real.users(timeout);
        }

        @Override
        public void installUsers(AccessRules rules, Duration timeout) {
            real.installUsers(rules, timeout);
        }

        @Override
        public ShardMap map() {
            return real.map();
        }

        @Override
        public CompletableFuture<Reply> call(ShardId shard, OperationType type, MessageLite body, Duration timeout) {
            if (type == OPERATION_TYPE_CUT && ++cuts == 4) {
                killLeaderOf(shard);
            } else if (type == OPERATION_TYPE_SCAN_AT) {
                beforeScan(shard);
            }
            return real.call(shard, type, body, timeout);
        }

        private synchronized void beforeScan(ShardId shard) {
            if (scanned.isEmpty()) {
                chainAtCut = chain.get();
            }
            if (scanned.add(shard)) {
                awaitMoreWrites();
                if (scanned.size() == 4) {
                    cluster.restoreAll();
                    killLeaderOf(shard);
                }
            }
        }

        private void killLeaderOf(ShardId shard) {
            Bytes key = IntStream.iterate(0, i -> i + 1)
                    .mapToObj(i -> Bytes.utf8("key" + i))
                    .filter(candidate -> cluster.client()
                            .blocking()
                            .locate(candidate)
                            .shard()
                            .id()
                            .equals(shard))
                    .findFirst()
                    .orElseThrow();
            cluster.kill(cluster.leaderOf(key));
        }
    }
}
