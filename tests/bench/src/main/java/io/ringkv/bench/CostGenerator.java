package io.ringkv.bench;

import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.RateLimiter;
import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.BenchResult;
import io.ringkv.cli.bench.CallerStyle;
import io.ringkv.cli.bench.ClosedLoop;
import io.ringkv.cli.bench.ProcessCpu;
import io.ringkv.cli.bench.Target;
import io.ringkv.cli.bench.Workload;
import io.ringkv.client.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Drives one system for {@code scripts/bench costs}, and appends a row to the report for each step. A line on standard input is a step
 * and the pids of the servers. Steps are {@code load}, {@code fill}, {@code restart}, {@code queue}, {@code change}, {@code paced}, and {@code WORKLOAD:CALLERS:CLIENTS}.
 */
public final class CostGenerator {
    private static final String ROW = "%-16s %-12s %8s %8s %9s %11s %10s %7s %9s %8s%n";
    private static final int LOAD_CALLERS = 512;

    /** Enough to reach every shard. */
    private static final int PROBED_KEYS = 200;

    private final String system;
    private final String endpoints;
    private final BenchData data;
    private final Path report;
    private final Path device;
    private final Duration warmUp;
    private final Duration window;
    private final List<Target> clients = new ArrayList<>();
    private long seed;
    private double lastPutsPerSecond;

    private CostGenerator(String[] args) {
        system = args[0];
        endpoints = args[1];
        BenchData usual = LoadGenerator.data(Integer.parseInt(args[2]));
        data = new BenchData(usual.keys(), usual.keyBytes(), Integer.parseInt(args[6]), args[8].equals("random"));
        device = Path.of(args[7]);
        report = Path.of(args[3]);
        warmUp = LoadGenerator.seconds(args[4]);
        window = LoadGenerator.seconds(args[5]);
    }

    /**
     * Arguments: system, endpoints, number of keys, report file, the seconds of each warm-up and of each window, the size of a value,
     * the file with the statistics of the servers' block device, and {@code random} for values that cannot be compressed.
     */
    public static void main(String[] args) throws Exception {
        Requests requests = new Requests();
        CostGenerator generator = new CostGenerator(args);
        generator.probe(key -> generator.clients.get(0).put(key, key));
        requests.serve(1, (words, servers) -> {
            switch (words.get(0)) {
                case "load", "fill" -> generator.load(words.get(0), generator.data.keys(), servers);
                case "change" -> generator.load("change", generator.data.keys() / 100, servers);
                case "paced" -> generator.pace(servers);
                case "queue" -> generator.takeFromQueue(servers);
                case "restart" -> generator.restart();
                default -> generator.measure(words.get(0), servers);
            }
        });
    }

    private List<Target> clients(int count) throws Exception {
        while (clients.size() < count) {
            clients.add(connect(true));
        }
        return clients.subList(0, count);
    }

    private Target connect(boolean concurrent) throws Exception {
        return LoadGenerator.untilStarted(() -> LoadGenerator.connect(system, endpoints, data.keys(), concurrent));
    }

    /** Returns when an operation has succeeded on keys from the whole range. */
    private void probe(Function<Bytes, CompletableFuture<?>> operation) throws Exception {
        clients(1);
        LoadGenerator.untilStarted(() -> CompletableFuture.allOf(LongStream.range(0, PROBED_KEYS)
                        .mapToObj(i -> operation.apply(data.keyNumber(i * data.keys() / PROBED_KEYS)))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> true)
                .get(1, TimeUnit.MINUTES));
    }

    /** Writes so many keys, in random order unless the step is {@code fill}. A put that fails is counted and repeated, because later steps read every key. */
    private void load(String step, int count, ProcessCpu servers) throws Exception {
        List<Integer> numbers = Ints.asList(IntStream.range(0, data.keys()).toArray());
        if (!step.equals("fill")) {
            Collections.shuffle(numbers, new Random(1));
        }
        Semaphore permits = new Semaphore(LOAD_CALLERS);
        long failures = 0;
        ProcessCosts before = ProcessCosts.of(servers, device);
        long startedNanos = System.nanoTime();
        for (List<Integer> missing = numbers.subList(0, count); !missing.isEmpty(); ) {
            List<Integer> failed = Collections.synchronizedList(new ArrayList<>());
            for (int number : missing) {
                permits.acquire();
                var unused = clients.get(0)
                        .put(data.keyNumber(number), data.value(number))
                        .whenComplete((result, failure) -> {
                            if (failure != null) {
                                failed.add(number);
                                System.err.println(Instant.now() + " " + failure);
                            }
                            permits.release();
                        });
            }
            permits.acquire(LOAD_CALLERS);
            permits.release(LOAD_CALLERS);
            failures += failed.size();
            if (failures > count) {
                throw new IOException("more puts failed than there are keys");
            }
            missing = failed;
        }
        row(step, count, (System.nanoTime() - startedNanos) / 1e9, failures, before, servers, "");
    }

    /** Overwrites random keys at half the rate of the last put step, until the script creates the stop file. */
    private void pace(ProcessCpu servers) throws Exception {
        Path stop = Path.of(report + ".stop");
        RateLimiter limiter = RateLimiter.create(Math.max(1, lastPutsPerSecond / 2));
        Semaphore permits = new Semaphore(LOAD_CALLERS);
        LongAdder failures = new LongAdder();
        Random random = new Random(++seed);
        ProcessCosts before = ProcessCosts.of(servers, device);
        long startedNanos = System.nanoTime();
        long puts = 0;
        for (; puts % 100 != 0 || !Files.deleteIfExists(stop); puts++) {
            limiter.acquire();
            permits.acquire();
            var unused = clients.get(0)
                    .put(data.keyNumber(random.nextInt(data.keys())), data.value(random.nextLong()))
                    .whenComplete((result, failure) -> {
                        if (failure != null) {
                            failures.increment();
                            System.err.println(Instant.now() + " " + failure);
                        }
                        permits.release();
                    });
        }
        permits.acquire(LOAD_CALLERS);
        row("wipe", (double) puts, (System.nanoTime() - startedNanos) / 1e9, failures.sum(), before, servers, "");
    }

    private void takeFromQueue(ProcessCpu servers) throws IOException {
        try (JobQueue queue = new JobQueue(endpoints, "queue/" + ++seed + "/")) {
            ProcessCosts before = ProcessCosts.of(servers, device);
            long startedNanos = System.nanoTime();
            int taken = queue.run();
            row("queue", taken, (System.nanoTime() - startedNanos) / 1e9, 0, before, servers, "");
        }
    }

    private void measure(String step, ProcessCpu servers) throws Exception {
        String[] parts = step.split(":", -1);
        int callers = Integer.parseInt(parts[1]);
        List<Target> targets = callers == 1 && system.startsWith("rheakv")
                ? List.of(connect(false))
                : clients(Integer.parseInt(parts[2]));
        Workload workload = new Column(parts[0], callers).workload();
        long failures = run(targets, workload, callers, warmUp).failures();
        ProcessCosts before = ProcessCosts.of(servers, device);
        BenchResult result = run(targets, workload, callers, window);
        if (parts[0].equals("put")) {
            lastPutsPerSecond = result.operationsPerSecond();
        }
        row(
                step,
                result.operationsPerSecond() * result.seconds(),
                result.seconds(),
                failures + result.failures(),
                before,
                servers,
                rounded(result.latencyNanos().getValueAtPercentile(99) / 1e6, 1));
    }

    private BenchResult run(List<Target> targets, Workload workload, int callers, Duration length)
            throws InterruptedException {
        try (ClosedLoop load =
                new ClosedLoop(targets, data, workload, CallerStyle.ASYNC, callers, ++seed, ProcessCpu.none())) {
            return load.measure(Duration.ZERO, length);
        }
    }

    /** The servers have been killed, and are being started. */
    private void restart() throws Exception {
        long startedNanos = System.nanoTime();
        probe(clients.get(0)::get);
        append("restart", rounded((System.nanoTime() - startedNanos) / 1e9, 1), "", "", "", "", "", "", "");
    }

    private void row(
            String step,
            double operations,
            double seconds,
            long failures,
            ProcessCosts before,
            ProcessCpu servers,
            String p99Millis)
            throws IOException {
        ProcessCosts after = ProcessCosts.of(servers, device);
        append(
                step,
                rounded(seconds, 1),
                rounded(operations / seconds, 0),
                rounded((after.cpuSeconds() - before.cpuSeconds()) * 1e6 / operations, 1),
                rounded((after.contextSwitches() - before.contextSwitches()) / operations, 2),
                rounded((after.writtenBytes() - before.writtenBytes()) / operations, 0),
                failures,
                rounded((after.readBytes() - before.readBytes()) / operations, 0),
                p99Millis);
    }

    private static String rounded(double number, int places) {
        return String.format(Locale.ROOT, "%." + places + "f", number);
    }

    private void append(Object... cells) throws IOException {
        String header = Files.exists(report)
                ? ""
                : ROW.formatted(
                        "SYSTEM",
                        "STEP",
                        "SECONDS",
                        "OPS/S",
                        "CPU US/OP",
                        "SWITCHES/OP",
                        "BYTES/OP",
                        "FAILED",
                        "READ/OP",
                        "P99 MS");
        Files.writeString(
                report,
                header
                        + ROW.formatted(Stream.concat(Stream.of(system), Stream.of(cells))
                                .toArray()),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }
}
