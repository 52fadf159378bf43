package io.ringkv.bench;

import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.BenchResult;
import io.ringkv.cli.bench.CallerStyle;
import io.ringkv.cli.bench.ClosedLoop;
import io.ringkv.cli.bench.DataLoad;
import io.ringkv.cli.bench.ProcessCpu;
import io.ringkv.cli.bench.Target;
import io.ringkv.cli.bench.Workload;
import io.ringkv.client.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Drives one system for {@code scripts/bench features}, {@code contention} and {@code etcd}, as {@link LoadGenerator}
 * does for the comparison.
 *
 * <p>The process loads the keys and prints {@code done}. Then, for each line {@code ROUND SECONDS COLUMNS PID...} on
 * standard input, it measures the columns, such as {@code put:1,transfer:64}, and prints {@code done} again.
 */
public final class FeatureGenerator {
    private static final List<Bytes> ACCOUNTS =
            IntStream.range(0, 1000).mapToObj(i -> Bytes.utf8("account/" + i)).toList();

    private static final List<Bytes> IDLE_PREFIXES = IntStream.range(0, 10_000)
            .mapToObj(i -> Bytes.utf8("idle/" + i + "/"))
            .toList();

    private final String system;
    private final String endpoints;
    private final BenchData data;
    private final Path csv;
    private final Target target;
    private @Nullable Target tenant;
    private boolean hasAccounts;
    private long seed;

    private FeatureGenerator(String system, String endpoints, int keys, Path csv) throws Exception {
        this.system = system;
        this.data = LoadGenerator.data(keys);
        this.csv = csv;
        this.endpoints = endpoints;
        // The baseline runs on its own client library, which may have neither transactions nor watches.
        target = LoadGenerator.untilStarted(() ->
                system.startsWith("ringkv-") && !system.equals("ringkv-baseline") && !system.equals(EtcdTarget.RINGKV)
                        ? RingKvTarget.connect(endpoints, system.equals("ringkv-history"))
                        : LoadGenerator.connect(system, endpoints, keys, true));
    }

    /** Arguments: system, endpoints, number of keys, CSV file. */
    public static void main(String[] args) throws Exception {
        Requests requests = new Requests();
        FeatureGenerator generator =
                new FeatureGenerator(args[0], args[1], Integer.parseInt(args[2]), Path.of(args[3]));
        var unused = LoadGenerator.untilStarted(() -> {
            DataLoad.run(generator.target, generator.data);
            return true;
        });
        requests.serve(3, (words, others) -> {
            for (String column : words.get(2).split(",", -1)) {
                String[] parts = column.split(":", 2);
                generator.measure(
                        words.get(0),
                        new Column(parts[0], Integer.parseInt(parts[1])),
                        LoadGenerator.seconds(words.get(1)),
                        others);
            }
        });
    }

    private void measure(String round, Column column, Duration window, ProcessCpu others) throws Exception {
        Duration lead = round.equals(Sample.WARM_UP) ? Duration.ZERO : window.dividedBy(8);
        if (column.operation().equals("watch")) {
            measureWatch(round, column.callers(), lead, window, others);
            return;
        }
        if (column.operation().equals(FeatureReport.LIST)) {
            measureList(round, column, window, others);
            return;
        }
        Workload workload = column.operation().equals("get") ? Workload.GET : Workload.PUT;
        Runnable stopOthers = column.operation().equals(FeatureReport.WATCHED_PUT)
                ? ((FeatureTarget) target).watch(IDLE_PREFIXES, true, () -> {})
                : column.operation().endsWith("flood") ? flood() : () -> {};
        ClosedLoop load = new ClosedLoop(
                List.of(target(column.operation())),
                data,
                workload,
                CallerStyle.ASYNC,
                column.callers(),
                ++seed,
                others);
        BenchResult result;
        try (load) {
            result = load.measure(lead, window);
        }
        stopOthers.run();
        Sample.of(system, round, column, result, load.lateFailures()).appendTo(csv);
    }

    private void measureWatch(String round, int watchers, Duration lead, Duration window, ProcessCpu others)
            throws IOException, InterruptedException {
        long startedNanos = System.nanoTime();
        double cpuSeconds = others.seconds().orElse(0);
        Bytes value = Bytes.wrap(new byte[data.valueBytes()]);
        WatchLatency latency = WatchLatency.measure((FeatureTarget) target, watchers, value, lead, window);
        double otherCores = (others.seconds().orElse(0) - cpuSeconds) * 1e9 / (System.nanoTime() - startedNanos);
        for (String operation : List.of(FeatureReport.ACK_TO_EVENT, FeatureReport.PUT_TO_EVENT)) {
            long[] nanos =
                    operation.equals(FeatureReport.ACK_TO_EVENT) ? latency.fromAckNanos() : latency.fromPutNanos();
            Sample.of(system, round, new Column(operation, watchers), latency.seconds(), nanos, otherCores)
                    .appendTo(csv);
        }
    }

    /** Measures whole lists, because one may take longer than the window. */
    private void measureList(String round, Column column, Duration window, ProcessCpu others) throws IOException {
        long startedNanos = System.nanoTime();
        double cpuSeconds = others.seconds().orElse(0);
        LongStream.Builder nanos = LongStream.builder();
        do {
            long sentNanos = System.nanoTime();
            ((EtcdTarget) target).list(data);
            nanos.add(System.nanoTime() - sentNanos);
        } while (System.nanoTime() - startedNanos < window.toNanos());
        double seconds = (System.nanoTime() - startedNanos) / 1e9;
        double otherCores = (others.seconds().orElse(0) - cpuSeconds) / seconds;
        Sample.of(system, round, column, seconds, nanos.build().sorted().toArray(), otherCores)
                .appendTo(csv);
    }

    /** Starts 64 callers that put and one that lists all keys, and returns what stops them. */
    private Runnable flood() {
        ClosedLoop puts =
                new ClosedLoop(List.of(target), data, Workload.PUT, CallerStyle.ASYNC, 64, ++seed, ProcessCpu.none());
        AtomicBoolean stops = new AtomicBoolean();
        CompletableFuture<?> lists = CompletableFuture.runAsync(() -> {
            while (!stops.get()) {
                ((EtcdTarget) target).list(data);
            }
        });
        return () -> {
            stops.set(true);
            puts.close();
            lists.join();
        };
    }

    /** A second client. In RingKV it has its own keyspace, whose port is three higher. */
    private Target tenant() throws Exception {
        if (tenant == null) {
            int offset = system.equals(EtcdTarget.RINGKV) ? 3 : 0;
            String own = Pattern.compile("(?<=:)\\d+")
                    .matcher(endpoints)
                    .replaceAll(port -> Integer.toString(Integer.parseInt(port.group()) + offset));
            tenant = LoadGenerator.untilStarted(() -> LoadGenerator.connect(system, own, data.keys(), true));
        }
        return tenant;
    }

    private Target target(String operation) throws Exception {
        return switch (operation) {
            case FeatureReport.TENANT, FeatureReport.FLOODED_TENANT, FeatureReport.PROTECTED_TENANT -> tenant();
            case "put", "get", FeatureReport.WATCHED_PUT, FeatureReport.UNWATCHED_PUT -> target;
            case "txn-1-shard" -> insteadOfPut(((RingKvTarget) target).twoPuts(data, true));
            case "txn-2-shards" -> insteadOfPut(((RingKvTarget) target).twoPuts(data, false));
            case FeatureReport.COMPARE_AND_PUT ->
                insteadOfPut((key, value) -> ((EtcdTarget) target).compareAndPut(value));
            case "transfer" -> onAccounts(FeatureGenerator::randomTransfer);
            case "update" -> onAccounts(() -> Map.of(ACCOUNTS.get(0), 1));
            case "lock" -> insteadOfPut((key, value) -> ((FeatureTarget) target).lockAndRelease(Bytes.utf8("lock")));
            default -> throw new IllegalArgumentException("unknown operation " + operation);
        };
    }

    private Target onAccounts(Supplier<Map<Bytes, Integer>> amounts) {
        FeatureTarget bank = (FeatureTarget) target;
        if (!hasAccounts) {
            ACCOUNTS.stream()
                    .map(account -> bank.put(account, Bytes.utf8("1000000")))
                    .toList()
                    .forEach(CompletableFuture::join);
            hasAccounts = true;
        }
        return insteadOfPut((key, value) -> bank.add(amounts.get()));
    }

    private static Map<Bytes, Integer> randomTransfer() {
        int from = ThreadLocalRandom.current().nextInt(ACCOUNTS.size());
        int to = (from + ThreadLocalRandom.current().nextInt(1, ACCOUNTS.size())) % ACCOUNTS.size();
        return Map.of(ACCOUNTS.get(from), -1, ACCOUNTS.get(to), 1);
    }

    /** Lets the closed loop, which knows only puts and gets, run another operation. */
    private Target insteadOfPut(BiFunction<Bytes, Bytes, CompletableFuture<?>> operation) {
        return new Target() {
            @Override
            public CompletableFuture<?> put(Bytes key, Bytes value) {
                return operation.apply(key, value);
            }

            @Override
            public CompletableFuture<?> get(Bytes key) {
                return target.get(key);
            }
        };
    }
}
