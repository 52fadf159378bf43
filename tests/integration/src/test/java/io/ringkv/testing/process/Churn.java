package io.ringkv.testing.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/**
 * Creates and drops everything that has a lifetime, and disturbs the cluster. A step that fails ends the test. Used by
 * one thread.
 */
final class Churn implements AutoCloseable {
    static final int HTTP = 3;
    static final int REDIS = 4;
    static final int ETCD = 5;
    static final int JSON = 8;

    /** These nodes are measured, and never restarted. One more node comes and goes. */
    static final int MEASURED_NODES = 3;

    /** So many rounds run at once, because each change of users waits for a heartbeat of every server. */
    static final int BATCH = 20;

    private static final String EXTRA_NODE = "n4";

    private final ClusterProcesses cluster;
    private final Path backups;
    private final EventLoops loops = EventLoops.start(1, "churn");
    private int rounds;
    private int disturbances;

    Churn(ClusterProcesses cluster, Path backups) {
        this.cluster = cluster;
        this.backups = backups;
    }

    private interface Step {
        void run(ChurnRound round) throws Exception;
    }

    /** Runs the next rounds, and backs their tenants and mirrors up before it drops them. */
    void runBatch() throws Exception {
        List<ChurnRound> batch = IntStream.rangeClosed(rounds + 1, rounds + BATCH)
                .mapToObj(number -> new ChurnRound(this, loops, number))
                .toList();
        rounds += BATCH;
        inParallel(batch, ChurnRound::create);
        ringkv("backup create " + backups.resolve("single"));
        ringkv("backup follow " + backups.resolve("archive") + " --once --keep 2m");
        DurableFiles.deleteTree(backups.resolve("single"));
        inParallel(batch, ChurnRound::drop);
    }

    private static void inParallel(List<ChurnRound> batch, Step step) throws Exception {
        try (ExecutorService threads = Executors.newFixedThreadPool(batch.size())) {
            List<Future<ChurnRound>> steps = batch.stream()
                    .map(round -> threads.submit(() -> {
                        step.run(round);
                        return round;
                    }))
                    .toList();
            for (Future<ChurnRound> each : steps) {
                each.get();
            }
        }
    }

    /** Makes leaders move, an election happen, or replicas move, in turn. */
    void disturb() {
        switch (disturbances++ % 3) {
            case 0 -> {
                String node = "n" + (1 + disturbances / 3 % MEASURED_NODES);
                ringkv("node maintenance " + node + " on");
                ringkv("wait --for balanced");
                ringkv("node maintenance " + node + " off");
            }
            case 1 -> {
                ringkv("node drain " + EXTRA_NODE + " --wait");
                ringkv("node undrain " + EXTRA_NODE);
            }
            default -> {
                cluster.kill(EXTRA_NODE);
                cluster.start(EXTRA_NODE);
            }
        }
        ringkv("wait --for balanced");
        ringkv("wait --for ready");
    }

    /** Gives each measured node all shards, so that two measurements compare the same placement. */
    void gather() {
        ringkv("node drain " + EXTRA_NODE + " --wait");
        ringkv("wait --for balanced");
    }

    void scatter() {
        ringkv("node undrain " + EXTRA_NODE);
        ringkv("wait --for balanced");
    }

    HostPort port(int node, int offset) {
        return cluster.port(node, offset);
    }

    String endpoints() {
        return cluster.port(1, 0) + "," + cluster.port(2, 0) + "," + cluster.port(3, 0);
    }

    /** Runs a command in this JVM, with a client of its own. */
    void ringkv(String words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CliContext context = new CliContext(
                InputStream.nullInputStream(),
                out,
                out,
                Map.of("RINGKV_ENDPOINTS", endpoints()),
                false,
                false,
                RingKvClient::connect,
                false);
        int exitCode = Main.run(context, (words + " --timeout 2m").split(" ", -1));
        assertThat(exitCode).as("%s: %s", words, out.toString(UTF_8)).isZero();
    }

    @Override
    public void close() {
        loops.close();
    }
}
