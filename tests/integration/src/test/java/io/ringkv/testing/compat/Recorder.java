package io.ringkv.testing.compat;

import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/** The steps of {@code scripts/compat/make-fixtures} that run with the release on the class path. */
final class Recorder {
    private Recorder() {}

    public static void main(String[] args) throws IOException {
        if (args[0].equals("interfaces")) {
            recordInterfaces(Path.of(args[1]), Path.of(args[2]));
            return;
        }
        if (args[0].equals("interrupt-merge")) {
            InterruptedMerge.leaveIn(Path.of(args[1]));
            return;
        }
        Path path = Path.of(args.length > 2 ? args[2] : "");
        try (RingKvClient client = RingKvClient.connect(ClientOptions.of(args[1]))) {
            switch (args[0]) {
                case "write" -> {
                    Files.write(
                            path,
                            StoredData.write(client, args[3]),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.APPEND);
                    Level2Data.write(client, args[3]);
                }
                case "kill" ->
                    Level2Data.killDuringTransactions(
                            client.blocking(),
                            Files.readAllLines(path).stream()
                                    .map(pid -> ProcessHandle.of(Long.parseLong(pid))
                                            .orElseThrow())
                                    .toList());
                case "write-nodes" -> NodeData.ofFirstNode(client).write(Integer.parseInt(args[2]));
                case "write-tenant" -> TenantData.ofFirstNode(client).write();
                case "describe-nodes" -> describeNodes(client, args[1], path);
                case "write-lagging" -> {
                    NodeData.ofFirstNode(client).writeWhileANodeIsDown();
                    describeKeys(client, path);
                }
                case "write-recovery" -> RecoveryData.ofFirstNode(client).write(Integer.parseInt(args[2]));
                case "describe-point" ->
                    Files.write(path, RecoveryData.ofFirstNode(client).describe());
                case "describe-deleted" ->
                    Files.write(path, RecoveryData.ofFirstNode(client).describeDeletedPrefix());
                case "open-snapshot" ->
                    Files.writeString(path, RecoveryData.ofFirstNode(client).openSnapshot() + "\n");
                case "pin-snapshot" -> {
                    Files.write(
                            Path.of(args[3]),
                            RecoveryData.ofFirstNode(client)
                                    .pinAndRead(Files.readString(path).strip()));
                    // From now on, only pins keep the history.
                    client.history().configure(false, Duration.ofSeconds(1)).join();
                }
                case "write-shop" -> {
                    ShopData.write();
                    Files.write(path, ShopData.describeAccess());
                }
                case "purge-nodes" -> StoredData.writeUntilShardLogsArePurged(client, path, "n");
                case "purge" -> StoredData.writeUntilLogsArePurged(client, path);
                case "describe" -> {
                    Files.write(Path.of(path + "-state.txt"), StoredData.describe(client));
                    Files.write(Path.of(path + "-level-2.txt"), Level2Data.describe(client));
                }
                default -> throw new IllegalArgumentException("unknown step: " + args[0]);
            }
        }
    }

    private static void describeKeys(RingKvClient client, Path path) throws IOException {
        NodeData data = NodeData.ofFirstNode(client);
        Files.write(Path.of(path + "-state.txt"), StoredData.describe(client));
        Files.write(Path.of(path + "-current.txt"), data.describeCurrent());
        Files.write(Path.of(path + "-history.txt"), data.describeHistory());
    }

    private static void describeNodes(RingKvClient client, String endpoints, Path path) throws IOException {
        describeKeys(client, path);
        Files.write(Path.of(path + "-json-fields.txt"), NodeData.jsonFields(endpoints));
        Files.write(
                Path.of(path + "-tenant.txt"), TenantData.ofFirstNode(client).describeContent());
        Files.write(
                Path.of(path + "-access.txt"), TenantData.ofFirstNode(client).describeAccess());
    }

    private static void recordInterfaces(Path out, Path clusterScript) throws IOException {
        Files.write(out.resolve("protocol.txt"), Interfaces.protocol());
        Files.write(out.resolve("commands.txt"), Interfaces.commands());
        Files.write(out.resolve("cluster-script.txt"), Interfaces.clusterScript(clusterScript));
        Files.write(out.resolve("codes.txt"), Interfaces.codes());
        try (GatewayInterfaces gateway = new GatewayInterfaces()) {
            Files.write(out.resolve("gateway.txt"), gateway.protocols());
            // A manager learns of the keyspace from a later heartbeat.
            EmbeddedCluster.await(
                    PortRequests.TIMEOUT,
                    () -> gateway.metrics().contains("manager ringkv_keyspace_keys gauge"),
                    () -> "the metrics of keyspaces");
            Files.write(out.resolve("metrics.txt"), gateway.metrics());
        }
        for (ApiJar api : ApiJar.values()) {
            ApiJar.write(api.classes(), out.resolve(api.fileName()));
        }
        Files.write(out.resolve("json-fields.txt"), JsonFields.collect(Files.createTempDirectory(out.getParent(), "")));
    }
}
