package io.ringkv.bench.driver;

import io.ringkv.bench.Client;
import io.ringkv.bench.Figures;
import io.ringkv.bench.Step;
import io.ringkv.bench.Step.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Carries out steps on one cluster. The generator measures the loads, and this class what happens to the servers. Used
 * by one thread.
 */
final class Steps {
    private static final Pattern LEADS = Pattern.compile("(?s)\"member_id\":\\s*\"(\\d+)\".*\"leader\":\\s*\"\\1\"");
    private static final String ETCD_PUT = "{\"key\": \"YQ==\"}";
    private static final Duration FAILOVER_ATTEMPT = Duration.ofMillis(300);
    private static final Duration REPAIR_TIMEOUT = Duration.ofMinutes(30);
    private static final int DISK_SAMPLE_SECONDS = 2;

    /** Enough to reach every shard. */
    private static final int RESTART_KEYS = 200;

    private final Cluster cluster;
    private Options options;
    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    private final LongAccumulator peakDiskBytes = new LongAccumulator(Math::max, 0);
    private double lastPutsPerSecond;
    private boolean hasTenants;

    Steps(Cluster cluster, Options options) {
        this.cluster = cluster;
        this.options = options;
    }

    /** Takes over the options of the next table if that has the same data, and returns whether it has. */
    boolean continueWith(Options next) {
        if (!Stream.of("--keys", "--value-bytes", "--values", "--memory")
                .allMatch(flag -> next.text(flag).equals(options.text(flag)))) {
            return false;
        }
        options = next;
        return true;
    }

    Cluster cluster() {
        return cluster;
    }

    /** Starts the store, sets it up for the steps, and writes all keys. */
    Figures load(List<Step> steps) throws Exception {
        List<Operation> operations = steps.stream().map(Step::operation).toList();
        cluster.startAll();
        if (cluster.store().isRingKv()) {
            cluster.run("configure");
        }
        cluster.connect();
        if (operations.contains(Operation.DISK)) {
            var unused = sampler.scheduleWithFixedDelay(this::sampleDisk, 0, DISK_SAMPLE_SECONDS, TimeUnit.SECONDS);
        }
        return cluster.ask("load", 1);
    }

    Figures run(Step step, Duration window) throws Exception {
        if (!hasTenants && cluster.store().isRingKv() && step.operation().name().startsWith(Operation.TENANT.name())) {
            hasTenants = true;
            cluster.ask("tenants", cluster.run("add-tenants").strip());
        }
        return switch (step.operation()) {
            case DAY -> new OrdinaryDay(cluster, options).run();
            case START -> start(window);
            case RESTART -> restart(window);
            case WIPE -> wipe();
            case BACKUP -> backup();
            case FAILOVER -> failover();
            case DISK -> {
                sampleDisk();
                yield new Figures()
                        .with(
                                "multiple",
                                peakDiskBytes.get()
                                        / dataBytes()
                                        / cluster.store().servers());
            }
            case TENANTS_IDLE -> idle(window);
            case FOLLOW -> follow(step.asPuts(), window);
            case PUT -> {
                Figures figures = generate(step, window);
                lastPutsPerSecond = figures.get("rate");
                yield figures;
            }
            case GET,
                    TRANSFER,
                    UPDATE,
                    LOCK,
                    WATCH,
                    PUT_BESIDE_WATCH,
                    PUT_BESIDE_WATCHES,
                    TXN_ONE_SHARD,
                    TXN_TWO_SHARDS,
                    YCSB_A,
                    YCSB_B,
                    YCSB_C,
                    COMPARE_AND_PUT,
                    LIST,
                    TENANT,
                    TENANT_BESIDE_PUTS,
                    TENANT_BESIDE_LISTS,
                    TENANT_BESIDE_WATCHES,
                    TENANTS_PACED,
                    QUEUE -> generate(step, window);
        };
    }

    void end() throws IOException, InterruptedException {
        sampler.shutdownNow();
        cluster.destroy();
    }

    private Figures generate(Step step, Duration window) throws IOException {
        return cluster.ask(
                step, window, cluster.serverPids().stream().map(String::valueOf).collect(Collectors.joining(" ")));
    }

    /** The servers stay idle for a window after the first write. Their CPU time is that of its last third. */
    private Figures start(Duration window) throws Exception {
        long began = System.nanoTime();
        cluster.startAll();
        cluster.awaitReady(0);
        cluster.await(() -> cluster.store().isRingKv()
                ? cluster.http(0, Cluster.HTTP_OFFSET, "PUT /v1/kv/first", "value", Cluster.HTTP_TIMEOUT)
                : etcdPut(0, Cluster.HTTP_TIMEOUT));
        Figures figures = secondsSince(began);
        TimeUnit.NANOSECONDS.sleep(window.toNanos() * 2 / 3);
        return figures.with("", idle(window.dividedBy(3)));
    }

    private Figures idle(Duration window) throws IOException, InterruptedException {
        List<Long> pids = cluster.serverPids();
        double cpuSeconds = Usage.cpuSeconds(pids);
        long began = System.nanoTime();
        TimeUnit.NANOSECONDS.sleep(window.toNanos());
        return new Figures()
                .with("cpu", 100 * (Usage.cpuSeconds(pids) - cpuSeconds) / Usage.secondsSince(began) / pids.size())
                .with("resident", Usage.sum(pids, "status", "VmRSS") / 1024.0 / pids.size());
    }

    /** The watch comes last, because its history stays on for an hour. */
    private Figures follow(Step puts, Duration window) throws IOException, InterruptedException {
        Figures alone = generate(puts, window);
        cluster.run("ringkv", "backup", "create", Path.of(cluster.directory() + "-backups", "single"));
        Figures after = generate(puts, window.multipliedBy(5));
        Figures figures = new Figures().with("alone.", alone).with("after.", withShare(after, alone.get("rate")));
        // Servers that are still getting faster would otherwise hide a part of the cost.
        double peak = Math.max(alone.get("rate"), after.get("rate"));
        cluster.run("follow");
        figures.with("follow.", withShare(settled(puts, window), peak));
        cluster.run("unfollow");
        if (cluster.store().client() == Client.JAVA) {
            Step watched = new Step(Operation.PUT_BESIDE_WATCH, puts.callers(), puts.clients());
            figures.with("watch.", withShare(settled(watched, window), peak));
        }
        return figures;
    }

    /** Measures a window after three others, in which new code is compiled and trimming begins. */
    private Figures settled(Step step, Duration window) throws IOException {
        Figures warming = generate(step, window.multipliedBy(3));
        return generate(step, window).with("warming.", warming);
    }

    private static Figures withShare(Figures figures, double fullRate) {
        return figures.with("share", 100 * figures.get("rate") / fullRate);
    }

    /** The servers are killed right after a window of puts, so that they have a log to replay. */
    private Figures restart(Duration window) throws IOException {
        double failed = generate(new Step(Operation.PUT, 256, 1), window).get(Figures.FAILED);
        long began = System.nanoTime();
        cluster.killAll();
        cluster.startAll();
        cluster.ask("read", RESTART_KEYS);
        return secondsSince(began).with(Figures.FAILED, failed);
    }

    private Figures wipe() throws Exception {
        int last = cluster.store().servers() - 1;
        for (int server = 0; server <= last; server++) {
            cluster.awaitReady(server);
        }
        cluster.run("ringkv", "wait", "--for", "replicated", "--timeout", REPAIR_TIMEOUT.toMinutes() + "m");
        cluster.ask("pace-puts", "repair", Math.max(1, lastPutsPerSecond / 2));
        cluster.stop(last, false);
        cluster.run("wipe", last);
        long began = System.nanoTime();
        cluster.start(last);
        // Until the node has rejoined, the cluster may still count its lost replicas. Only random values have a known
        // size.
        if (!options.hasRandomValues()) {
            cluster.awaitReady(last);
        }
        while (options.hasRandomValues() && diskBytes(cluster.directoryOf(last)) < dataBytes()) {
            if (Usage.secondsSince(began) > REPAIR_TIMEOUT.toSeconds()) {
                throw new IOException("the wiped node lacks its data after " + REPAIR_TIMEOUT.toMinutes() + " minutes");
            }
            TimeUnit.SECONDS.sleep(1);
        }
        cluster.run("ringkv", "wait", "--for", "replicated", "--timeout", REPAIR_TIMEOUT.toMinutes() + "m");
        return secondsSince(began).with("", cluster.ask("report"));
    }

    private Figures backup() throws Exception {
        Path full = Path.of(cluster.directory() + "-backups", "full");
        Path changes = full.resolveSibling("changes");
        long began = System.nanoTime();
        cluster.run("ringkv", "backup", "create", full);
        Figures figures = secondsSince(began).with("", cluster.ask("load", 100));
        cluster.run("ringkv", "backup", "create", changes, "--base", full);
        return figures.with("percent", 100.0 * diskBytes(changes) / diskBytes(full));
    }

    private Figures failover() throws Exception {
        int count = cluster.store().servers();
        for (int server = 0; server < count; server++) {
            String status = cluster.http(
                    server, Client.ETCD.portOffset(), "POST /v3/maintenance/status", "{}", Cluster.HTTP_TIMEOUT);
            if (LEADS.matcher(status).find()) {
                int other = (server + 1) % count;
                long began = System.nanoTime();
                cluster.stop(server, false);
                cluster.await(() -> etcdPut(other, FAILOVER_ATTEMPT));
                return secondsSince(began);
            }
        }
        throw new IOException(cluster.store().name() + " has no leader");
    }

    private String etcdPut(int server, Duration timeout) throws IOException {
        return cluster.http(server, Client.ETCD.portOffset(), "POST /v3/kv/put", ETCD_PUT, timeout);
    }

    private double dataBytes() {
        return (double) cluster.store().keys(options) * options.number("--value-bytes");
    }

    private void sampleDisk() {
        try {
            peakDiskBytes.accumulate(diskBytes(cluster.directory()));
        } catch (IOException e) {
            System.err.println("bench: cannot read the disk space: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Counts a file with several hard links once. */
    private long diskBytes(Path directory) throws IOException, InterruptedException {
        return Long.parseLong(cluster.run("disk-bytes", directory).strip());
    }

    private static Figures secondsSince(long nanos) {
        return new Figures().with("seconds", Usage.secondsSince(nanos));
    }
}
