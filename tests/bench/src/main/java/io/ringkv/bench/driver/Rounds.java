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
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Measures one table: its stores run as its {@link Schedule} says. A store that the last table has left running is used
 * again. Used once, by one thread.
 */
final class Rounds {
    private static final int PORTS_PER_STORE = 100;
    private static final int WARM_UP_PASSES = 2;
    private static final int QUIET_PROBE_MILLIS = 500;
    private static final int QUIET_PROBES = 240;
    private static final int QUIET_BYTES = 512 << 10;

    private final Table table;
    private final Options options;
    private final Map<Program, Installation> installations;
    private final Path csv;
    private final Map<Store, Steps> running;
    private final List<Sample> samples = new ArrayList<>();

    /** @param running the stores that run; the caller ends those that are left after the last table */
    Rounds(Table table, Map<Program, Installation> installations, Map<Store, Steps> running, Path csv) {
        this.running = running;
        this.table = table;
        this.options = table.options();
        this.installations = installations;
        this.csv = csv;
    }

    Report run() throws Exception {
        boolean keepsStores = table.schedule() == Schedule.ALONE || table.schedule() == Schedule.SIDE_BY_SIDE;
        for (var store : Map.copyOf(running).entrySet()) {
            if (!keepsStores
                    || !table.stores().contains(store.getKey())
                    || !store.getValue().continueWith(options)) {
                close(store.getKey());
            }
        }
        if (table.schedule() == Schedule.ALONE) {
            runEachAlone();
        } else {
            takeTurns(keepsStores);
        }
        return new Report(table, List.copyOf(samples));
    }

    /**
     * A store that still runs comes first, and otherwise RingKV comes last, so that the next table need not warm it up
     * again.
     */
    private void runEachAlone() throws Exception {
        List<Store> stores = new ArrayList<>(table.stores());
        stores.sort(Comparator.comparing((Store store) -> !running.containsKey(store))
                .thenComparing(Store::isRingKv));
        for (Store store : stores) {
            for (Store other : List.copyOf(running.keySet())) {
                if (!other.equals(store)) {
                    close(other);
                }
            }
            open(store);
            for (int round = 1; round <= options.number("--rounds"); round++) {
                turn(store, round);
            }
        }
    }

    private void takeTurns(boolean keepsStores) throws Exception {
        for (Store store : keepsStores ? table.stores() : List.<Store>of()) {
            open(store);
        }
        for (int round = 1; round <= options.number("--rounds"); round++) {
            for (Store store : table.turns(round)) {
                if (keepsStores) {
                    turn(store, round);
                } else {
                    open(store);
                    turn(store, round);
                    close(store);
                }
            }
        }
    }

    private void open(Store store) throws Exception {
        Steps kept = running.get(store);
        if (kept != null) {
            warmUp(store, kept, false);
            return;
        }
        int lastPort = running.values().stream()
                .mapToInt(other -> other.cluster().basePort())
                .max()
                .orElse(options.number("--base-port") - PORTS_PER_STORE);
        Cluster cluster = new Cluster(
                store, Objects.requireNonNull(installations.get(store.program())), options, lastPort + PORTS_PER_STORE);
        Steps steps = new Steps(cluster, options);
        running.put(store, steps);
        if (table.schedule() != Schedule.COLD) {
            say(store, "starting and loading");
            record(store, 0, "load", steps.load(table.steps(store)));
            warmUp(store, steps, true);
        }
    }

    /** Repeats all loads, because each makes the JIT compilers discard code that they compiled for the others. */
    private void warmUp(Store store, Steps steps, boolean isNew) throws Exception {
        List<Step> loads = table.steps(store).stream()
                .map(step -> step.operation() == Step.Operation.FOLLOW ? step.asPuts() : step)
                .filter(step -> step.operation().isWindow())
                .toList();
        Duration length = store.warmUp(options, isNew);
        say(store, "warming up");
        for (int pass = 0; pass < WARM_UP_PASSES && !length.isZero(); pass++) {
            for (Step step : loads) {
                Duration withLeadIn = length.dividedBy(WARM_UP_PASSES).dividedBy(loads.size());
                record(
                        store,
                        0,
                        step,
                        steps.run(step, withLeadIn.minus(withLeadIn.dividedBy(Step.LEAD_IN_DIVISOR + 1))));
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

    private void close(Store store) throws IOException, InterruptedException {
        Objects.requireNonNull(running.remove(store)).end();
    }

    private void say(Store store, String activity) {
        System.err.println(table.name() + ", " + store.name() + ": " + activity);
    }
}
