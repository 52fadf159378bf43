package io.ringkv.bench;

import io.grpc.Channel;
import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.ProcessCpu;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The clients of the keyspaces that scripts/lib/bench-store.sh creates. Each has a lease, and watches the key that it
 * writes. Used by one thread.
 */
final class Tenants {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final int CALLS_PER_SECOND = 500;

    private final List<InetSocketAddress> servers;
    private final BenchData data;
    private final List<Target> clients = new ArrayList<>();

    Tenants(List<InetSocketAddress> servers, BenchData data) {
        this.servers = servers;
        this.data = data;
    }

    void connect(int count) throws InterruptedException {
        Channel channel = EtcdTarget.allOf(servers);
        for (int number = 1; number <= count; number++) {
            EtcdTarget client = EtcdTarget.signIn(channel, "tenant" + number + "/root", "secret");
            CompletableFuture.allOf(client.lease(), client.put(KEY, data.value(number)))
                    .join();
            var unused = client.watch(List.of(KEY), false, () -> {});
            clients.add(client);
        }
    }

    /**
     * Sends puts and gets at a fixed rate, each to one of so many keyspaces, and measures the cores that the servers
     * use.
     */
    Figures pace(int keyspaces, Duration window, ProcessCpu cpu) throws IOException, InterruptedException {
        OpenLoop load = new OpenLoop(anyOf(clients.subList(0, keyspaces)), data);
        load.begin("lead-in", CALLS_PER_SECOND, true);
        TimeUnit.NANOSECONDS.sleep(window.toNanos() / Step.LEAD_IN_DIVISOR);
        load.begin("window", CALLS_PER_SECOND, true);
        double cpuSeconds = secondsWithoutCompilers(cpu);
        long began = System.nanoTime();
        TimeUnit.NANOSECONDS.sleep(window.toNanos());
        double cores = (secondsWithoutCompilers(cpu) - cpuSeconds) * 1e9 / (System.nanoTime() - began);
        return load.report().with("cores", cores);
    }

    /** The JIT compilers take all the CPU time that a light load leaves, and would make any two loads look equal. */
    private static double secondsWithoutCompilers(ProcessCpu cpu) throws IOException {
        double seconds = cpu.seconds().orElse(Double.NaN);
        for (long pid : cpu.pids()) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + pid, "task"))) {
                for (Path thread : threads) {
                    seconds -= compilerSeconds(thread);
                }
            }
        }
        return seconds;
    }

    private static double compilerSeconds(Path thread) {
        try {
            boolean isCompiler = Files.readString(thread.resolve("comm")).contains(" Compiler");
            return isCompiler
                    ? Long.parseLong(Files.readString(thread.resolve("schedstat"))
                                    .split(" ", 2)[0])
                            / 1e9
                    : 0;
        } catch (IOException ended) {
            return 0;
        }
    }

    private static Target anyOf(List<Target> targets) {
        return new Target() {
            @Override
            public CompletableFuture<?> put(Bytes key, Bytes value) {
                return next().put(KEY, value);
            }

            @Override
            public CompletableFuture<?> get(Bytes key) {
                return next().get(KEY);
            }

            private Target next() {
                return targets.get(ThreadLocalRandom.current().nextInt(targets.size()));
            }
        };
    }
}
