package io.ringkv.testing.cluster;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.process.tls.TlsMode;
import io.ringkv.rpc.ClusterSettings;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a complete cluster of real managers and servers in this JVM, on loopback ports, with its data in a directory.
 *
 * <pre>{@code
 * try (EmbeddedCluster cluster = EmbeddedCluster.start(3)) {
 *     BlockingRingKvClient client = cluster.client().blocking();
 *     client.put(Bytes.utf8("hello"), Bytes.utf8("world"));
 *     cluster.kill("s1");
 *     cluster.restart("s1");
 * }
 * }</pre>
 *
 * <p>Members are named m1, m2, ... and s1, s2, ..., or n1, n2, ... in a cluster
 * {@linkplain EmbeddedClusterOptions#ofNodes of nodes}. The operating system chooses their ports, which they keep
 * across restarts.
 *
 * <p>Threading: use the cluster from one thread at a time. Its clients are thread-safe.
 */
public final class EmbeddedCluster implements AutoCloseable {
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
    /** Added to the timeout for each server, because large clusters take longer on small machines. */
    private static final Duration READY_TIMEOUT_PER_SERVER = Duration.ofSeconds(2);

    private static final long POLL_MILLIS = 5;

    private final EmbeddedClusterOptions options;
    private final MemberStarter starter;
    private final Path directory;
    private final ClusterTls tls;
    private final Map<String, Member> members = new LinkedHashMap<>();
    private final MemberLinks links = new MemberLinks();
    private @Nullable RingKvClient client;
    private @Nullable Credentials admin;
    private String managerAddresses = "";

    private EmbeddedCluster(
            EmbeddedClusterOptions options, Function<ServerConfig, ServerProcess> start, Path directory) {
        this.options = options;
        this.directory = directory;
        this.tls = new ClusterTls(directory.resolve("tls"), options.tls());
        this.starter = new MemberStarter(options, start, directory, tls, links);
    }

    /**
     * Starts three managers and the given number of servers in a temporary directory, and waits until the cluster is
     * ready.
     */
    public static EmbeddedCluster start(int servers) {
        return start(EmbeddedClusterOptions.ofServers(servers));
    }

    /**
     * Starts a cluster and waits until it is ready. If the directory already holds a cluster, that cluster is
     * restarted.
     *
     * @throws IllegalStateException if the cluster is not ready within one minute plus two seconds per server; the
     *     message says what is missing
     */
    public static EmbeddedCluster start(EmbeddedClusterOptions options) {
        return start(options, ServerProcess::start);
    }

    /** Like {@link #start(EmbeddedClusterOptions)}, but calls {@code start} to start each server. */
    public static EmbeddedCluster start(EmbeddedClusterOptions options, Function<ServerConfig, ServerProcess> start) {
        return start(options, start, ClusterSettings.getDefaultInstance());
    }

    /**
     * Starts a cluster whose shards are closed until {@code ringkv cluster bootstrap --restore} has loaded a backup.
     *
     * @param backupId the checksum in the backup's manifest
     * @param revision the revision at which the shards start; above all revisions of the backup
     */
    public static EmbeddedCluster startForRestore(EmbeddedClusterOptions options, String backupId, long revision) {
        if (options.nodes()) {
            throw new IllegalArgumentException(
                    "Nodes restore a backup by themselves: call start with the setting restore");
        }
        return start(
                options,
                ServerProcess::start,
                ClusterSettings.newBuilder()
                        .setBackupId(backupId)
                        .setRestoreRevision(revision)
                        .build());
    }

    private static EmbeddedCluster start(
            EmbeddedClusterOptions options, Function<ServerConfig, ServerProcess> start, ClusterSettings restore) {
        if (ClusterStatus.class.getSuperclass().getName().startsWith("io.ringkv.shaded.")) {
            throw new IllegalStateException("The servers of the test kit cannot run on ringkv-client-shaded."
                    + " Declare ringkv-testing before it, so that tests load ringkv-client.");
        }
        EmbeddedCluster cluster = new EmbeddedCluster(options, start, directoryOf(options));
        try {
            cluster.startAll(restore);
            cluster.awaitReady(READY_TIMEOUT.plus(READY_TIMEOUT_PER_SERVER.multipliedBy(options.servers())));
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private static Path directoryOf(EmbeddedClusterOptions options) {
        Path given = options.directory();
        try {
            return given != null ? Files.createDirectories(given) : Files.createTempDirectory("ringkv-cluster-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void startAll(ClusterSettings restore) {
        if (options.nodes()) {
            managerAddresses = initialServers().map(starter::addressOfNode).collect(Collectors.joining(","));
            admin = ClusterAccess.storedMembership(directory.resolve("n1"));
        } else {
            startManagers(restore);
        }
        startTogether(initialServers());
    }

    private void startManagers(ClusterSettings restore) {
        startTogether(initialManagers());
        managerAddresses = initialManagers()
                .map(name -> manager(name).self().clientAddress())
                .collect(Collectors.joining(","));
        admin = ClusterAccess.storedMembership(directory.resolve("m1"));
        if (admin == null) {
            ClusterBootstrap.run(managerAddresses, options, tls.client(), restore, READY_TIMEOUT);
        }
    }

    /** Starts the members in parallel, because each spends most of its startup time waiting. */
    private void startTogether(Stream<String> names) {
        Map<String, CompletableFuture<Member>> starting = new LinkedHashMap<>();
        names.forEach(name -> starting.put(
                name,
                CompletableFuture.supplyAsync(
                        () -> starter.start(name, managerAddresses), Threads.perTask("member-start"))));
        RuntimeException failure = null;
        for (Map.Entry<String, CompletableFuture<Member>> member : starting.entrySet()) {
            try {
                members.put(member.getKey(), member.getValue().join());
            } catch (RuntimeException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private Map<String, ServerProcess> servers() {
        return parts(Member::server);
    }

    private Map<String, ManagerProcess> managers() {
        return parts(member -> member.manager().get());
    }

    private <T> Map<String, T> parts(Function<Member, @Nullable T> partOf) {
        Map<String, T> parts = new LinkedHashMap<>();
        members.forEach((name, member) -> {
            T part = partOf.apply(member);
            if (part != null) {
                parts.put(name, part);
            }
        });
        return parts;
    }

    /** Returns the comma-separated client addresses of all running servers, followed by those of all managers. */
    public String endpoints() {
        Set<String> addresses = new LinkedHashSet<>();
        servers().values().forEach(server -> addresses.add(server.addresses().client()));
        addresses.addAll(List.of(managerAddresses.split(",")));
        return String.join(",", addresses);
    }

    /** Returns a shared client, which is closed with the cluster. */
    public RingKvClient client() {
        RingKvClient existing = client;
        if (existing == null) {
            existing = newClient();
            client = existing;
        }
        return existing;
    }

    /** Creates a new client, which the caller must close. */
    public RingKvClient newClient() {
        return RingKvClient.connect(clientOptions().build());
    }

    /**
     * Returns a new builder with the endpoints and, if the cluster uses TLS, its CA and a client certificate. It has
     * the admin's credentials, if any.
     */
    public ClientOptions.Builder clientOptions() {
        ClientOptions.Builder builder = ClientOptions.builder().endpoints(endpoints());
        tls.client().ifPresent(builder::tls);
        if (admin != null) {
            builder.credentials(admin);
        }
        return builder;
    }

    /** Returns the directory with the files that {@code ringkv tls init} creates, which the members use for TLS. */
    public Path tlsDirectory() {
        return tls.files();
    }

    /** Sets the mode of a member from its next start on. */
    void setTlsMode(String name, TlsMode mode) {
        tls.setMode(name, mode);
    }

    /**
     * Creates a new client without a certificate, which the caller must close.
     *
     * @param credentials null for an anonymous client
     */
    public RingKvClient newClient(@Nullable Credentials credentials) {
        ClientOptions.Builder builder = ClientOptions.builder().endpoints(endpoints());
        tls.client().ifPresent(files -> builder.tls(TlsOptions.trusting(files.ca())));
        return RingKvClient.connect((credentials == null ? builder : builder.credentials(credentials)).build());
    }

    /**
     * Adds the user {@code admin} and enables authentication. {@link #client} and {@link #newClient()} sign in as that
     * user from now on; the earlier shared client is closed.
     *
     * @return the admin's credentials
     */
    public Credentials enableAuthentication() {
        Credentials added = ClusterAccess.addUser(client(), "admin", List.of("admin"), READY_TIMEOUT);
        admin = added;
        client().close();
        client = null;
        ClusterAccess.enable(client(), READY_TIMEOUT);
        return added;
    }

    /**
     * Adds a user, and a role of the same name that may read and write keys with these prefixes. All servers must be
     * running; they know the user when this returns.
     *
     * @return the user's credentials
     */
    public Credentials addUser(String name, String... prefixes) {
        ClusterAccess.addRole(client(), name, List.of(prefixes), READY_TIMEOUT);
        return ClusterAccess.addUser(client(), name, List.of(name), READY_TIMEOUT);
    }

    /**
     * Returns the running server with this name, or that of this node. The internals reached through it are not a
     * stable API.
     */
    public ServerProcess server(String name) {
        return running(servers(), name);
    }

    /**
     * Returns the running manager with this name, or that of this node. The internals reached through it are not a
     * stable API.
     */
    public ManagerProcess manager(String name) {
        return running(managers(), name);
    }

    /** Returns the names of the running servers. */
    public List<String> runningServers() {
        return List.copyOf(servers().keySet());
    }

    /** Returns the names of the running managers. */
    public List<String> runningManagers() {
        return List.copyOf(managers().keySet());
    }

    /** Returns the name of the leading manager, or null if there is none. */
    public @Nullable String managerLeader() {
        return managers().entrySet().stream()
                .filter(member -> member.getValue().isLeader())
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    /** Stops a member as if its process had been killed. */
    public void kill(String name) {
        links.withoutRaftLinks(name, running(members, name).kill());
        members.remove(name);
        links.reservePorts(name);
    }

    /** Stops a member gracefully. */
    public void stop(String name) {
        running(members, name).stop().run();
        members.remove(name);
        links.reservePorts(name);
    }

    /** Restarts a member that was killed or stopped. An unused name starts a new server or node, which joins. */
    public void restart(String name) {
        members.put(name, starter.start(name, managerAddresses));
    }

    /**
     * Cuts all links between these members and the others, in both directions, until {@link #heal} is called. Clients
     * still reach every member. Further calls add to the existing cuts.
     */
    public void partition(String... side) {
        currentLinks().cutAround(List.of(side));
    }

    /**
     * Cuts the link between two members, in both directions, until {@link #heal} is called. Both still reach all
     * others.
     */
    public void cutLink(String one, String other) {
        currentLinks().cutBetween(List.of(one), List.of(other));
    }

    /** A node's manager gets a new Raft id when it restarts as a standby. */
    private MemberLinks currentLinks() {
        members.forEach(links::add);
        return links;
    }

    /** Heals all partitions. Members that are not running stay down; see {@link #restoreAll}. */
    public void heal() {
        links.heal();
    }

    /**
     * Heals all partitions, restarts the initial members that are not running, and waits until the cluster is ready.
     *
     * @throws IllegalStateException if the cluster is not ready within one minute
     */
    public void restoreAll() {
        heal();
        Stream.concat(initialManagers(), initialServers())
                .filter(name -> !members.containsKey(name))
                .forEach(this::restart);
        awaitReady(READY_TIMEOUT);
    }

    private Stream<String> initialManagers() {
        return names("m", options.nodes() ? 0 : options.managers());
    }

    private Stream<String> initialServers() {
        return names(options.nodes() ? "n" : "s", options.servers());
    }

    private static Stream<String> names(String prefix, int count) {
        return IntStream.rangeClosed(1, count).mapToObj(number -> prefix + number);
    }

    /**
     * Returns the name of the server that leads a key's shard according to the managers, waiting for a leader if
     * necessary.
     *
     * @throws IllegalStateException if the shard has no leader for one minute
     */
    public String leaderOf(Bytes key) {
        BlockingRingKvClient asks = client().blocking();
        String[] leader = {""};
        await(
                READY_TIMEOUT,
                () -> {
                    long id = ClusterProbe.leaderOf(key, asks, servers().values());
                    servers().forEach((name, server) -> {
                        if (server.id().value() == id) {
                            leader[0] = name;
                        }
                    });
                    return !leader[0].isEmpty();
                },
                () -> "no server leads the shard of " + key);
        return leader[0];
    }

    /**
     * Waits until there is a leading manager, the shards are placed, and every shard has a leader and all its replicas
     * are healthy. A shard with fewer replicas than the replication factor is not ready.
     *
     * @throws IllegalStateException on timeout; the message says what is missing
     */
    public void awaitReady(Duration timeout) {
        BlockingRingKvClient asks = client().blocking();
        await(timeout, () -> ClusterProbe.problem(asks) == null, () -> String.valueOf(ClusterProbe.problem(asks)));
    }

    /**
     * Polls until {@code condition} is true.
     *
     * @param missing describes what was waited for, for the message of the exception
     * @throws IllegalStateException on timeout
     */
    public static void await(Duration timeout, BooleanSupplier condition, Supplier<String> missing) {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (long began = System.nanoTime(); !condition.getAsBoolean(); began = System.nanoTime()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("after " + timeout.toSeconds() + " s: " + missing.get());
            }
            try {
                // A costly condition, such as a command, leaves most of the CPU time to the cluster.
                long costMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
                TimeUnit.MILLISECONDS.sleep(Math.min(POLL_MILLIS + 3 * costMillis, 20 * POLL_MILLIS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while waiting", e);
            }
        }
    }

    private static <T> T running(Map<String, T> members, String name) {
        T member = members.get(name);
        if (member == null) {
            throw new IllegalArgumentException(name + " is not running; running members: " + members.keySet());
        }
        return member;
    }

    /** Stops all members immediately, and deletes the directory if it is a temporary one. */
    @Override
    public void close() {
        RingKvClient open = client;
        if (open != null) {
            open.close();
        }
        links.close();
        stopTogether(members.values().stream().map(Member::close));
        if (options.directory() == null) {
            try {
                DurableFiles.deleteTree(directory);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static void stopTogether(Stream<Runnable> stops) {
        List<CompletableFuture<Void>> stopping =
                stops.map(CompletableFuture::runAsync).toList();
        CompletableFuture.allOf(stopping.toArray(CompletableFuture[]::new)).join();
    }
}
