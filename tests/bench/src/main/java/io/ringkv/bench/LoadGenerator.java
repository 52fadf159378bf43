package io.ringkv.bench;

import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.BenchResult;
import io.ringkv.cli.bench.CallerStyle;
import io.ringkv.cli.bench.ClosedLoop;
import io.ringkv.cli.bench.DataLoad;
import io.ringkv.cli.bench.ProcessCpu;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * Drives one system with the closed loop of {@code ringkv bench}. Each system has a process of this class, so that its
 * client runs on its own libraries and the JIT compiler sees one client only.
 *
 * <p>The process warms the system up and prints {@code done}. Then, for each line {@code ROUND PID...} on standard
 * input, it measures all columns and prints {@code done} again. The pids are the processes of the other systems.
 */
public final class LoadGenerator {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STARTUP_END = Duration.ofSeconds(30);
    private static final int LOAD_ATTEMPTS = 4;

    private final String system;
    private final BenchData data;
    private final CallerStyle style;
    private final Path csv;
    private final Target single;
    private final Target concurrent;
    private final LongAdder loadFailures = new LongAdder();
    private long seed;

    private LoadGenerator(String system, String endpoints, int keys, CallerStyle style, Path csv) throws Exception {
        this.system = system;
        this.data = data(keys);
        this.style = style;
        this.csv = csv;
        concurrent = untilStarted(() -> connect(system, endpoints, keys, true));
        single = system.startsWith("rheakv") ? connect(system, endpoints, keys, false) : concurrent;
    }

    /** Arguments: system, endpoints, number of keys, caller style, CSV file, seconds of warm-up, seconds per window. */
    public static void main(String[] args) throws Exception {
        Requests requests = new Requests();
        LoadGenerator generator = new LoadGenerator(
                args[0],
                args[1],
                Integer.parseInt(args[2]),
                CallerStyle.valueOf(args[3].toUpperCase(Locale.ROOT)),
                Path.of(args[4]));
        generator.warmUp(seconds(args[5]));
        requests.serve(1, (words, others) -> generator.round(words.get(0), seconds(args[6]), others));
    }

    static BenchData data(int keys) {
        return new BenchData(keys, 16, 128);
    }

    static Duration seconds(String text) {
        return Duration.ofMillis(Math.round(Double.parseDouble(text) * 1000));
    }

    static Target connect(String system, String endpoints, int keys, boolean concurrent) throws Exception {
        List<InetSocketAddress> addresses = Stream.of(endpoints.split(",", -1))
                .map(endpoint -> endpoint.split(":", -1))
                .map(parts -> new InetSocketAddress(parts[0], Integer.parseInt(parts[1])))
                .toList();
        String[] name = system.split("-", 2);
        return switch (name[0]) {
            case "ringkv" ->
                system.equals(EtcdTarget.RINGKV)
                        ? EtcdTarget.connect(addresses)
                        : Target.of(RingKvClient.connect(ClientOptions.of(endpoints)));
            case "rheakv" -> new RheaKvTarget(endpoints, Integer.parseInt(name[1]), keys, concurrent);
            case "zookeeper" -> ZooKeeperTarget.connect(addresses);
            case "etcd" -> EtcdTarget.connect(addresses);
            default -> throw new IllegalArgumentException("unknown system " + system);
        };
    }

    /** Repeats a step that fails while the servers are starting. */
    static <T> T untilStarted(Callable<T> step) throws Exception {
        long startedNanos = System.nanoTime();
        while (true) {
            try {
                return step.call();
            } catch (Exception e) {
                if (System.nanoTime() - startedNanos > START_TIMEOUT.toNanos()) {
                    throw e;
                }
                TimeUnit.MILLISECONDS.sleep(250);
            }
        }
    }

    /**
     * Puts for 30 s and measures the last 10 s of them, loads all keys, and runs all columns for the rest of the
     * warm-up. A warm-up of less than 60 s is scaled down as a whole.
     */
    private void warmUp(Duration length) throws Exception {
        // One key in each region, so that all have a leader.
        for (int sixth = 0; sixth < 6; sixth++) {
            long number = data.keys() * (2L * sixth + 1) / 12;
            var unused = untilStarted(() -> concurrent
                    .put(data.keyNumber(number), data.keyNumber(number))
                    .get(1, TimeUnit.MINUTES));
        }
        Duration half = length.dividedBy(2);
        Duration first = half.compareTo(STARTUP_END) < 0 ? half : STARTUP_END;
        Duration third = first.dividedBy(3);
        measure(Sample.STARTUP, Column.STARTUP, first.minus(third), third, ProcessCpu.none());
        loadKeys();
        Duration each = length.minus(first).dividedBy(Column.ALL.size());
        for (Column column : Column.ALL) {
            measure(Sample.WARM_UP, column, Duration.ZERO, each, ProcessCpu.none());
        }
    }

    /** Repeats failed puts, so that one election does not end the whole run. They count as failures of the warm-up. */
    private void loadKeys() throws InterruptedException {
        Target retrying = new Target() {
            @Override
            public CompletableFuture<?> put(Bytes key, Bytes value) {
                return putWithRetries(key, value, LOAD_ATTEMPTS);
            }

            @Override
            public CompletableFuture<?> get(Bytes key) {
                return concurrent.get(key);
            }
        };
        DataLoad.run(retrying, data);
    }

    private CompletableFuture<Void> putWithRetries(Bytes key, Bytes value, int attempts) {
        CompletableFuture<Void> put = concurrent.put(key, value).thenAccept(unused -> {});
        if (attempts == 1) {
            return put;
        }
        return put.exceptionallyComposeAsync(
                error -> {
                    loadFailures.increment();
                    return putWithRetries(key, value, attempts - 1);
                },
                CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS));
    }

    private void round(String round, Duration window, ProcessCpu others) throws IOException, InterruptedException {
        for (Column column : Column.ALL) {
            measure(round, column, window.dividedBy(8), window, others);
        }
    }

    private void measure(String round, Column column, Duration lead, Duration window, ProcessCpu others)
            throws IOException, InterruptedException {
        List<Target> targets = List.of(column.callers() == 1 ? single : concurrent);
        ClosedLoop load = new ClosedLoop(targets, data, column.workload(), style, column.callers(), ++seed, others);
        BenchResult result;
        try (load) {
            result = load.measure(lead, window);
        }
        Sample.of(system, round, column, result, load.lateFailures() + loadFailures.sumThenReset())
                .appendTo(csv);
    }
}
