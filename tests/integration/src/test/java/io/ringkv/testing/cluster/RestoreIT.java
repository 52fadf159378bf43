package io.ringkv.testing.cluster;

import static io.ringkv.rpc.OperationType.OPERATION_TYPE_END_RESTORE;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_LOAD;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_SCAN_LOADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.SourceTree;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.restore.Restore;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores the backup that pins format 1. */
final class RestoreIT {
    private static final Path FORMAT_1 = SourceTree.path("client/library/src/test/resources/backup-format-1");
    private static final Progress SILENT = Progress.NONE;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Backup backup = Backup.check(FORMAT_1, SILENT);

    private record Call(ShardId shard, OperationType type, MessageLite body) {}

    @Test
    void shardsStayClosedUntilARunHasVerifiedAllOfThem(@TempDir Path directory) {
        Manifest manifest = backup.manifest();
        EmbeddedClusterOptions options =
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(2);
        try (EmbeddedCluster cluster =
                EmbeddedCluster.startForRestore(options, manifest.id(), manifest.restoreRevision())) {
            BlockingRingKvClient client = cluster.client().blocking();
            ShardId first = client.locate(Bytes.utf8("plain")).shard().id();
            assertClosed(cluster, first);

            assertThatThrownBy(() -> restore(
                            cluster,
                            UnaryOperator.identity(),
                            users -> users.toBuilder().clearRoles().build()))
                    .hasMessageStartingWith("RESTORE_MISMATCH")
                    .hasMessageContaining("users and roles");
            assertThatThrownBy(() -> restore(cluster, RestoreIT::withWrongVersions))
                    .hasMessageStartingWith("RESTORE_MISMATCH");
            assertThatThrownBy(() -> restore(cluster, call -> killIf(call.type == OPERATION_TYPE_SCAN_LOADED, call)))
                    .hasMessage("killed");
            cluster.kill("s1");
            cluster.restoreAll();
            assertClosed(cluster, first);

            Map<ShardId, MessageLite> loads = new ConcurrentHashMap<>();
            restore(cluster, call -> {
                if (call.body instanceof LoadOp load && load.getEntriesCount() > 0) {
                    loads.put(call.shard, call.body);
                }
                // As if the command were killed after it has opened only the first shard.
                return call.type == OPERATION_TYPE_END_RESTORE ? new Call(first, call.type, call.body) : call;
            });
            assertThat(StoreMetrics.installs(cluster))
                    .as("restored through the log, because these calls cannot connect to a server")
                    .isZero();
            assertThat(client.get("plain", LongTimeouts.READ).entry())
                    .contains(new KeyValue(Bytes.utf8("plain"), Bytes.utf8("value"), 3, 8, 2));
            assertThat(client.put("plain", "newer", LongTimeouts.WRITE).revision())
                    .isGreaterThan(1001 + (1L << 40));
            assertThat(Shards.of(cluster.client())
                            .call(
                                    first,
                                    OPERATION_TYPE_LOAD,
                                    loads.getOrDefault(first, LoadOp.getDefaultInstance()),
                                    TIMEOUT))
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("RESTORE_ENDED");

            assertThat(bootstrap(cluster, FORMAT_1).exitsWith(0).err()).contains("Restored and verified 5 records");
            assertThat(bootstrap(cluster, FORMAT_1).exitsWith(0).err()).contains("nothing was changed");
            assertThat(command(cluster, "scan", "--snapshot", "--start", "e", "--end", "q", "--limit", "9")
                            .exitsWith(0)
                            .out()
                            .lines())
                    .containsExactly("empty\t", "expiring\tsoon", "gr\u00fc\u00df\t\u65e5\u672c", "plain\tnewer");
            assertTtlRuns(client);

            Path other = directory.resolve("other");
            command(cluster, "backup", "create", other.toString()).exitsWith(0);
            assertThat(bootstrap(cluster, other).exitsWith(4).err()).contains("not created from this backup");
        }
    }

    private static void assertTtlRuns(BlockingRingKvClient client) {
        Duration day = Duration.ofDays(1);
        EmbeddedCluster.await(
                TIMEOUT, () -> remaining(client).compareTo(day) < 0, () -> "the TTL stays at " + remaining(client));
        assertThat(remaining(client)).isGreaterThan(day.minusHours(1));
    }

    private static Duration remaining(BlockingRingKvClient client) {
        return client.expiry(Bytes.utf8("expiring")).orElseThrow().remaining().orElseThrow();
    }

    @Test
    void usersAndTheirRightsAreRestoredWithTheData(@TempDir Path directory) throws IOException {
        EmbeddedClusterOptions options =
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1);
        Path secured = directory.resolve("backup");
        Path admin = directory.resolve("admin");
        Path alice = directory.resolve("alice");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            cluster.client().blocking().put("alice/key", "secret", LongTimeouts.WRITE);
            Files.writeString(
                    alice, cluster.addUser("alice", "alice/").authorization().replace("Bearer ", ""));
            Files.writeString(
                    admin, cluster.enableAuthentication().authorization().replace("Bearer ", ""));

            command(cluster, "backup", "create", secured.toString(), "--token-file", alice.toString())
                    .exitsWith(7);
            command(cluster, "scan", "alice/", "--snapshot", "--token-file", alice.toString())
                    .exitsWith(0);
            command(cluster, "scan", "bob/", "--snapshot", "--token-file", alice.toString())
                    .exitsWith(7);
            command(cluster, "backup", "create", secured.toString(), "--token-file", admin.toString())
                    .exitsWith(0);
        }
        Manifest manifest = Backup.check(secured, SILENT).manifest();
        try (EmbeddedCluster cluster =
                EmbeddedCluster.startForRestore(options, manifest.id(), manifest.restoreRevision())) {
            String manager = cluster.manager("m1").self().clientAddress();
            assertThat(bootstrap(cluster, secured).exitsWith(7).err()).contains("an admin of the backup");
            CommandOutput.of(
                            "cluster",
                            "bootstrap",
                            "--managers",
                            manager,
                            "--servers",
                            1,
                            "--restore",
                            secured,
                            "--token-file",
                            admin)
                    .exitsWith(0);
            assertThat(StoreMetrics.installs(cluster))
                    .as("restored as whole tables")
                    .isOne();

            command(cluster, "get", "alice/key").exitsWith(7);
            command(cluster, "get", "bob/key", "--token-file", alice.toString()).exitsWith(7);
            assertThat(command(cluster, "get", "alice/key", "--token-file", alice.toString())
                            .exitsWith(0)
                            .out())
                    .contains("secret");
        }
        assertThat(CommandOutput.of("backup", "verify", secured).exitsWith(0).out())
                .contains("users and roles");
    }

    @Test
    void verifyRestoresIntoATemporaryCluster() {
        assertThat(CommandOutput.of("backup", "verify", FORMAT_1).exitsWith(0).out())
                .contains(
                        "Restored and read back 5 records",
                        backup.manifest().digest().hex());
    }

    @Test
    void aDamagedBackupIsRefusedBeforeAClusterIsCreated(@TempDir Path directory) throws IOException {
        for (String name : List.of("manifest", "users.data", "shard-2.data")) {
            Files.copy(FORMAT_1.resolve(name), directory.resolve(name));
        }
        // No manager is asked, so none needs to run.
        Object[] restore = {
            "cluster",
            "bootstrap",
            "--managers",
            "127.0.0.1:" + ClusterPorts.freeBase("127.0.0.1"),
            "--restore",
            directory
        };

        assertThat(CommandOutput.of(restore).exitsWith(74).err()).contains("BACKUP_INCOMPLETE", "shard-1.data");
        Files.writeString(directory.resolve("shard-1.data"), "");
        assertThat(CommandOutput.of(restore).exitsWith(74).err()).contains("BACKUP_DAMAGED", "shard-1.data");
    }

    /** Asks the server directly, because a client would retry until its timeout. */
    private static void assertClosed(EmbeddedCluster cluster, ShardId shard) {
        ByteString key = ByteString.copyFromUtf8("plain");
        Map<OperationType, MessageLite> operations = Map.of(
                OperationType.OPERATION_TYPE_GET, GetOp.newBuilder().setKey(key).build(),
                OperationType.OPERATION_TYPE_PUT, PutOp.newBuilder().setKey(key).build(),
                OperationType.OPERATION_TYPE_SCAN, ScanOp.getDefaultInstance(),
                OperationType.OPERATION_TYPE_HOLD, HoldOp.getDefaultInstance());
        try (EventLoops loops = EventLoops.start(1, "direct");
                ChannelCache channels = new ChannelCache(loops, 1)) {
            KvGrpc.KvBlockingStub server = KvGrpc.newBlockingStub(
                    channels.to(HostPort.parse(cluster.server("s1").addresses().client())));
            operations.forEach((type, body) -> {
                for (Consistency level : List.of(Consistency.CONSISTENCY_LINEARIZABLE, Consistency.CONSISTENCY_STALE)) {
                    ExecuteRequest request = ExecuteRequest.newBuilder()
                            .setRequest(Request.newBuilder()
                                    .setShard(shard.value())
                                    .setIncarnation(1)
                                    .setType(type)
                                    .setConsistency(level)
                                    .setClientId(ByteString.copyFromUtf8("0123456789abcdef"))
                                    .setSequence(1)
                                    .setBody(body.toByteString()))
                            .build();
                    Supplier<ErrorCode> answer = () ->
                            ErrorCode.ofWire(server.execute(request).getReply().getCode());
                    // After a restart, the status may be ahead of the replica.
                    EmbeddedCluster.await(
                            TIMEOUT,
                            () -> {
                                ErrorCode code = answer.get();
                                assertThat(code).isNotIn(ErrorCode.OK, ErrorCode.KEY_NOT_FOUND);
                                return code == ErrorCode.RESTORING;
                            },
                            () -> type + " gets " + answer.get());
                }
            });
        }
    }

    private static Call withWrongVersions(Call call) {
        if (!(call.body instanceof LoadOp load)) {
            return call;
        }
        LoadOp.Builder changed = load.toBuilder();
        changed.getEntriesBuilderList().forEach(entry -> entry.setVersion(1));
        return new Call(call.shard, call.type, changed.build());
    }

    private static Call killIf(boolean condition, Call call) {
        if (condition) {
            throw new IllegalStateException("killed");
        }
        return call;
    }

    private void restore(EmbeddedCluster cluster, UnaryOperator<Call> change) {
        restore(cluster, change, UnaryOperator.identity());
    }

    private void restore(EmbeddedCluster cluster, UnaryOperator<Call> change, UnaryOperator<AccessRules> readUsers) {
        Shards real = Shards.of(cluster.client());
        Shards changed = new Shards() {
            @Override
            public KeyspaceCalls keyspace(String name, Duration timeout) {
                throw new AssertionError("This backup has no keyspaces.");
            }

            @Override
            public AccessRules users(Duration timeout) {
                return readUsers.apply(real.users(timeout));
            }

            @Override
            public void installUsers(AccessRules rules, Duration timeout) {
                real.installUsers(rules, timeout);
            }

            @Override
            public ShardMap map() {
                return real.map();
            }

            @Override
            public CompletableFuture<Reply> call(
                    ShardId shard, OperationType type, MessageLite body, Duration timeout) {
                Call call = change.apply(new Call(shard, type, body));
                return real.call(call.shard, call.type, call.body, timeout);
            }
        };
        new Restore(backup, changed, TIMEOUT, SILENT).run();
    }

    private static CommandOutput bootstrap(EmbeddedCluster cluster, Path from) {
        String manager = cluster.manager("m1").self().clientAddress();
        return CommandOutput.of("cluster", "bootstrap", "--managers", manager, "--servers", 1, "--restore", from);
    }

    private static CommandOutput command(EmbeddedCluster cluster, String... words) {
        return CommandOutput.of(Stream.concat(Stream.of(words), Stream.of("--endpoints", cluster.endpoints()))
                .toArray());
    }
}
