package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.Feature;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.mirror.MirrorOptions;
import io.ringkv.mirror.MirrorRun;
import io.ringkv.mirror.TargetCluster;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.mirror.cluster.ShardWorkers;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror process that outlives feature level 6 in its cluster. */
final class MirrorLevelIT {
    private static final KeyspaceLimits OWN_LIMITS =
            KeyspaceLimits.newBuilder().setTxnOperations(300).build();

    private final AtomicInteger level = new AtomicInteger(Feature.MIRRORS.level());

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recordsTheLineageTheFormerTenantsAndItsLimitsOnceTheLevelRises(boolean withoutUsers) {
        EmbeddedClusterOptions node = EmbeddedClusterOptions.ofNodes(1).withShards(1);
        try (EmbeddedCluster primary = EmbeddedCluster.start(node);
                EmbeddedCluster standby = EmbeddedCluster.start(node)) {
            command(primary, 0, "keyspace create shop");
            command(primary, 0, "keyspace delete shop --yes");
            command(primary, 0, "keyspace create shop");
            Thread process = new Thread(() -> runIn(standby, withoutUsers).runAll(RunningMirror.sourceOf(primary)));
            process.start();
            try {
                EmbeddedCluster.await(
                        PortClient.WAIT,
                        () -> shopIn(standby).getMirror().getBeat().hasLagMillis(),
                        () -> "the mirror");
                assertThat(livesIn(standby)).isEmpty();

                level.set(Feature.LINEAGES.level());

                EmbeddedCluster.await(
                        PortClient.WAIT,
                        () -> livesIn(standby).equals(livesIn(primary)),
                        () -> "the record that refuses the former tenant's certificates");
                assertThat(KeyspaceLives.idsOf(
                                shopIn(standby).getMirror().getSource().getLineage()))
                        .as("the ids to which a certificate may be bound")
                        .contains(shopIn(primary).getId());
                assertThat(shopIn(standby).getMirror().getOwnLimits()).isEqualTo(OWN_LIMITS);
            } finally {
                process.interrupt();
                Uninterruptibles.joinUninterruptibly(process);
            }
        }
    }

    private static KeyspaceRecord shopIn(EmbeddedCluster cluster) {
        return RunningMirror.describe(cluster, "shop");
    }

    private static List<DeletedKeyspace> livesIn(EmbeddedCluster cluster) {
        return KeyspaceRules.deleted(Shards.of(cluster.client()).users(PortClient.WAIT), "shop");
    }

    private MirrorRun runIn(EmbeddedCluster standby, boolean withoutUsers) {
        Shards shards = shardsAtLevel(standby);
        return new MirrorRun(
                new TargetCluster(
                        shards,
                        ClusterUsers.of(standby.client(), PortClient.WAIT, warning -> {}),
                        Progress.NONE,
                        new SecureRandom(),
                        PortClient.WAIT,
                        NanoClock.system()),
                new MirrorOptions(
                        1,
                        OWN_LIMITS,
                        withoutUsers,
                        false,
                        false,
                        NanoClock.system(),
                        InstantSource.system(),
                        note -> {}),
                new ShardWorkers(List.of(shards), PortClient.WAIT));
    }

    /** A new cluster starts at the highest level, so only the process is told a lower one. */
    private Shards shardsAtLevel(EmbeddedCluster cluster) {
        Shards shards = Shards.of(cluster.client());
        ShardCalls calls = Reflection.newProxy(
                ShardCalls.class,
                (proxy, method, arguments) -> method.getName().equals("level")
                        ? level.get()
                        : method.invoke(ShardCalls.of(cluster.client()), arguments));
        return Reflection.newProxy(Shards.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "map" -> atLevel(shards.map());
            case "keyspace" -> new KeyspaceCalls(calls, (String) arguments[0], PortClient.WAIT);
            default -> method.invoke(shards, arguments);
        });
    }

    private ShardMap atLevel(ShardMap map) {
        return ShardMapMessages.fromMessage(ShardMapMessages.toMessage(map).toBuilder()
                .setActiveLevel(level.get())
                .build());
    }
}
