package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.lab.sabotage.hook.ForwardingHost;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import io.ringkv.testing.cluster.StoredMembers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Migrates the killed cluster of each older release while members are missing, and kills all the others at each step.
 * In the data set {@code lagging}, the remaining majority includes a replica that lacks the last writes.
 *
 * <p>It uses the fixed ports of {@link StoredDataIT}, and therefore runs in another tier.
 */
@Tag("system")
final class MigrationIT {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    /** Long enough for several attempts, of which the last names its cause. */
    private static final Duration BRIEFLY = Duration.ofMillis(500);

    /** The servers drop SET_LEVEL for the shards with a higher number. */
    private volatile int lastShardToRaise;

    private final ServerParts parts = new ServerParts() {
        @Override
        public ReplicaHost instructed(ReplicaHost replicas, Supplier<Optional<ShardMap>> maps) {
            return new ForwardingHost(replicas) {
                @Override
                public void obey(long managerTerm, Instruction instruction) {
                    if (!instruction.hasSetLevel() || instruction.getShard() <= lastShardToRaise) {
                        super.obey(managerTerm, instruction);
                    }
                }
            };
        }
    };

    static List<Arguments> dataSets() throws IOException {
        List<Arguments> sets = new ArrayList<>();
        for (Release release : Release.inTurn(Release.all())) {
            if (Migration.isPending(release.level())) {
                sets.add(arguments(release, "killed", List.of("m2", "m3", "s1", "s3", "s4"), List.of("m1", "s2")));
            }
        }
        sets.add(arguments(Release.withLaggingNode(), "lagging", List.of("n2", "n3"), List.of("n1")));
        return sets;
    }

    @ParameterizedTest(name = "{0}, {1}")
    @MethodSource("dataSets")
    void losesNothingThroughAKillAtEachStep(
            Release release, String set, List<String> present, List<String> missing, @TempDir Path directory)
            throws IOException {
        release.unzip(set, directory, true);
        List<String> state = release.lines(set + "-state.txt");
        String endpoints = state.stream()
                .filter(line -> line.startsWith("manager "))
                .map(line -> line.split(" ", -1)[3])
                .collect(Collectors.joining(","));
        EmbeddedClusterOptions options = (set.equals("lagging")
                        ? EmbeddedClusterOptions.ofNodes(3)
                        : EmbeddedClusterOptions.ofServers(4))
                .withDirectory(directory)
                .withServerSetting(
                        "boot-id-file",
                        Files.writeString(directory.resolve("boot-id"), "fixture")
                                .toString());
        try (StoredMembers members = new StoredMembers(options, endpoints, parts);
                RingKvClient client = RingKvClient.connect(ClientOptions.of(endpoints))) {
            Collection<String> keys = killAtEachStep(members, present, client, state);

            members.start(present);
            await(
                    "the active level",
                    () -> members.managers().allMatch(each -> each.state().activeLevel() == Migration.LEVEL));
            assertThat(StoredData.keysIn(StoredData.describe(client))).isEqualTo(StoredData.keysIn(state));

            members.start(missing);
            await(
                    "the replicas of the missing members",
                    () -> migratedReplicas(members).count() == 3L * keys.size());
            // The members that were missing now have to be part of every majority.
            members.kill(List.of(present.getLast()));
            assertThat(StoredData.keysIn(StoredData.describe(client))).isEqualTo(StoredData.keysIn(state));
            keys.forEach(key -> assertThat(client.blocking()
                            .increment(key, 1, LongTimeouts.WRITE)
                            .value())
                    .as("no refused write was applied")
                    .isOne());
        }
        try (Stream<Path> files = Files.walk(directory)) {
            assertThat(files.map(Path::toString)).noneMatch(file -> file.matches(".*\\.damaged|.*/quarantine/[^/]+"));
        }
    }

    /** Ends with all members killed, and a replica of each shard migrated. Returns a key on each shard. */
    private Collection<String> killAtEachStep(
            StoredMembers members, List<String> present, RingKvClient client, List<String> state) {
        // The members replay their logs.
        members.start(present);
        members.kill(present);

        members.start(present);
        await(
                "the managers' raise",
                () -> members.managers().allMatch(each -> each.state().level() == Migration.LEVEL));
        await("a complete map", () -> state.containsAll(shardsIn(client)));
        Collection<String> keys = StoredData.keyOnEachShard(client.blocking(), "probe");
        keys.forEach(key -> awaitRefusal(client, key));
        assertThat(ClusterHealth.of(client.blocking().status(LongTimeouts.READ)).whyNotReady())
                .isNotNull();
        members.kill(present);

        lastShardToRaise = 1;
        members.start(present);
        for (String key : keys) {
            if (client.blocking().locate(Bytes.utf8(key)).shard().id().value() == 1) {
                assertThat(client.blocking().get(key, LongTimeouts.READ).entry())
                        .isEmpty();
            } else {
                awaitRefusal(client, key);
            }
        }
        members.kill(present);

        lastShardToRaise = Integer.MAX_VALUE;
        members.start(present);
        await(
                "the raise of a replica of each shard",
                () -> migratedReplicas(members)
                                .map(ReplicaReport::getShard)
                                .distinct()
                                .count()
                        == keys.size());
        members.kill(present);

        return keys;
    }

    private static void awaitRefusal(RingKvClient client, String key) {
        String[] failure = {""};
        EmbeddedCluster.await(
                PATIENCE,
                () -> {
                    failure[0] = failureOf(() ->
                            client.blocking().get(key, ReadOptions.defaults().withTimeout(BRIEFLY)));
                    return failure[0].contains("is being migrated");
                },
                () -> "the refusal of a read, but got " + failure[0]);
        assertThat(failureOf(() -> client.blocking()
                        .increment(key, 1, WriteOptions.defaults().withTimeout(BRIEFLY))))
                .isNotEmpty();
    }

    private static String failureOf(Runnable call) {
        return String.valueOf(assertThatThrownBy(call::run).actual().getMessage());
    }

    private static Stream<ReplicaReport> migratedReplicas(StoredMembers members) {
        return members.servers()
                .flatMap(server -> server.replicas().reports().stream())
                .filter(report -> report.getLevel() == Migration.LEVEL);
    }

    private static List<String> shardsIn(RingKvClient client) {
        return StoredData.describeMap(client).stream()
                .filter(line -> line.startsWith("shard "))
                .toList();
    }

    private static void await(String what, BooleanSupplier condition) {
        EmbeddedCluster.await(PATIENCE, condition, () -> what);
    }
}
