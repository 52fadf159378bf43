package io.ringkv.bench;

import io.ringkv.bench.Step.Operation;
import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.BenchResult;
import io.ringkv.cli.bench.CallerStyle;
import io.ringkv.cli.bench.ClosedLoop;
import io.ringkv.cli.bench.ProcessCpu;
import io.ringkv.cli.bench.Target;
import io.ringkv.cli.bench.Workload;
import io.ringkv.client.Bytes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the steps that need nothing but a client, most of them with the closed loop of {@code ringkv bench}. Used by
 * one thread.
 */
final class Loads {
    private static final int ACCOUNTS = 1_000;
    private static final int IDLE_WATCHES = 10_000;
    private static final int FLOOD_CALLERS = 64;
    private static final int FLOOD_WATCHERS = 1_000;
    private static final int WATCHED_CALLERS = 4;
    private static final int QUEUE_ITEMS = 40_000;

    private final Clients clients;
    private final BenchData data;
    private final Path directory;
    private final int tenantOffset;
    private List<Bytes> accounts = List.of();
    private @Nullable Ycsb ycsb;
    private long seed;

    Loads(Clients clients, BenchData data, Path directory, int tenantOffset) {
        this.clients = clients;
        this.data = data;
        this.directory = directory;
        this.tenantOffset = tenantOffset;
    }

    Figures measure(Step step, Duration window, ProcessCpu servers) throws Exception {
        Target first = clients.first();
        Duration lead = window.dividedBy(Step.LEAD_IN_DIVISOR);
        if (step.operation() == Operation.WATCH) {
            return Figures.ofLatencies(
                    WatchLatency.measure((FeatureTarget) first, step.callers(), data.value(0), lead, window));
        }
        if (step.operation() == Operation.LIST) {
            return list((EtcdTarget) first, window);
        }
        if (step.operation() == Operation.QUEUE) {
            DeviceBytes before = DeviceBytes.under(directory);
            int taken = ((RingKvTarget) first).runQueue("queue/" + ++seed + "/", Math.min(QUEUE_ITEMS, data.keys()));
            return DeviceBytes.under(directory).since(before, taken);
        }
        List<Target> targets = targets(step, first);
        Runnable stopBackground = background(step.operation(), first);
        Workload workload = step.operation() == Operation.GET ? Workload.GET : Workload.PUT;
        CallerStyle style = EnumSet.range(Operation.YCSB_A, Operation.YCSB_C).contains(step.operation())
                ? CallerStyle.BLOCKING
                : CallerStyle.ASYNC;
        ClosedLoop load = new ClosedLoop(targets, data, workload, style, step.callers(), ++seed, servers);
        BenchResult result;
        Figures bytes;
        try (load) {
            TimeUnit.NANOSECONDS.sleep(lead.toNanos());
            DeviceBytes before = DeviceBytes.under(directory);
            result = load.measure(Duration.ZERO, window);
            bytes = DeviceBytes.under(directory).since(before, (double) result.operations());
        }
        stopBackground.run();
        return Figures.of(result, load.lateFailures()).with("", bytes);
    }

    private List<Target> targets(Step step, Target first) throws Exception {
        return switch (step.operation()) {
            case PUT, GET, PUT_BESIDE_WATCH, PUT_BESIDE_WATCHES -> clients.of(step);
            case TENANT, TENANT_BESIDE_PUTS, TENANT_BESIDE_LISTS, TENANT_BESIDE_WATCHES ->
                List.of(clients.tenant(tenantOffset));
            case TXN_ONE_SHARD -> only(((RingKvTarget) first).twoPuts(data, true));
            case TXN_TWO_SHARDS -> only(((RingKvTarget) first).twoPuts(data, false));
            case COMPARE_AND_PUT -> only((key, value) -> ((EtcdTarget) first).compareAndPut(value));
            case TRANSFER -> onAccounts((FeatureTarget) first, this::randomTransfer);
            case UPDATE -> onAccounts((FeatureTarget) first, () -> Map.of(accounts.get(0), 1));
            case LOCK -> only((key, value) -> ((FeatureTarget) first).lockAndRelease(Bytes.utf8("lock")));
            case YCSB_A -> ycsb(first, 0.5);
            case YCSB_B -> ycsb(first, 0.95);
            case YCSB_C -> ycsb(first, 1);
            case WATCH,
                    LIST,
                    QUEUE,
                    TENANTS_PACED,
                    TENANTS_IDLE,
                    FOLLOW,
                    RESTART,
                    WIPE,
                    BACKUP,
                    DISK,
                    FAILOVER,
                    DAY,
                    START -> throw new IllegalArgumentException(step + " is not a closed loop");
        };
    }

    /** Starts what runs beside a step, and returns what stops it. */
    private Runnable background(Operation operation, Target first) throws InterruptedException {
        List<Runnable> stops = new ArrayList<>();
        if (operation == Operation.PUT_BESIDE_WATCH || operation == Operation.PUT_BESIDE_WATCHES) {
            int count = operation == Operation.PUT_BESIDE_WATCH ? 1 : IDLE_WATCHES;
            stops.add(((FeatureTarget) first).watch(keys("idle/", count), true, () -> {}));
        }
        if (operation == Operation.TENANT_BESIDE_PUTS) {
            stops.add(floodPuts(first, FLOOD_CALLERS));
        }
        if (operation == Operation.TENANT_BESIDE_LISTS) {
            stops.add(floodLists((EtcdTarget) first));
        }
        if (operation == Operation.TENANT_BESIDE_WATCHES) {
            Bytes watched = Bytes.utf8("flooded");
            stops.add(((FeatureTarget) first).watch(Collections.nCopies(FLOOD_WATCHERS, watched), false, () -> {}));
            stops.add(floodPuts(insteadOfPut((key, value) -> first.put(watched, value)), WATCHED_CALLERS));
        }
        return () -> stops.forEach(Runnable::run);
    }

    private Runnable floodPuts(Target target, int callers) {
        return new ClosedLoop(
                List.of(target), data, Workload.PUT, CallerStyle.ASYNC, callers, ++seed, ProcessCpu.none())::close;
    }

    private Runnable floodLists(EtcdTarget target) {
        AtomicBoolean stops = new AtomicBoolean();
        CompletableFuture<?> lists = CompletableFuture.runAsync(
                () -> {
                    while (!stops.get()) {
                        target.list(data);
                    }
                },
                task -> new Thread(task).start());
        return () -> {
            stops.set(true);
            lists.join();
        };
    }

    /** Measures whole lists, because one may take longer than the window. */
    private Figures list(EtcdTarget target, Duration window) {
        long startedNanos = System.nanoTime();
        LongStream.Builder nanos = LongStream.builder();
        do {
            long sentNanos = System.nanoTime();
            target.list(data);
            nanos.add(System.nanoTime() - sentNanos);
        } while (System.nanoTime() - startedNanos < window.toNanos());
        return Figures.ofLatencies(nanos.build().sorted().toArray());
    }

    private List<Target> ycsb(Target first, double readShare) throws Exception {
        if (ycsb == null) {
            ycsb = new Ycsb(((RingKvTarget) first).client(), data.keys());
        }
        return only(ycsb.workload(readShare));
    }

    private List<Target> onAccounts(FeatureTarget bank, Supplier<Map<Bytes, Integer>> amounts) {
        if (accounts.isEmpty()) {
            accounts = keys("account/", ACCOUNTS);
            accounts.stream()
                    .map(account -> bank.put(account, Bytes.utf8("1000000")))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        return only((key, value) -> bank.add(amounts.get()));
    }

    private Map<Bytes, Integer> randomTransfer() {
        int from = ThreadLocalRandom.current().nextInt(ACCOUNTS);
        int to = (from + ThreadLocalRandom.current().nextInt(1, ACCOUNTS)) % ACCOUNTS;
        return Map.of(accounts.get(from), -1, accounts.get(to), 1);
    }

    private static List<Bytes> keys(String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> Bytes.utf8(prefix + i + "/"))
                .toList();
    }

    private static List<Target> only(BiFunction<Bytes, Bytes, CompletableFuture<?>> operation) {
        return List.of(insteadOfPut(operation));
    }

    /** Lets the closed loop, which knows only puts and gets, run another operation. */
    static Target insteadOfPut(BiFunction<Bytes, Bytes, CompletableFuture<?>> operation) {
        return new Target() {
            @Override
            public CompletableFuture<?> put(Bytes key, Bytes value) {
                return operation.apply(key, value);
            }

            @Override
            public CompletableFuture<?> get(Bytes key) {
                throw new UnsupportedOperationException("this load has no gets");
            }
        };
    }
}
