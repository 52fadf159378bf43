package io.ringkv.bench.driver;

import io.ringkv.bench.Figures;
import io.ringkv.bench.Step;
import io.ringkv.bench.driver.Store.Program;
import io.ringkv.bench.driver.Table.Schedule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Measures one table: its stores take turns in each round. Used once, by one thread. */
final class Rounds {
    private static final int PORTS_PER_STORE = 100;
    private static final Duration WARM_UP_PASS = Duration.ofSeconds(20);
    private static final Duration WARM_UP_MAX = Duration.ofMinutes(10);
    private static final double IDLE_COMPILER_CORES = 0.05;
    private static final int QUIET_PROBE_MILLIS = 500;
    private static final int QUIET_PROBES = 240;
    private static final int QUIET_BYTES = 512 << 10;

    private final Table table;
    private final Options options;
    private final Map<Program, Installation> installations;
    private final Path csv;
    private final Map<Store, Steps> running = new LinkedHashMap<>();
    private final List<Sample> samples = new ArrayList<>();

    Rounds(Table table, Map<Program, Installation> installations, Path csv) {
        this.table = table;
        this.options = table.options();
        this.installations = installations;
        this.csv = csv;
    }

    Report run() throws Exception {
        try {
            for (int round = 1; round <= options.number("--rounds"); round++) {
                if (table.schedule() == Schedule.SIDE_BY_SIDE && round == 1) {
                    for (Store store : table.stores()) {
                        open(store);
                    }
                }
                for (Store store : table.turns(round)) {
                    if (table.schedule() == Schedule.SIDE_BY_SIDE) {
                        turn(store, round);
                    } else {
                        open(store);
                        turn(store, round);
                        closeAll();
                    }
                }
            }
        } finally {
            closeAll();
        }
        return new Report(table, List.copyOf(samples));
    }

    private void open(Store store) throws Exception {
        Cluster cluster = new Cluster(
                store,
                Objects.requireNonNull(installations.get(store.program())),
                options,
                options.number("--base-port") + PORTS_PER_STORE * running.size());
        Steps steps = new Steps(cluster, options);
        running.put(store, steps);
        if (table.schedule() != Schedule.COLD) {
            say(store, "starting and loading");
            record(store, 0, "load", steps.load(table.steps(store)));
            warmUp(store, steps);
        }
    }

    /** Repeats all loads, because each makes the JIT compilers discard code that they compiled for the others. */
    private void warmUp(Store store, Steps steps) throws Exception {
        List<Step> loads = table.steps(store).stream()
                .filter(step -> step.operation().isWindow())
                .toList();
        boolean isFixed = options.has("--warm-up");
        Duration length = isFixed ? options.time("--warm-up") : WARM_UP_MAX;
        Duration pass = isFixed ? length.dividedBy(2) : WARM_UP_PASS;
        say(store, isFixed ? "warming up" : "warming up until the JIT compilers are idle");
        List<Long> pids = steps.cluster().allPids();
        for (long began = System.nanoTime(); Usage.secondsSince(began) < length.toSeconds() && !loads.isEmpty(); ) {
            double compilerSeconds = Usage.compilerSeconds(pids);
            long passBegan = System.nanoTime();
            for (Step step : loads) {
                record(store, 0, step, steps.run(step, pass.dividedBy(loads.size())));
            }
            double cores = (Usage.compilerSeconds(pids) - compilerSeconds) / Usage.secondsSince(passBegan);
            if (!isFixed && cores < IDLE_COMPILER_CORES) {
                return;
            }
        }
    }

    private void turn(Store store, int round) throws Exception {
        Steps steps = Objects.requireNonNull(running.get(store));
        List<Long> others = running.values().stream()
                .filter(other -> !other.equals(steps))
                .flatMap(other -> other.cluster().allPids().stream())
                .toList();
        say(store, "round " + round + " of " + options.text("--rounds"));
        awaitQuietDisk();
        double cpuSeconds = Usage.cpuSeconds(others);
        long began = System.nanoTime();
        for (Step step : table.steps(store)) {
            record(store, round, step, steps.run(step, options.time("--window")));
            awaitQuietDisk();
        }
        double cores = (Usage.cpuSeconds(others) - cpuSeconds) / Usage.secondsSince(began);
        record(store, round, "turn", new Figures().with(Sample.IDLE_CORES, cores));
    }

    /** Merges and snapshots go on after a load, and would slow the next one. */
    private void awaitQuietDisk() throws IOException, InterruptedException {
        List<Long> pids = running.values().stream()
                .flatMap(steps -> steps.cluster().serverPids().stream())
                .toList();
        for (int probe = 0; probe < QUIET_PROBES; probe++) {
            long before = Usage.sum(pids, "io", "write_bytes");
            TimeUnit.MILLISECONDS.sleep(QUIET_PROBE_MILLIS);
            if (Usage.sum(pids, "io", "write_bytes") - before < QUIET_BYTES) {
                return;
            }
        }
        System.err.println(table.name() + ": the servers are still writing; going on");
    }

    private void record(Store store, int round, Object step, Figures figures) throws IOException {
        StringBuilder lines = new StringBuilder();
        figures.asMap().forEach((figure, value) -> {
            Sample sample = new Sample(table.name(), store.name(), round, step.toString(), figure, value);
            samples.add(sample);
            lines.append(sample.line());
        });
        Files.writeString(csv, lines, StandardOpenOption.APPEND);
    }

    private void closeAll() throws IOException, InterruptedException {
        for (Steps steps : running.values()) {
            steps.end();
        }
        running.clear();
    }

    private void say(Store store, String activity) {
        System.err.println(table.name() + ", " + store.name() + ": " + activity);
    }
}
