package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.TxnRequest;
import io.grpc.ManagedChannel;
import io.ringkv.cli.bench.ProcessCpu;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Snapshot;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.coordination.BusyCallers;
import io.ringkv.testing.docs.OrderLoad;
import io.ringkv.testing.docs.OrderStore;
import io.ringkv.testing.process.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures ranges on three node processes. Run one method at a time, as in {@code scripts/test --only
 * RangeMeasurements#taggedScans}. CPU times are those of all three processes.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class RangeMeasurements {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int BASE_PORT = 19_400;
    private static final int BATCH = 100;

    private final Map<String, String> environment = new HashMap<>(
            Map.of("RINGKV_MEMORY", "2g", "RINGKV_ETCD_PORT", "+5", "RINGKV_ENDPOINTS", "127.0.0.1:" + BASE_PORT));
    private final EventLoops loops = EventLoops.start(1, "measurements");
    private final List<AutoCloseable> opened = new ArrayList<>(List.of(loops));

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : Lists.reverse(opened)) {
            each.close();
        }
        cluster("destroy --yes");
    }

    private String script(String words) {

        try (CommandRun run = CommandRun.start(
                directory, environment, List.of((SourceTree.path("scripts") + "/" + words).split(" ", -1)))) {
            assertThat(run.process().onExit().join().exitValue()).as(run.said()).isZero();
            return run.out().strip();
        }
    }

    private String cluster(String words) {
        return script("cluster " + words + " --dir " + directory.resolve("cluster"));
    }

    private ProcessCpu startNodes(int shards) throws IOException {
        cluster("up --nodes 3 --auto-split off --base-port " + BASE_PORT + " --shards " + shards);
        List<Long> pids = new ArrayList<>();
        for (String node : List.of("n1", "n2", "n3")) {
            pids.add(Long.valueOf(Files.readString(directory.resolve("cluster/" + node + "/pid"))
                    .strip()
                    .split(" ", -1)[0]));
        }
        return new ProcessCpu(pids);
    }

    private ProcessCpu startEtcd() {
        IntFunction<String> url = offset -> "http://127.0.0.1:" + (BASE_PORT + offset);
        List<Long> pids = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            String words =
                    "%s --name=e%d --data-dir=%s --listen-client-urls=%4$s --advertise-client-urls=%4$s --listen-peer-urls=%5$s --initial-advertise-peer-urls=%5$s --initial-cluster=e0=%6$s,e1=%7$s,e2=%8$s"
                            .formatted(
                                    Prerequisites.program("etcd"),
                                    i,
                                    directory.resolve("e" + i),
                                    url.apply(50 + i),
                                    url.apply(60 + i),
                                    url.apply(60),
                                    url.apply(61),
                                    url.apply(62));
            CommandRun member = CommandRun.start(directory, Map.of(), List.of(words.split(" ", -1)));
            opened.add(member);
            pids.add(member.process().pid());
        }
        return new ProcessCpu(pids);
    }

    private KVGrpc.KVBlockingStub etcdPort(int offset) {
        ManagedChannel channel =
                Channels.open(HostPort.parse("127.0.0.1:" + (BASE_PORT + offset)), loops, loops.group());
        opened.add(channel::shutdownNow);
        return KVGrpc.newBlockingStub(channel).withWaitForReady();
    }

    private static void measure(String what, ProcessCpu cpu, int calls, Runnable all) {
        double before = cpu.seconds().orElseThrow();
        long began = System.nanoTime();
        all.run();
        System.out.printf(
                Locale.ROOT,
                "| %s | %.3f ms of CPU time | %.3f ms |%n",
                what,
                1e3 * (cpu.seconds().orElseThrow() - before) / calls,
                (System.nanoTime() - began) / 1e6 / calls);
    }

    /** Each round has 200 reads, each after a write that creates a key in the range. The first round warms up. */
    private static void underWrites(String what, ProcessCpu cpu, Consumer<String> put, Runnable read) {
        for (int round = 1; round <= 2; round++) {
            String suffix = what + round;
            measure(
                    what + ", round " + round,
                    cpu,
                    200,
                    () -> IntStream.range(0, 200).forEach(i -> {
                        put.accept("big/" + i * 499 + suffix);
                        read.run();
                    }));
        }
    }

    private static ByteString text(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static byte[] value(int bytes) {
        byte[] value = new byte[bytes];
        new Random(1).nextBytes(value);
        return value;
    }

    private static void fill(KVGrpc.KVBlockingStub port, String prefix, int keys, int bytes) {
        ByteString value = ByteString.copyFrom(value(bytes));
        IntStream.range(0, keys / BATCH).parallel().forEach(batch -> {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            IntStream.range(0, BATCH)
                    .forEach(i -> txn.addSuccessBuilder()
                            .getRequestPutBuilder()
                            .setKey(text(prefix + (batch * BATCH + i)))
                            .setValue(value));
            var unused = port.txn(txn.build());
        });
    }

    private static void fill(RingKvClient client, String prefix, int keys, int bytes) {
        byte[] value = value(bytes);
        for (int first = 0; first < keys; first += 500) {
            IntStream.range(first, Math.min(keys, first + 500))
                    .mapToObj(i -> client.put(
                            prefix + i, value, WriteOptions.defaults().withTimeout(TIMEOUT)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static void repeat(String what, ProcessCpu cpu, Supplier<CompletableFuture<?>> call) {
        for (int round = 1; round <= 3; round++) {
            measure(what + ", round " + round, cpu, 20_000, () -> {
                try (BusyCallers callers = new BusyCallers(32, call)) {
                    callers.awaitCalls(20_000);
                }
            });
        }
    }

    @Test
    void taggedScans() throws IOException {
        for (int shards : List.of(2, 24)) {
            ProcessCpu cpu = startNodes(shards);
            try (RingKvClient client = RingKvClient.connect(cluster("endpoints"))) {
                fill(client, "{tag}/", 10, 100);
                for (boolean reverse : List.of(false, true)) {
                    repeat(
                            shards + " shards, " + (reverse ? "reverse" : "forward"),
                            cpu,
                            () -> client.scan(ScanRequest.prefix("{tag}/").withReverse(reverse))
                                    .nextPage());
                }
            }
            cluster("destroy --yes");
        }
    }

    /** To compare two builds, name each in turn in RINGKV_HOME. */
    @Test
    void putsAndGets() throws IOException {
        ProcessCpu cpu = startNodes(2);
        Random random = new Random(1);
        try (RingKvClient client = RingKvClient.connect(cluster("endpoints"))) {
            repeat(
                    "put",
                    cpu,
                    () -> client.put(
                            "k" + random.nextInt(50_000),
                            new byte[100],
                            WriteOptions.defaults().withTimeout(TIMEOUT)));
            repeat("get", cpu, () -> client.get("k" + random.nextInt(50_000)));
        }
    }

    @Test
    void countsAndDeletionsBesideEtcd() throws IOException {
        ProcessCpu etcd = startEtcd();
        ProcessCpu nodes = startNodes(2);
        KVGrpc.KVBlockingStub real = etcdPort(50);
        fill(real, "del/", 200_000, 100);
        measure(
                "etcd, delete",
                etcd,
                1,
                () -> assertThat(real.deleteRange(DeleteRangeRequest.newBuilder()
                                        .setKey(text("del/"))
                                        .setRangeEnd(text("del0"))
                                        .build())
                                .getDeleted())
                        .isEqualTo(200_000));
        try (BlockingRingKvClient client = BlockingRingKvClient.connect(cluster("endpoints"))) {
            fill(client.async(), "del/", 200_000, 100);
            measure(
                    "native, delete",
                    nodes,
                    1,
                    () -> assertThat(client.deletePrefix(Bytes.utf8("del/"))).isEqualTo(200_000));
            KVGrpc.KVBlockingStub port = etcdPort(5);
            fill(port, "big/", 100_000, 3_000);
            fill(client.async(), "big/", 100_000, 3_000);
            // The nodes finish their merges meanwhile.
            fill(real, "big/", 100_000, 3_000);
            lists("etcd", etcd, real);
            lists("etcd port", nodes, port);
            underWrites(
                    "native, count",
                    nodes,
                    key -> client.put(key, value(3_000)),
                    () -> client.count(ScanRequest.prefix("big/")));
        }
    }

    private static void lists(String system, ProcessCpu cpu, KVGrpc.KVBlockingStub port) {
        long[] keys = {100_000};
        Consumer<String> put = key -> {
            var unused = port.put(PutRequest.newBuilder()
                    .setKey(text(key))
                    .setValue(ByteString.copyFrom(value(3_000)))
                    .build());
            keys[0]++;
        };
        for (boolean counts : List.of(true, false)) {
            RangeRequest range = RangeRequest.newBuilder()
                    .setKey(text("big/"))
                    .setRangeEnd(text("big0"))
                    .setLimit(500)
                    .setCountOnly(counts)
                    .build();
            underWrites(
                    system + (counts ? ", count" : ", first page of 500"),
                    cpu,
                    put,
                    () -> assertThat(port.range(range).getCount()).isEqualTo(keys[0]));
        }
    }

    /**
     * The example application as a user without the role admin, on nodes with 2 GiB of memory, 24 shards and a
     * keyspace, across a restart.
     */
    @Test
    void largeCluster() throws IOException {
        ProcessCpu cpu = startNodes(24);
        fill(etcdPort(5), "etcd/", 1_000, 100);
        Stream.of(
                        "role add shop",
                        "role grant shop readwrite shop",
                        "user add shop --role shop --no-password",
                        "user add root --role admin --no-password")
                .forEach(words -> script("ringkv " + words));
        Credentials user = Credentials.token(script("ringkv user token shop t"));
        Path root = Files.writeString(directory.resolve("root.token"), script("ringkv user token root t"));
        environment.put("RINGKV_TOKEN_FILE", root.toString());
        script("ringkv auth enable");
        int keys = 1 << 16;
        ScanRequest bulk = ScanRequest.prefix("shop-images/").withTimeout(TIMEOUT);
        try (BlockingRingKvClient client = BlockingRingKvClient.connect(ClientOptions.builder()
                .endpoints(cluster("endpoints"))
                .credentials(user)
                .build())) {
            measure("load", cpu, 1, () -> fill(client.async(), "shop-images/", keys, 256));
            try (OrderLoad load = new OrderLoad(new OrderStore(client, TIMEOUT), 64);
                    Snapshot before = client.snapshot(List.of(bulk.prefix()), TIMEOUT)) {
                for (String count : List.of("first count", "second count")) {
                    measure(count, cpu, 1, () -> assertThat(client.count(bulk)).isEqualTo(keys));
                }
                load.awaitCalls(1_000);
                cluster("kill n2");
                long deleted = client.deleteAll(bulk.withStart(Bytes.utf8("shop-images/6")));
                cluster("start n2");
                load.awaitCalls(2_000);
                assertThat(client.count(bulk)).isEqualTo(keys - deleted);
                assertThat(before.count(bulk)).isEqualTo(keys);
                assertThat(before.scan(bulk.withReverse(true).withLimit(1))
                                .next()
                                .key()
                                .toUtf8())
                        .endsWith("/9999");
                assertThat(load.finish()).isEmpty();
            }
        }
    }
}
