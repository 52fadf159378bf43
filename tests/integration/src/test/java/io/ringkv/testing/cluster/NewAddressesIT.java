package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.main.ManagerConfig;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.server.main.ServerSettings;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Processes return with their data directories at other addresses. An address is a slot of three ports. */
@Tag("system")
final class NewAddressesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int KEYS = 12;

    private final int basePort = ClusterPorts.freeBase("127.0.0.1");
    private final Map<String, ManagerProcess> managers = new TreeMap<>();
    private final Map<String, ServerProcess> servers = new TreeMap<>();
    private int round;
    private long suspectMillis = 3_000;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    @AfterEach
    void stopAll() {
        Stream.<Runnable>concat(
                        servers.values().stream().map(server -> server::closeQuickly),
                        managers.values().stream().map(manager -> manager::closeNow))
                .map(stop -> CompletableFuture.runAsync(stop, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        servers.clear();
        managers.clear();
    }

    @Test
    void peersAndClientsFollowOneProcessAndThenAllOfThem() {
        startCluster();
        try (RingKvClient client = connect(0, 1, 2)) {
            checkServes(client);

            Objects.requireNonNull(servers.remove("s0")).closeAbruptly();
            Objects.requireNonNull(managers.remove("m0")).closeNow();
            startManager("m0", 6);
            startServer("s0", 7, 0, 1, 2);
            checkServes(client);

            stopAll();
            for (int i = 0; i < 3; i++) {
                startManager("m" + i, 10 + i, 10, 11, 12);
                startServer("s" + i, 13 + i, 10, 11, 12);
            }
        }
        try (RingKvClient client = connect(13)) {
            checkServes(client);
        }
    }

    @Test
    @Tag("soak")
    void processesTakeOverEachOthersAddresses() {
        startCluster();
        try (RingKvClient client = connect(0, 1, 2)) {
            checkServes(client);

            // Only the servers are told where the managers are.
            stopAll();
            startServer("s0", 4, 0, 1, 5);
            startServer("s1", 3, 0, 1, 5);
            startServer("s2", 2, 0, 1, 5);
            startManager("m0", 1);
            startManager("m1", 0);
            startManager("m2", 5);
            checkServes(client);
        }
    }

    private void startCluster() {
        for (int i = 0; i < 3; i++) {
            startManager("m" + i, i);
            startServer("s" + i, 3 + i, 0, 1, 2);
        }
        ClusterBootstrap.run(
                addresses(0, 1, 2), EmbeddedClusterOptions.ofServers(3).withShards(3), Optional.empty(), TIMEOUT);
    }

    @Test
    void aCopyNeverTakesThePlaceOfAProcessThatHasMovedOrWasRecovered() throws Exception {
        // A pause of the original must not pass for its end.
        suspectMillis = 20_000;
        startManager("m0", 0);
        startServer("s0", 1, 0);
        ClusterBootstrap.run(
                addresses(0), EmbeddedClusterOptions.ofServers(1).withShards(1), Optional.empty(), TIMEOUT);
        try (RingKvClient client = connect(0)) {
            checkServes(client);
            stopAll();
            copy("m0", "m0-copy");
            copy("s0", "s0-copy");

            startManager("m0", 0);
            startServer("s0", 1, 0);
            checkServes(client);
            assertThatThrownBy(() -> startManager("m0-copy", 2)).satisfies(NewAddressesIT::isRefusedAsCopy);
            assertThatThrownBy(() -> startServer("s0-copy", 3, 0)).satisfies(NewAddressesIT::isRefusedAsCopy);

            Objects.requireNonNull(managers.remove("m0")).close();
            startManager("m0", 2);
            checkServes(client);

            // The copy does not know this address of its original, so only the manager can refuse it.
            Objects.requireNonNull(servers.remove("s0")).close();
            startServer("s0", 4, 2);
            checkServes(client);
            startServer("s0-copy", 3, 2);
            isRefusedAsCopy(Objects.requireNonNull(servers.get("s0-copy"))
                    .failure()
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
            Objects.requireNonNull(servers.remove("s0-copy")).closeQuickly();
            checkServes(client);

            recoverWhileTheServerMovesAgain(client);
        }
    }

    private void recoverWhileTheServerMovesAgain(RingKvClient client) throws Exception {
        stopAll();
        startServer("s0", 5, 2);
        EmbeddedCluster.await(
                TIMEOUT, () -> recover().exitCode() == 0, () -> recover().err());
        assertThat(recover("--apply").exitsWith(0).out()).contains("at " + addresses(2));
        startManager("m0", 2);
        checkServes(client);
        assertThat(Objects.requireNonNull(managers.get("m0")).state().level()).isEqualTo(FeatureLevel.HIGHEST);

        // The copy is a majority of the replaced group, and knows no server's present address.
        startManager("m0-copy", 0, 2);
        Objects.requireNonNull(managers.get("m0-copy")).gone().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private CommandOutput recover(String... options) {
        Stream<Object> command = Stream.of(
                "manager", "recover", "--data", root.resolve("m0"), "--endpoints", addresses(5), "--timeout", "60s");
        return CommandOutput.of(Stream.concat(command, Stream.of(options)).toArray());
    }

    private static void isRefusedAsCopy(Throwable failure) {
        assertThat(failure)
                .isInstanceOfSatisfying(
                        RingKvException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ADDRESS_CHANGED))
                .hasMessageContaining("is already running at");
    }

    /** Waits until all know the present addresses and all replicas are healthy, then reads and changes every key. */
    private void checkServes(RingKvClient client) {
        BlockingRingKvClient calls = client.blocking();
        List<String> running = new ArrayList<>();
        managers.values()
                .forEach(manager ->
                        running.add(manager.self().id() + "@" + manager.self().raftAddress()));
        servers.values()
                .forEach(server ->
                        running.add(server.id() + "@" + server.addresses().raft()));
        EmbeddedCluster.await(
                TIMEOUT,
                () -> servers.values().stream()
                        .allMatch(server -> listedBy(server).containsAll(running)),
                () -> running + " are listed as "
                        + servers.values().stream()
                                .map(NewAddressesIT::listedBy)
                                .toList());
        EmbeddedCluster.await(
                TIMEOUT, () -> ClusterProbe.problem(calls) == null, () -> String.valueOf(ClusterProbe.problem(calls)));
        round++;
        for (int i = 0; i < KEYS; i++) {
            Bytes key = Bytes.utf8("key" + i);
            assertThat(calls.increment(key, 1, WriteOptions.defaults().withTimeout(TIMEOUT))
                            .value())
                    .isEqualTo(round);
            assertThat(calls.get(key, ReadOptions.defaults().withTimeout(TIMEOUT))
                            .value())
                    .isPresent();
        }
        assertThat(servers.values()).noneMatch(server -> server.failure().isDone());
        assertThat(managers.values()).noneMatch(manager -> manager.failure().isDone());
    }

    private static List<String> listedBy(ServerProcess server) {
        ShardMap map = server.shardMap();
        return map == null
                ? List.of()
                : Stream.concat(
                                map.managers().stream().map(record -> record.id() + "@" + record.raftAddress()),
                                map.servers().stream().map(record -> record.id() + "@" + record.raftAddress()))
                        .toList();
    }

    private void startManager(String directory, int slot, int... join) {
        int port = portOf(slot);
        managers.put(
                directory,
                ManagerProcess.start(ManagerConfig.local(root.resolve(directory))
                        .withPorts(port, port + 1, port + 2)
                        .withLiveness(new LivenessLimits(500, suspectMillis, 600_000))
                        .withJoin(join.length == 0 ? List.of() : HostPort.parseList(addresses(join)))));
    }

    private void startServer(String directory, int slot, int... join) {
        Map<String, String> flags = Map.of(
                "data", root.resolve(directory).toString(),
                "base-port", Integer.toString(portOf(slot)),
                "join", addresses(join),
                "event-loop-threads", "1",
                "memory.budget", "64MiB");
        servers.put(
                directory,
                ServerProcess.start(ServerConfig.of(
                        new ConfigLoader(ServerSettings.all()).flags(flags).load())));
    }

    private RingKvClient connect(int... slots) {
        return RingKvClient.connect(ClientOptions.of(addresses(slots)));
    }

    private int portOf(int slot) {
        return basePort + 5 * slot;
    }

    private String addresses(int... slots) {
        return IntStream.of(slots).mapToObj(slot -> "127.0.0.1:" + portOf(slot)).collect(Collectors.joining(","));
    }

    private void copy(String from, String to) throws IOException {
        Path source = root.resolve(from);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, root.resolve(to).resolve(source.relativize(file)));
            }
        }
    }
}
