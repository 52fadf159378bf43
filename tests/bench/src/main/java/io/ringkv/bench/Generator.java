package io.ringkv.bench;

import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.DataLoad;
import io.ringkv.cli.bench.ProcessCpu;
import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * The load generator. Each store has a process of this class, so that its client runs on its own libraries and the JIT
 * compiler sees one client only. It answers each line of standard input with a line of {@link Figures}.
 */
public final class Generator {
    private static final int KEY_BYTES = 16;
    private static final int LOAD_ATTEMPTS = 4;

    private final BenchData data;
    private final Clients clients;
    private final Loads loads;
    private final OpenLoop paced;
    private final Tenants tenants;

    private Generator(String[] args) throws Exception {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        List<InetSocketAddress> servers = Stream.of(args[1].split(",", -1))
                .map(port -> new InetSocketAddress(loopback, Integer.parseInt(port)))
                .toList();
        data = new BenchData(
                Integer.parseInt(args[3]), KEY_BYTES, Integer.parseInt(args[4]), Boolean.parseBoolean(args[5]));
        clients = new Clients(Client.valueOf(args[0]), servers, Path.of(args[2]), data);
        loads = new Loads(clients, data, Path.of(args[2]), Integer.parseInt(args[6]));
        tenants = new Tenants(servers, data);
        paced = new OpenLoop(clients.first(), data);
    }

    /**
     * Arguments: the {@link Client}, its ports, the store's directory, the number of keys, the size of a value, whether
     * values are random, and the offset of the second tenant's ports.
     */
    public static void main(String[] args) throws Exception {
        // The clients' threads would keep the process alive, and the driver waiting.
        Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace(System.err);
            System.exit(1);
        });
        PrintStream replies = System.out;
        System.setOut(System.err);
        Generator generator = new Generator(args);
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = requests.readLine(); line != null; line = requests.readLine()) {
            replies.println(generator.answer(List.of(line.split(" ", -1))));
        }
        System.exit(0);
    }

    private Figures answer(List<String> words) throws Exception {
        return switch (words.get(0)) {
            case "read" -> {
                clients.awaitReads(Integer.parseInt(words.get(1)));
                yield new Figures();
            }
            case "load" -> load(Integer.parseInt(words.get(1)));
            case "pace", "pace-puts" -> {
                paced.begin(
                        words.get(1),
                        Double.parseDouble(words.get(2)),
                        words.get(0).equals("pace"));
                yield new Figures();
            }
            case "saturate" -> paced.saturate(words.get(1), Duration.parse(words.get(2)));
            case "report" -> paced.report();
            case "tenants" -> {
                tenants.connect(Integer.parseInt(words.get(1)));
                yield new Figures();
            }
            default -> {
                Step step = Step.parse(words.get(0));
                Duration window = Duration.parse(words.get(1));
                ProcessCpu servers =
                        new ProcessCpu(words.stream().skip(2).map(Long::valueOf).toList());
                yield step.operation() == Step.Operation.TENANTS_PACED
                        ? tenants.pace(step.callers(), window, servers)
                        : loads.measure(step, window, servers);
            }
        };
    }

    /**
     * Writes every n-th key, in key order. A put that fails is counted and repeated, because later steps read every
     * key.
     */
    private Figures load(int stride) throws Exception {
        Target target = clients.first();
        LongAdder failures = new LongAdder();
        AtomicLong next = new AtomicLong();
        DataLoad.run(
                Loads.insteadOfPut((key, value) ->
                        put(target, data.keyNumber(next.getAndAdd(stride)), value, LOAD_ATTEMPTS, failures)),
                new BenchData(data.keys() / stride, KEY_BYTES, data.valueBytes(), data.isRandom()));
        return new Figures().with(Figures.FAILED, failures.doubleValue());
    }

    private static CompletableFuture<Void> put(
            Target target, Bytes key, Bytes value, int attempts, LongAdder failures) {
        CompletableFuture<Void> put = target.put(key, value).thenAccept(unused -> {});
        return attempts == 1
                ? put
                : put.exceptionallyComposeAsync(
                        error -> {
                            failures.increment();
                            System.err.println(Instant.now() + " " + error);
                            return put(target, key, value, attempts - 1, failures);
                        },
                        CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS));
    }
}
