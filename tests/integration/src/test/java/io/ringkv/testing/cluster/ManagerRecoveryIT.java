package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.rpc.AddVoter;
import io.ringkv.rpc.FenceShard;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.PrepareReplica;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.VoterAddress;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.testing.process.ClusterPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One cluster loses its managers twice: first with a survivor that is behind, then with none. A client stays connected.
 */
@Tag("system")
final class ManagerRecoveryIT {
    private static final Duration WAIT = Duration.ofSeconds(90);
    private static final long GENERATION = 1_000_000_000L;
    private static final int KEYS = 20;

    @Test
    void rebuildsTheGroupFromASurvivorAndThenFromTheServersAlone(@TempDir Path directory) {
        EmbeddedClusterOptions options = new EmbeddedClusterOptions(
                3, 3, 2, 2, directory, Duration.ofMinutes(10), 300, 600, Map.of(), false, false, false);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            BlockingRingKvClient client = cluster.client().blocking();
            IntStream.range(0, KEYS).forEach(i -> client.put(key(i), key(i), LongTimeouts.WRITE));

            recoverFromSurvivor(cluster, directory);
            recoverFromServers(cluster, directory);

            client.put(key(KEYS), key(KEYS), LongTimeouts.WRITE);
            IntStream.rangeClosed(0, KEYS)
                    .forEach(i -> assertThat(
                                    client.get(key(i), LongTimeouts.READ).value())
                            .contains(key(i)));
        }
    }

    private static void recoverFromSurvivor(EmbeddedCluster cluster, Path directory) {
        await(
                "a pause",
                () -> op(cluster, "pause")
                        && cluster.manager("m1").state().operations().paused());
        ShardMap map = cluster.manager("m1").state().shardMap();
        List.of("m1", "m2", "m3").forEach(cluster::kill);
        // What no manager has logged: one shard has gained a voter, and the other has a replica that waits to become
        // one.
        ShardRecord grown = map.shards().get(0);
        ShardRecord prepared = map.shards().get(1);
        addVoter(cluster, grown, prepare(cluster, grown));
        ServerProcess waiting = prepare(cluster, prepared);

        Path m1 = directory.resolve("m1");
        assertThat(recover(cluster, m1).exitsWith(0).out())
                .contains("the survivor's log", "settles whether " + waiting.label(), "Nothing was changed");
        assertThat(servers(cluster)).allMatch(server -> server.replicas().managerTerm() < GENERATION);
        recover(cluster, m1, "--apply").exitsWith(0);
        assertThat(servers(cluster)).allMatch(server -> server.replicas().managerTerm() == GENERATION);

        cluster.restart("m1");
        cluster.restart("m2");
        ManagerProcess manager = cluster.manager("m1");
        await(
                "the waiting replica is deleted",
                () -> reports(waiting, prepared)
                        .allMatch(report -> report.getLedgerState() == LedgerState.LEDGER_STATE_REMOVED));
        assertThat(manager.state().operations().paused()).isTrue();
        await(
                "the added voter is published",
                () -> manager.state().requireShard(grown.id()).record().voters().size() == 3);

        await("the old member is dismissed", cluster.manager("m2").gone()::isDone);
        cluster.kill("m2");
        cluster.restart("m2");
        await("operations are resumed", () -> op(cluster, "resume"));
        await(
                "it joins under a new id",
                () -> manager.state().managers().members().size() == 2);
        await(
                "the extra voter is removed",
                () -> manager.state().requireShard(grown.id()).record().voters().size() == 2);
    }

    private static void recoverFromServers(EmbeddedCluster cluster, Path directory) {
        Path m9 = directory.resolve("m9");
        int port = ClusterPorts.freeBase("127.0.0.1");
        await(
                "a plan is refused because of a leader",
                () -> recover(cluster, m9, "--base-port", port).err().contains("has a leader"));
        List.of("m1", "m2", "s3").forEach(cluster::kill);

        assertThat(recover(cluster, m9, "--base-port", port, "--apply")
                        .exitsWith(10)
                        .err())
                .contains("--without s3");
        assertThat(m9).doesNotExist();
        assertThat(recover(
                                cluster,
                                m9,
                                "--base-port",
                                port,
                                "--label",
                                "m9",
                                "--without",
                                "s3",
                                "--apply",
                                "-o",
                                "json")
                        .exitsWith(0)
                        .out())
                .containsPattern("\"applied\" *: *true");

        // The whole old group returns, with the server that was not fenced. No server knows the new manager's address.
        List.of("m9", "m1", "m2", "s3").forEach(cluster::restart);
        await(
                "the old leader gives up",
                () -> Stream.of("m1", "m2")
                        .anyMatch(name -> cluster.manager(name).gone().isDone()));
        boolean isFirst = cluster.manager("m1").gone().isDone();
        cluster.kill(isFirst ? "m1" : "m2");
        await(
                "the other old member is dismissed",
                cluster.manager(isFirst ? "m2" : "m1").gone()::isDone);
        cluster.kill(isFirst ? "m2" : "m1");

        await(
                "all servers follow the new group",
                () -> servers(cluster).stream()
                        .map(ServerProcess::shardMap)
                        .allMatch(map -> map != null && map.ringEpoch() >= 2 * GENERATION));
        cluster.awaitReady(WAIT);
        assertThat(cluster.manager("m9").state().level()).isEqualTo(FeatureLevel.HIGHEST);
        assertThat(cluster.manager("m9").leadership().term()).isGreaterThan(2 * GENERATION);
    }

    /**
     * Fences the shard and prepares a replica on the server that has none, as a manager does before it adds a voter.
     */
    private static ServerProcess prepare(EmbeddedCluster cluster, ShardRecord shard) {
        ServerProcess target = servers(cluster).stream()
                .filter(server -> !shard.voters().contains(server.id()))
                .findFirst()
                .orElseThrow();
        Instruction fence =
                about(shard).setFence(FenceShard.getDefaultInstance()).build();
        ReplicaReport leader =
                instructLeader(cluster, shard, fence, report -> report.getReplicaEpoch() == fence.getReplicaEpoch());
        Instruction prepare = about(shard)
                .setPrepare(PrepareReplica.newBuilder()
                        .setTermFloor(leader.getTerm())
                        .setConfigurationIndex(leader.getConfigurationIndex())
                        .setRange(ShardMapMessages.toMessage(shard.range()))
                        .setRangeEpoch(shard.rangeEpoch())
                        .setLevel(leader.getLevel()))
                .build();
        await("a prepared replica", () -> {
            target.replicas().obey(target.replicas().managerTerm(), prepare);
            return reports(target, shard)
                    .anyMatch(report -> report.getLifeCycle().equals("STARTING"));
        });
        return target;
    }

    private static void addVoter(EmbeddedCluster cluster, ShardRecord shard, ServerProcess target) {
        AddVoter.Builder add = AddVoter.newBuilder()
                .setVoter(VoterAddress.newBuilder()
                        .setServerId(target.id().value())
                        .setRaftAddress(target.addresses().raft()))
                .addAllExpectedVoters(
                        shard.voters().stream().map(ServerId::value).toList());
        instructLeader(
                cluster,
                shard,
                about(shard).setAddVoter(add).build(),
                report -> report.getVotersCount() == 3
                        && report.getConfigurationCommitted()
                        && !report.getConfigurationTransitional());
    }

    private static ReplicaReport instructLeader(
            EmbeddedCluster cluster, ShardRecord shard, Instruction instruction, Predicate<ReplicaReport> isDone) {
        List<ReplicaReport> done = new ArrayList<>();
        await(instruction.getActionCase().name(), () -> {
            for (ServerProcess server : servers(cluster)) {
                reports(server, shard).filter(ReplicaReport::getLeaderReady).forEach(report -> {
                    if (isDone.test(report)) {
                        done.add(report);
                    } else {
                        server.replicas().obey(server.replicas().managerTerm(), instruction);
                    }
                });
            }
            return !done.isEmpty();
        });
        return done.get(0);
    }

    private static Instruction.Builder about(ShardRecord shard) {
        return Instruction.newBuilder()
                .setShard(shard.id().value())
                .setGroupId(IdMessages.toBytes(shard.group()))
                .setIncarnation(shard.incarnation())
                .setReplicaEpoch(100)
                .setOperation(100);
    }

    private static Stream<ReplicaReport> reports(ServerProcess server, ShardRecord shard) {
        return server.replicas().reports().stream()
                .filter(report -> report.getShard() == shard.id().value());
    }

    private static List<ServerProcess> servers(EmbeddedCluster cluster) {
        return cluster.runningServers().stream().map(cluster::server).toList();
    }

    private static boolean op(EmbeddedCluster cluster, String verb) {
        return CommandOutput.of("op", verb, "--endpoints", cluster.endpoints()).exitCode() == 0;
    }

    private static CommandOutput recover(EmbeddedCluster cluster, Path data, Object... words) {
        String server = cluster.server("s1").addresses().client();
        return CommandOutput.of(Stream.concat(
                        Stream.of("manager", "recover", "--data", data, "--endpoints", server, "--timeout", "60s"),
                        Stream.of(words))
                .toArray());
    }

    private static void await(String what, BooleanSupplier condition) {
        EmbeddedCluster.await(WAIT, condition, () -> what);
    }

    private static Bytes key(int number) {
        return Bytes.utf8("key " + number);
    }
}
