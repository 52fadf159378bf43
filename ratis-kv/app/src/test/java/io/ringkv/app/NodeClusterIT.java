package io.ringkv.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.Backups;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.Await;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.health.ClusterConflict;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.node.NodeProcess;
import io.ringkv.node.NodeSettings;
import io.ringkv.process.HostName;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ManagerGrpc;
import io.ringkv.rpc.ManagerJoinRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes in one JVM. */
final class NodeClusterIT {
    private static final ReadOptions HASTY = ReadOptions.defaults().withTimeout(Duration.ofMillis(500));

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private final Map<Integer, NodeProcess> nodes = new HashMap<>();
    private final int basePort = freePorts();

    @AfterEach
    void stopAll() {
        List.copyOf(nodes.keySet()).forEach(this::stop);
    }

    @Test
    void oneNodeGrowsToThreeAndRejoinsWhenEmptiedAlthoughItHasNoPeers() throws IOException {
        start(0, "initial.wait", "0s");
        put(0);
        stop(0);
        start(0);
        start(1, "join", address(0));
        start(2, "join", address(1));
        ClusterStatus grown = awaitWhole(2);

        ServerId former = server(0).id();
        empty(0);
        start(0, "initial.wait", "30s");

        ClusterStatus repaired = awaitWhole(0);
        assertThat(repaired.getClusterId()).isEqualTo(grown.getClusterId());
        assertThat(server(0).id()).isNotEqualTo(former);
        assertThat(server(0).label()).isEqualTo("n0");
        assertThat(server(0).metrics().scrape().toCompletableFuture().join())
                .contains("role=\"node\"", "\nringkv_manager_is_leader ", "\nringkv_replicas{");
        assertHasValue(0);
    }

    /** As an orchestrator does it, which knows only the probe. */
    @Test
    void nodesCanBeEmptiedOneAfterAnotherAsSoonAsTheyAreReady() throws IOException {
        IntStream.range(0, 3).forEach(this::startPeer);
        IntStream.range(0, 3).forEach(node -> Await.until(() -> isReady(node)));
        put(0);

        for (int node = 0; node < 3; node++) {
            int emptied = node;
            empty(emptied);
            startPeer(emptied);
            Await.until("a ready node", () -> isReady(emptied), () -> readiness(emptied));

            ClusterStatus status = awaitStatus(emptied, ClusterStatus::getComplete);
            assertThat(status.getShardsList())
                    .isNotEmpty()
                    .allMatch(shard -> shard.getCommittedVotersList()
                            .contains(server(emptied).id().value()));
            assertThat(status.getManagersList()).hasSize(3).noneMatch(manager -> manager.getStandby());
            assertThat(command("node maintenance --plan n" + (emptied + 1) % 3 + " on"))
                    .startsWith("0 ");
        }
        assertHasValue(0);
    }

    private boolean isReady(int node) {
        return readiness(node).startsWith("HTTP/1.1 200");
    }

    @Test
    void twoEmptiedNodesWaitForTheThirdAndTakeItsCluster() throws IOException {
        IntStream.range(0, 3).forEach(this::startPeer);
        put(0);
        ClusterId cluster = IdMessages.clusterId(awaitWhole(2).getClusterId());
        stop(2);
        empty(0);
        empty(1);

        startPeer(0);
        startPeer(1);
        assertThat(identify(0).getFormation().getUnclaimed()).isTrue();
        startPeer(2);

        for (int emptied : List.of(0, 1)) {
            Await.until(() -> server(emptied).shardMap() != null);
            assertThat(Objects.requireNonNull(server(emptied).shardMap()).cluster())
                    .isEqualTo(cluster);
        }
        BootstrapRequest another = BootstrapRequest.newBuilder()
                .setAdaptiveDefaults(true)
                .addManagerAddresses(address(0))
                .setSettings(io.ringkv.rpc.ClusterSettings.newBuilder().setExpectedServers(1))
                .build();
        assertThatThrownBy(() ->
                        call(0, channel -> ManagerGrpc.newBlockingStub(channel).bootstrap(another)))
                .hasMessageContaining("This node belongs to cluster " + cluster);
    }

    /** Each node stops as soon as it is removed, and the one that leads the managers goes first. */
    @Test
    void nodesHaveOneNameAndShrinkToOneThatWorks() {
        start(0, "initial.wait", "0s", "label", "");
        put(0);
        start(1, "join", address(0), "label", "");
        start(2, "join", address(0), "label", "");
        ClusterStatus whole = awaitWhole(2);
        String host = HostName.of(address(0));
        List<String> names =
                IntStream.range(0, 3).mapToObj(node -> server(node).label()).toList();
        assertThat(names).containsExactlyInAnyOrder(host, host + "-2", host + "-3");
        assertThat(whole.getManagersList())
                .allSatisfy(manager -> assertThat(manager.getManager().getClientAddress())
                        .isEqualTo(address(names.indexOf(manager.getManager().getLabel()))));

        assertThat(command("node drain " + names.get(0))).startsWith("10 ").contains("replication factor of 3");
        assertThat(command("cluster set replication-factor 1 --wait")).startsWith("0 ");
        for (int node : List.of(0, 1)) {
            assertThat(command("node remove " + names.get(node)))
                    .startsWith("10 ")
                    .contains("Drain it first");
            assertThat(command("node drain --wait " + names.get(node))).startsWith("0 ");
            assertThat(command("node remove " + names.get(node))).startsWith("0 ");
            stop(node);
        }

        assertThat(command("status --wait ready"))
                .startsWith("0 ")
                .contains("Managers  1 of 1", " and the manager group");
        assertThat(command("node drain localhost")).startsWith("10 ").contains(names.get(2));
        assertThat(command("op pause")).startsWith("0 ");
        assertHasValue(2);
    }

    /** Runs a command against the third node, and returns its exit code and output. */
    private String command(String words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CliContext context = new CliContext(
                InputStream.nullInputStream(),
                out,
                out,
                Map.of("RINGKV_ENDPOINTS", address(2)),
                false,
                false,
                RingKvClient::connect,
                false);
        int code = Main.run(context, (words + " --timeout 2m").split(" ", -1));
        return code + " " + out.toString(UTF_8);
    }

    @Test
    void aWaitingNodeNamesTheMissingAddressesToClientsAndProbes() {
        startPeer(0);
        assertWaits(0, address(1) + ", " + address(2) + " do not answer");

        start(2, "join", address(1));
        assertWaits(2, "It asks " + address(1) + " (");
    }

    private void assertWaits(int node, String reason) {
        Await.until(() -> identify(node).getWaiting().getMessage().contains(reason));
        try (BlockingRingKvClient client = BlockingRingKvClient.connect(address(node))) {
            Await.until(() -> failureOf(() -> client.get("hello", HASTY)).contains(reason));
            assertThat(failureOf(() -> client.status(HASTY)))
                    .contains(reason)
                    .doesNotContain("cluster bootstrap", "not affected");
        }
        assertThat(readiness(node)).contains("[-]joined failed", reason);
    }

    @Test
    void nodesThatWereTriedAloneRaiseAnAlarmAndJoinOnceOneClusterIsLeft() throws IOException {
        start(0, "initial.wait", "0s");
        start(1, "initial.wait", "0s");
        put(0);
        awaitStatus(1, status -> ClusterHealth.of(status).whyNotReady() == null);
        String kept = server(0).clusterId() + " at " + address(0) + " has 1 key";
        String other = server(1).clusterId() + " at " + address(1) + " has 0 keys";
        stopAll();

        IntStream.range(0, 3).forEach(this::startPeer);

        awaitStatus(0, status -> ClusterConflict.reportedIn(status).orElse("").contains(kept + "; " + other));
        assertThat(server(0).metrics().scrape().toCompletableFuture().join())
                .contains("\nringkv_conflicting_clusters 1");
        Await.until(() -> identify(2).getWaiting().getMessage().contains("different clusters"));
        assertThat(server(2).shardMap()).isNull();
        try (BlockingRingKvClient client = BlockingRingKvClient.connect(address(0) + "," + address(1))) {
            Await.until(() -> failureOf(() -> client.get("hello", HASTY)).contains(kept));
            assertThat(failureOf(() -> client.status(HASTY)))
                    .startsWith("WRONG_CLUSTER")
                    .contains(other);
        }

        empty(1);
        startPeer(1);

        awaitWhole(0);
        awaitStatus(0, status -> ClusterConflict.reportedIn(status).isEmpty());
        assertHasValue(2);
    }

    /** The old address still leads to the node, so the others keep reaching it there. */
    @Test
    void aNodeChangesFromItsNameToItsIpAddress() {
        startPeer(0);
        startPeer(1);
        start(2, "peers", allPeers(), "initial.wait", "0s", "listen-host", "127.0.0.1", "advertise-host", "localhost");
        awaitWhole(0);
        // Without a manager leader, no announcement of the stop outlasts the restart.
        stopAll();

        IntStream.range(0, 3).forEach(this::startPeer);

        awaitStatus(0, status -> status.getComplete() && !status.toString().contains("localhost"));
        awaitWhole(0);
    }

    @Test
    void peersRestoreTheBackupThatOneOfThemHasAndOnlyOnce() throws IOException {
        Path backup = directory.resolve("backup");
        start(0, "initial.wait", "0s");
        put(0);
        try (RingKvClient client = RingKvClient.connect(address(0))) {
            Backups.create(client, backup, Duration.ofSeconds(30));
        }
        stop(0);
        start(0, "restore", backup.toString());
        Await.until(() -> server(0).failure().isDone());
        assertThat(server(0).failure().join()).hasMessageContaining("not formed for a backup");
        empty(0);
        assertThatThrownBy(() -> start(2, "restore", directory.resolve("none").toString()))
                .hasMessageContaining("none");

        startPeer(0);
        startPeer(1);
        start(2, "peers", allPeers(), "initial.wait", "0s", "restore", backup.toString());

        awaitWhole(0);
        awaitStatus(
                0,
                status -> ClusterHealth.of(status).whyNotReady() == null
                        && status.getShardsList().stream().noneMatch(ShardStatus::getRestoring));
        assertHasValue(0);

        stop(2);
        DurableFiles.deleteTree(backup);
        start(2, "peers", allPeers(), "restore", backup.toString());
        awaitWhole(2);
        assertThat(server(2).failure()).isNotDone();
    }

    private String allPeers() {
        return String.join(",", address(2), address(0), address(1));
    }

    private static String failureOf(Runnable call) {
        return String.valueOf(
                catchThrowableOfType(RingKvException.class, call::run).getMessage());
    }

    private String readiness(int node) {
        URI probe = URI.create("http://" + server(node).gateway().addresses().get("http") + "/readyz");
        try (Socket socket = new Socket(probe.getHost(), probe.getPort())) {
            socket.getOutputStream()
                    .write("GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void theAdvertisedPortMovesNoListener() {
        start(0, "join", address(1), "advertise-port", Integer.toString(basePort + 20));

        assertThat(identify(0).getManager().getClientAddress()).isEqualTo(address(2));
        assertThat(server(0).gateway().addresses()).containsEntry("http", "127.0.0.1:" + (basePort + 3));
    }

    /**
     * Two nodes have accepted a bootstrap when all stop. If one of them loses its data, the bootstrap cannot be
     * resumed.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInterruptedFormationEndsInOneCluster(boolean losesData) throws IOException {
        ManagerJoinRequest.Builder join = ManagerJoinRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(new ClusterId(UUID.randomUUID())))
                .setGroupId(IdMessages.toBytes(new GroupId(UUID.randomUUID())))
                .setSettings(io.ringkv.rpc.ClusterSettings.newBuilder()
                        .setExpectedServers(3)
                        .setShards(1)
                        .setReplicationFactor(3)
                        .setAutoSplit(true));
        for (int node = 0; node < 3; node++) {
            start(node, "join", address(0));
            join.addManagers(identify(node).getManager());
        }
        for (int node : List.of(0, 1)) {
            var unused =
                    call(node, channel -> ManagerGrpc.newBlockingStub(channel).join(join.build()));
        }
        if (losesData) {
            empty(1);
        }
        stopAll();

        IntStream.range(0, 3).forEach(this::startPeer);

        assertThat(awaitWhole(0).getClusterId().equals(join.getClusterId())).isEqualTo(!losesData);
    }

    private void startPeer(int node) {
        start(node, "peers", allPeers(), "initial.wait", "0s");
    }

    private void start(int node, String... settings) {
        Map<String, String> flags = new HashMap<>(Map.of(
                "data",
                directory.resolve("n" + node).toString(),
                "label",
                "n" + node,
                "base-port",
                Integer.toString(basePort + 10 * node),
                "initial.shards",
                "1",
                "stop-timeout",
                "200ms",
                "memory.budget",
                "64MiB"));
        for (int i = 0; i < settings.length; i += 2) {
            flags.put(settings[i], settings[i + 1]);
        }
        nodes.put(
                node,
                NodeProcess.start(
                        new ConfigLoader(NodeSettings.all()).flags(flags).load(), ServerParts.STANDARD));
    }

    private void stop(int node) {
        Objects.requireNonNull(nodes.remove(node)).close();
    }

    private void empty(int node) throws IOException {
        stop(node);
        DurableFiles.deleteTree(directory.resolve("n" + node));
    }

    private ServerProcess server(int node) {
        return Objects.requireNonNull(nodes.get(node)).server();
    }

    private String address(int node) {
        return "127.0.0.1:" + (basePort + 10 * node);
    }

    private void put(int node) {
        awaitStatus(node, status -> ClusterHealth.of(status).whyNotReady() == null);
        try (BlockingRingKvClient client = BlockingRingKvClient.connect(address(node))) {
            client.put("hello", "world");
        }
    }

    private void assertHasValue(int node) {
        try (BlockingRingKvClient client = BlockingRingKvClient.connect(address(node))) {
            assertThat(client.get("hello").value()).contains(Bytes.utf8("world"));
        }
    }

    /** Waits until the three running nodes are the managers, and each has a healthy replica. */
    private ClusterStatus awaitWhole(int node) {
        Set<Long> running =
                nodes.keySet().stream().map(each -> server(each).id().value()).collect(Collectors.toSet());

        return awaitStatus(
                node,
                status -> status.getManagersCount() == 3
                        && status.getManagersList().stream()
                                .allMatch(manager -> manager.getReachable() && !manager.getStandby())
                        && status.getPlaced()
                        && status.getOperationsCount() == 0
                        && status.getShardsList().stream()
                                .allMatch(shard -> shard.getHealthyReplicas() == 3
                                        && Set.copyOf(shard.getCommittedVotersList())
                                                .equals(running)));
    }

    private ClusterStatus awaitStatus(int node, Predicate<ClusterStatus> condition) {
        AtomicReference<ClusterStatus> last = new AtomicReference<>(ClusterStatus.getDefaultInstance());
        Await.until("the status", () -> condition.test(last.updateAndGet(earlier -> status(node))), last::toString);
        return Objects.requireNonNull(last.get());
    }

    private ClusterStatus status(int node) {
        try {
            return call(
                    node,
                    channel -> ClusterGrpc.newBlockingStub(channel).getStatus(GetStatusRequest.getDefaultInstance()));
        } catch (StatusRuntimeException notFormed) {
            return ClusterStatus.getDefaultInstance();
        }
    }

    private ProcessIdentity identify(int node) {
        return call(
                node, channel -> ClusterGrpc.newBlockingStub(channel).identify(IdentifyRequest.getDefaultInstance()));
    }

    private <T> T call(int node, Function<ManagedChannel, T> call) {
        return call.apply(server(node).gateway().memberChannels().to(HostPort.parse(address(node))));
    }

    /** Peers must be named before they start. This range is below the ephemeral ports and those of other tests. */
    private static int freePorts() {
        return IntStream.iterate(6_100, base -> base + 30)
                .limit(20)
                .filter(base -> IntStream.range(base, base + 30).allMatch(NodeClusterIT::isFree))
                .findFirst()
                .orElseThrow();
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }
}
