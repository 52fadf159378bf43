package io.ringkv.bench.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.bench.Client;
import io.ringkv.bench.Figures;
import io.ringkv.bench.Retries;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The servers of one store and its load generator, as child processes on loopback. Used by one thread. */
final class Cluster {
    static final int HTTP_OFFSET = 3;
    static final Duration HTTP_TIMEOUT = Duration.ofSeconds(20);

    /** As in scripts/lib/bench-store.sh. */
    private static final int PORTS_PER_SERVER = 10;

    private static final int TENANT_OFFSET = 3;

    private final Store store;
    private final Installation installation;
    private final Options options;
    private final Path out;
    private final int basePort;
    private final Map<Integer, Process> servers = new TreeMap<>();
    private @Nullable Process generator;
    private volatile boolean isConnected;

    /** Prepares the directory, and starts nothing. */
    Cluster(Store store, Installation installation, Options options, int basePort)
            throws IOException, InterruptedException {
        this.store = store;
        this.installation = installation;
        this.options = options;
        this.out = Path.of(options.text("--out"));
        this.basePort = basePort;
        for (int port = basePort; port < port(store.servers(), 0); port++) {
            // Otherwise the load would go to whatever listens there.
            try {
                new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            } catch (IOException e) {
                throw new IOException("port " + port + " is in use: choose another --base-port", e);
            }
        }
        Files.createDirectories(directory());
        run("prepare");
    }

    Store store() {
        return store;
    }

    int basePort() {
        return basePort;
    }

    Path directory() {
        return out.resolve("data").resolve(store.name());
    }

    Path directoryOf(int server) {
        return directory().resolve("s" + server);
    }

    void startAll() throws IOException {
        for (int server = 0; server < store.servers(); server++) {
            start(server);
        }
    }

    void start(int server) throws IOException {
        servers.put(
                server,
                script("server", server)
                        .redirectErrorStream(true)
                        .redirectOutput(log("s" + server))
                        .start());
    }

    void stop(int server, boolean gracefully) {
        Process process = Objects.requireNonNull(servers.remove(server));
        if (gracefully) {
            process.destroy();
        } else {
            process.destroyForcibly();
        }
        process.onExit().join();
    }

    void killAll() {
        servers.values().forEach(Process::destroyForcibly);
        List.copyOf(servers.keySet()).forEach(server -> stop(server, false));
    }

    /** Waits until a server of RingKV or etcd says that it is ready. */
    void awaitReady(int server) throws Exception {
        int offset = store.isRingKv() ? HTTP_OFFSET : Client.ETCD.portOffset();
        await(() -> http(server, offset, "GET /readyz", "", HTTP_TIMEOUT));
    }

    /** Repeats a call until it succeeds, or a server has exited. */
    void await(Callable<?> call) throws Exception {
        var unused =
                Retries.untilStarted(() -> servers.values().stream().allMatch(Process::isAlive) ? call.call() : "");
        checkAlive();
    }

    /** Starts the generator, and returns when its client has written and read. */
    void connect(String... javaOptions) throws Exception {
        ProcessBuilder builder = script(
                "generator",
                store.client(),
                IntStream.range(0, store.servers())
                        .mapToObj(server ->
                                Integer.toString(port(server, store.client().portOffset())))
                        .collect(Collectors.joining(",")),
                directory(),
                store.keys(options),
                options.text("--value-bytes"),
                options.hasRandomValues(),
                store.isRingKv() ? TENANT_OFFSET : 0);
        builder.environment().put("JDK_JAVA_OPTIONS", String.join(" ", javaOptions));
        Process process = builder.redirectError(log("generator")).start();
        generator = process;
        // It would otherwise wait minutes for a server that could not start.
        servers.values().forEach(server -> {
            var unused = server.onExit().thenRun(() -> {
                if (!isConnected) {
                    process.destroyForcibly();
                }
            });
        });
        ask("read", 1);
        isConnected = true;
    }

    /** Sends a request to the generator, and waits for its reply. */
    Figures ask(Object... words) throws IOException {
        Process process = Objects.requireNonNull(generator);
        String request = Stream.of(words).map(String::valueOf).collect(Collectors.joining(" "));
        OutputStream requests = process.getOutputStream();
        BufferedReader replies = process.inputReader(UTF_8);
        requests.write((request + "\n").getBytes(UTF_8));
        requests.flush();
        String reply = replies.readLine();
        checkAlive();
        if (reply == null) {
            throw new IOException("the generator of " + store.name() + " exited during '" + request + "'; see "
                    + log("generator").file());
        }
        return Figures.parse(reply);
    }

    private void checkAlive() throws IOException {
        for (var server : servers.entrySet()) {
            if (!server.getValue().isAlive()) {
                throw new IOException("a server of " + store.name() + " has exited; see "
                        + log("s" + server.getKey()).file());
            }
        }
    }

    /** Sends a request such as {@code GET /readyz}, and returns the body of the reply; throws unless it succeeds. */
    String http(int server, int offset, String request, String body, Duration timeout) throws IOException {
        String[] words = request.split(" ", 2);
        HttpURLConnection connection =
                (HttpURLConnection) URI.create("http://127.0.0.1:" + port(server, offset) + words[1])
                        .toURL()
                        .openConnection(Proxy.NO_PROXY);
        connection.setRequestMethod(words[0]);
        connection.setReadTimeout((int) timeout.toMillis());
        if (!body.isEmpty()) {
            connection.setDoOutput(true);
            connection.getOutputStream().write(body.getBytes(UTF_8));
        }
        try (InputStream reply = connection.getInputStream()) {
            return new String(reply.readAllBytes(), UTF_8);
        }
    }

    /** Runs a command of scripts/lib/bench-store.sh, such as {@code ringkv status}, and returns its output. */
    String run(Object... arguments) throws IOException, InterruptedException {
        return Installation.output(script(arguments).redirectError(log("commands")));
    }

    List<Long> serverPids() {
        return servers.values().stream().map(Process::pid).toList();
    }

    List<Long> allPids() {
        return Stream.concat(servers.values().stream(), Stream.ofNullable(generator))
                .map(Process::pid)
                .toList();
    }

    /** Kills all processes, and deletes the data. */
    void destroy() throws IOException, InterruptedException {
        if (generator != null) {
            generator.destroyForcibly().waitFor();
        }
        killAll();
        run("remove");
    }

    private ProcessBuilder script(Object... arguments) {
        ProcessBuilder builder = installation.script(arguments);
        Map<String, String> variables = builder.environment();
        variables.putAll(store.environment());
        variables.put("BENCH_DIR", directory().toString());
        variables.put("BENCH_PORT", Integer.toString(basePort));
        variables.put("BENCH_SERVERS", Integer.toString(store.servers()));
        variables.put("BENCH_CLIENT", store.client().name());
        variables.put("BENCH_MEMORY", options.text("--memory"));
        return builder;
    }

    private Redirect log(String name) {
        return Redirect.appendTo(
                out.resolve("logs").resolve(store.name() + "-" + name + ".log").toFile());
    }

    private int port(int server, int offset) {
        return basePort + PORTS_PER_SERVER * server + offset;
    }
}
