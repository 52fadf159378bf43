package io.ringkv.bench.driver;

import io.ringkv.bench.Figures;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Measures what a client at a modest, fixed rate sees while the members start, run, are restarted, crash and are
 * overloaded.
 */
final class OrdinaryDay {
    private final Cluster cluster;
    private final Options options;

    OrdinaryDay(Cluster cluster, Options options) {
        this.cluster = cluster;
        this.options = options;
    }

    /** The other phases are fractions of the window. */
    Figures run() throws Exception {
        Duration window = options.time("--window");
        int rate = options.number("--rate");
        cluster.startAll();
        for (int server = 0; server < cluster.store().servers(); server++) {
            cluster.awaitReady(server);
        }
        // The generator's C2 compiler would take the CPU from the members.
        cluster.connect("-XX:TieredStopAtLevel=1");
        pace("first", rate, window);
        pace("warming", rate, cluster.store().warmUp(options, true).minus(window));
        double cpuSeconds = Usage.cpuSeconds(cluster.serverPids());
        long began = System.nanoTime();
        pace("steady", rate, window);
        double cores = (Usage.cpuSeconds(cluster.serverPids()) - cpuSeconds) / Usage.secondsSince(began);
        Figures figures = restartEach("restart", true).with("steady.cores", cores);
        if (cluster.store().isRingKv()) {
            upkeep();
        }
        // This waits for all replies, or the first crash would hit the last calls before it.
        figures.with("", cluster.ask("report"));

        figures.with("", restartEach("crashes", false));
        double peak = cluster.ask("saturate", "peak", window.dividedBy(3)).get("rate");
        pace("overload", 2 * peak, window);
        pace("recovering", rate, window.dividedBy(6));
        pace("recovered", rate, window.dividedBy(6));
        cluster.ask("report")
                .asMap()
                .forEach((name, value) -> figures.with(name.replace(Figures.FAILED, Figures.LOST), value));
        return figures;
    }

    /** Leaves the cluster with the nodes that it had. */
    private void upkeep() throws Exception {
        pace("upkeep", options.number("--rate"), Duration.ZERO);
        cluster.run("ringkv", "backup", "create", cluster.directory() + "-backups");
        cluster.run("ringkv", "shard", "split", 1, "--wait", "--timeout", "5m");

        int extra = cluster.store().servers();
        cluster.stop(extra - 1, true);
        cluster.run("wipe", extra - 1);
        cluster.start(extra - 1);
        cluster.awaitReady(extra - 1);
        cluster.run("ringkv", "wait", "--for", "replicated", "--timeout", "5m");

        cluster.start(extra);
        cluster.awaitReady(extra);
        cluster.run("ringkv", "node", "drain", "n0", "--wait", "--timeout", "5m");
        cluster.run("ringkv", "node", "undrain", "n0");
        cluster.run("ringkv", "node", "drain", "n" + extra, "--wait", "--timeout", "5m");
        cluster.run("ringkv", "node", "remove", "n" + extra);
        cluster.stop(extra, true);
    }

    private Figures restartEach(String phase, boolean gracefully) throws Exception {
        Duration window = options.time("--window");
        pace(phase, options.number("--rate"), Duration.ZERO);
        double stopSeconds = 0;
        double readySeconds = 0;
        for (int server = 0; server < cluster.store().servers(); server++) {
            long signalled = System.nanoTime();
            cluster.stop(server, gracefully);
            stopSeconds = Math.max(stopSeconds, Usage.secondsSince(signalled));
            TimeUnit.NANOSECONDS.sleep(window.dividedBy(10).toNanos());
            long started = System.nanoTime();
            cluster.start(server);
            cluster.awaitReady(server);
            readySeconds = Math.max(readySeconds, Usage.secondsSince(started));
            TimeUnit.NANOSECONDS.sleep(window.dividedBy(2).toNanos());
        }
        return new Figures().with(phase + ".stop", stopSeconds).with(phase + ".ready", readySeconds);
    }

    private void pace(String phase, double perSecond, Duration length) throws IOException, InterruptedException {
        cluster.ask("pace", phase, perSecond);
        TimeUnit.NANOSECONDS.sleep(length.toNanos());
    }
}
