package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import io.grpc.CallOptions;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.mirror.MirrorOptions;
import io.ringkv.mirror.MirrorRun;
import io.ringkv.mirror.MirrorSource;
import io.ringkv.mirror.PromotionOptions;
import io.ringkv.mirror.PromotionOptions.Stage;
import io.ringkv.mirror.SourceCluster;
import io.ringkv.mirror.Switchover;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.mirror.cluster.ShardWorkers;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** What a standby does at the second event: after a drill, when a name is used again, or when a part has failed. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StandbyIT {
    private static final int REFUSED = ErrorCode.SAFETY_REFUSED.exitCode().value();

    private final EmbeddedCluster primary = EmbeddedCluster.start(node());
    private final EmbeddedCluster standby = EmbeddedCluster.start(node());
    private final String fromPrimary = " --from-cluster " + primary.endpoints();
    private final String fromStandby = " --from-cluster " + standby.endpoints();

    private static EmbeddedClusterOptions node() {
        return EmbeddedClusterOptions.ofNodes(1)
                .withShards(2)
                .withServerSetting("etcd.port", "0")
                .withServerSetting("etcd.keyspace", "shop");
    }

    @BeforeEach
    void createTheTenant() {
        command(primary, 0, "keyspace create shop");
        put(primary, "early");
    }

    @AfterEach
    void deleteAllKeyspaces() {
        for (EmbeddedCluster cluster : List.of(primary, standby)) {
            KeyspaceCopy.list(Shards.of(cluster.client()), PortClient.WAIT)
                    .forEach(each -> command(cluster, 0, "keyspace delete --yes " + each.getName()));
        }
    }

    @AfterAll
    void stop() {
        primary.close();
        standby.close();
    }

    private static PortClient portOf(EmbeddedCluster cluster) {
        return new PortClient(cluster, cluster.runningServers().get(0), "etcd");
    }

    private static long put(EmbeddedCluster cluster, String key) {
        try (PortClient port = portOf(cluster)) {
            return port.put(key, "1");
        }
    }

    private static List<String> keysOf(PortClient port) {
        return port.ask(KVGrpc.getRangeMethod(), "key: '\\0' range_end: '\\0' serializable: true").getKvsList().stream()
                .map(key -> key.getKey().toStringUtf8())
                .toList();
    }

    private static List<String> keysOf(EmbeddedCluster cluster) {
        try (PortClient port = portOf(cluster)) {
            return keysOf(port);
        }
    }

    private static String stateOf(EmbeddedCluster cluster) {
        return KeyspaceMirrors.stateOf(RunningMirror.describe(cluster, "shop"));
    }

    private static List<DeletedKeyspace> livesOf(EmbeddedCluster cluster) {
        return KeyspaceRules.deleted(Shards.of(cluster.client()).users(PortClient.WAIT), "shop");
    }

    private static DeletedKeyspace lastLifeIn(EmbeddedCluster cluster) {
        List<DeletedKeyspace> lives = livesOf(cluster);
        return lives.get(lives.size() - 1);
    }

    private static ShardRecord shardOf(ShardMap map, String keyspace) {
        return Objects.requireNonNull(map.shardFor(KeyspaceMessages.tokenOf(keyspace)));
    }

    private static void move(EmbeddedCluster from, EmbeddedCluster to) {
        command(to, 0, "keyspace mirror --all --once --from-cluster " + from.endpoints());
        command(to, 0, "keyspace promote --all");
    }

    private static Workers workersOf(EmbeddedCluster cluster) {
        return new ShardWorkers(List.of(Shards.of(cluster.client())), PortClient.WAIT);
    }

    private Switchover switchover(Consumer<Stage> stages) {
        return new Switchover(
                RunningMirror.targetsIn(standby),
                new PromotionOptions(false, false, InstantSource.system(), stages, warning -> {}),
                workersOf(standby));
    }

    private List<Outcome> promoteAll(Consumer<Stage> stages) {
        return switchover(stages).all(RunningMirror.sourceOf(primary)).outcomes();
    }

    @Test
    void keepsKeysUsersAndLimitsWhenTheNameGoesToAnotherTenantUntilTheAdminAcceptsThat() {
        Keyspaces keyspaces = Keyspaces.of(primary.client());
        keyspaces
                .update("shop", KeyspaceSettings.defaults().withRootPassword("former"))
                .join();
        try (RunningMirror mirror = new RunningMirror(standby, "--all" + fromPrimary);
                PortClient former = portOf(standby)) {
            mirror.await("shop", keyspace -> keyspace.getKeys() == 1);
            keyspaces.delete("shop").join();
            keyspaces
                    .create("shop", KeyspaceSettings.defaults().withQuotaBytes(32 << 20))
                    .join();
            put(primary, "card");

            mirror.await(
                    "shop",
                    keyspace -> keyspace.getMirror().getBeat().getProblem().contains("--accept-source"));
            assertThat(command(standby, 0, "keyspace show shop")).contains("deleted, and created again");
            assertThat(command(standby, 1, "keyspace promote --all")).contains("NOT_MIRRORED (1): shop");
            String signIn = "name: 'root' password: 'former'";
            former.setHeader(
                    "token",
                    former.ask(AuthGrpc.getAuthenticateMethod(), signIn).getToken());
            assertThat(keysOf(former)).containsExactly("early");

            command(standby, 0, "keyspace mirror shop --accept-source" + fromPrimary);

            assertThat(keysOf(standby)).containsExactly("card");
            assertThat(command(standby, 0, "user list")).doesNotContain("shop/root");
            DeletedKeyspace ended = lastLifeIn(primary);
            assertThat(livesOf(standby))
                    .as("the record that refuses the former tenant's certificates")
                    .anyMatch(life -> life.getWallMillis() == ended.getWallMillis() && !life.getAccepted());
            put(primary, "later");
            mirror.await(
                    "shop",
                    keyspace -> keyspace.getKeys() == 2 && keyspace.getLimits().getQuotaBytes() == 32 << 20);
        }
    }

    @Test
    void theGrantsOfTheClustersRolesOutliveADeletionOnlyIfTheyDoInTheSource() {
        String accept = "keyspace mirror shop --accept-source" + fromPrimary;
        command(standby, 0, "keyspace mirror shop --once" + fromPrimary);
        command(standby, 0, "role add k8s");
        command(standby, 0, "role grant k8s readwrite --all-keys --keyspace shop");
        command(primary, 0, "keyspace delete shop --yes --keep-users");
        command(primary, 0, "keyspace create shop");

        assertThat(command(standby, 0, accept)).doesNotContain("k8s");
        assertThat(command(standby, 0, "role list")).containsPattern("k8s .* in keyspace shop");

        command(primary, 0, "keyspace delete shop --yes");
        command(primary, 0, "keyspace create shop");
        command(primary, 0, "keyspace accept-certificates shop");

        assertThat(command(standby, 0, accept)).contains("role k8s, read and write", "ringkv role grant");
        assertThat(command(standby, 0, "role list")).doesNotContain("in keyspace shop");
    }

    @Test
    void followsARestoreOnlyIfThatHasAllItsWrites(@TempDir Path directory) {
        String restore = "keyspace restore shop --from " + directory.resolve("backup");
        String once = "keyspace mirror shop --once" + fromPrimary;
        command(standby, 0, once);
        put(primary, "saved");
        command(primary, 0, "backup create " + directory.resolve("backup"));
        command(primary, 0, "keyspace delete shop --yes");
        command(primary, 0, restore);
        put(primary, "unsaved");

        assertThat(command(standby, 0, once)).contains("is copied again");

        command(primary, 0, "keyspace delete shop --yes");
        command(primary, 0, restore);
        assertThat(command(standby, REFUSED, once)).contains("--accept-source");
        assertThat(keysOf(standby)).containsExactly("early", "saved", "unsaved");
    }

    @Test
    void aFencedKeyspaceIsRestoredWithItsFenceAndCanStillGoBack(@TempDir Path directory) {
        move(primary, standby);
        put(standby, "order");
        command(primary, 0, "backup create " + directory.resolve("backup"));
        command(primary, 0, "backup follow --once " + directory.resolve("archive"));
        for (String from : List.of("backup", "archive")) {
            command(primary, 0, "keyspace delete shop --yes");
            command(primary, 0, "keyspace restore shop --from " + directory.resolve(from));
            assertThat(stateOf(primary)).as(from).isEqualTo("FENCED");
        }

        move(standby, primary);

        assertThat(keysOf(primary)).containsExactly("early", "order");
    }

    @Test
    void keepsItsKeysWhenAnotherClusterAnswers() {
        command(standby, 0, "keyspace mirror --all --once" + fromPrimary);
        try (EmbeddedCluster rebuilt = EmbeddedCluster.start(node())) {
            command(rebuilt, 0, "keyspace create shop");
            List.of("a", "b", "c").forEach(key -> put(rebuilt, key));

            assertThat(command(standby, 4, "keyspace mirror --all --from-cluster " + rebuilt.endpoints()))
                    .contains("keeps its 1 keys", "--accept-source");
        }
        assertThat(keysOf(standby)).containsExactly("early");
    }

    @Test
    void takesOnlyTheMirrorsOfTheClusterThatIsNamed() {
        command(standby, 0, "keyspace mirror --all --once" + fromPrimary);
        try (EmbeddedCluster second = EmbeddedCluster.start(node())) {
            command(second, 0, "keyspace create blog");
            String fromSecond = " --from-cluster " + second.endpoints();
            command(standby, 0, "keyspace mirror --all --once" + fromSecond);

            assertThat(command(standby, 0, "keyspace promote --all --force" + fromSecond))
                    .contains("FORCED (1): blog");
            assertThat(command(standby, 0, "keyspace promote --all" + fromPrimary))
                    .contains("PROMOTED (1): shop")
                    .doesNotContain("blog");
            assertThat(command(standby, 1, "keyspace promote --all")).contains("DIVERGED (1): blog");
            assertThat(command(standby, 4, "keyspace promote blog" + fromPrimary))
                    .contains("Another cluster than its source");
        }
    }

    @Test
    void aTenantWithoutKeysKeepsItsFenceAndIsNamedOnTheWayBack(@TempDir Path directory) {
        command(primary, 0, "keyspace create empty");
        command(primary, 0, "backup create " + directory.resolve("backup"));
        move(primary, standby);

        assertThat(command(primary, 4, "keyspace restore empty --from " + directory.resolve("backup")))
                .contains("is fenced");

        command(standby, 0, "keyspace delete empty --yes");
        command(primary, 0, "keyspace mirror --all --once" + fromStandby);
        assertThat(command(primary, 1, "keyspace promote --all"))
                .contains("PROMOTED (1): shop", "NO_WRITER (1): empty");
    }

    @Test
    void aMirrorLosesItsProtectionWithItsSource() {
        Keyspaces.of(primary.client())
                .update("shop", KeyspaceSettings.defaults().withRootPassword("secret"))
                .join();
        command(standby, 0, "keyspace mirror shop --once" + fromPrimary);
        assertThatThrownBy(() -> keysOf(standby)).hasMessageContaining("user name is empty");
        try (PortClient root = portOf(primary)) {
            root.setHeader(
                    "token",
                    root.ask(AuthGrpc.getAuthenticateMethod(), "name: 'root' password: 'secret'")
                            .getToken());
            root.ask(AuthGrpc.getAuthDisableMethod(), "");
        }

        command(standby, 0, "keyspace promote shop");

        assertThat(Shards.of(standby.client()).users(PortClient.WAIT).getProtectedKeyspacesList())
                .isEmpty();
    }

    @Test
    void copiesAProtectedTenantWhileOtherUsersChangeAllTheTime() {
        Keyspaces.of(primary.client())
                .update("shop", KeyspaceSettings.defaults().withRootPassword("secret"))
                .join();
        AtomicBoolean hasEnded = new AtomicBoolean();
        ClusterUsers users = ClusterUsers.of(standby.client(), PortClient.WAIT, warning -> {});
        CompletableFuture<Void> changes = CompletableFuture.runAsync(
                () -> {
                    for (long ticket = 1; !hasEnded.get(); ticket++) {
                        users.setTicket("other", ticket);
                    }
                    users.setTicket("other", 0);
                },
                task -> new Thread(task).start());
        try {
            assertThat(command(standby, 0, "keyspace mirror shop --once" + fromPrimary))
                    .contains("was copied");
        } finally {
            hasEnded.set(true);
            changes.join();
        }
    }

    @Test
    void anEarlierRehearsalDoesNotHideThatTheSidesHaveDiverged() {
        move(primary, standby);
        move(standby, primary);
        command(standby, 0, "keyspace mirror --all --once" + fromPrimary);
        command(standby, 0, "keyspace promote --all --force");
        put(standby, "order");

        assertThat(command(primary, 4, "keyspace mirror --all --once" + fromStandby))
                .contains("have diverged");
        for (EmbeddedCluster side : List.of(primary, standby)) {
            assertThat(command(side, REFUSED, "keyspace promote shop")).contains("both take writes");
            assertThat(command(side, 1, "keyspace promote --all")).contains("DIVERGED (1): shop");
        }

        command(primary, 0, "keyspace delete shop --yes");
        move(standby, primary);
        assertThat(keysOf(primary)).containsExactly("early", "order");
    }

    @Test
    void aTenantIsMirroredAgainAfterADrill() {
        try (PortClient port = portOf(primary)) {
            port.ask(AuthGrpc.getRoleAddMethod(), "name: 'reader'");
        }
        try (RunningMirror mirror = new RunningMirror(standby, "--all" + fromPrimary)) {
            mirror.await("shop", keyspace -> true);
            command(standby, 0, "user add ops --role shop/reader --no-password");
            command(standby, 0, "keyspace promote shop --force");
            put(standby, "drill");
            command(standby, 0, "keyspace delete shop --yes");

            mirror.await("shop", keyspace -> true);
        }
        assertThat(keysOf(standby)).containsExactly("early");
        assertThat(lastLifeIn(standby).getAccepted())
                .as("whether the tenant's certificates have outlived the drill")
                .isTrue();
        assertThat(command(standby, 0, "user list")).containsPattern("ops .*shop/reader");
    }

    @Test
    void aSwitchTakesTheLatestLimitsExceptThoseThatTheOperatorHasSet() {
        command(standby, 0, "keyspace mirror shop --once --max-txn-ops 300" + fromPrimary);
        command(primary, 0, "keyspace set shop --quota 48MiB --max-txn-ops 200");

        command(standby, 0, "keyspace promote shop");

        assertThat(RunningMirror.describe(standby, "shop").getLimits())
                .extracting(KeyspaceLimits::getQuotaBytes, KeyspaceLimits::getTxnOperations)
                .containsExactly(48L << 20, 300);
    }

    @Test
    void aSwitchNamesTheTenantThatHasSignedUpMeanwhileAndTakesOneThatWasMirrored() {
        command(standby, 0, "keyspace mirror --all --once" + fromPrimary);
        AtomicBoolean isFirst = new AtomicBoolean(true);

        List<Outcome> outcomes = promoteAll(stage -> {
            if (stage == Stage.OPEN && isFirst.getAndSet(false)) {
                command(primary, 0, "keyspace create late");
                command(primary, 0, "keyspace create mirrored");
                command(standby, 0, "keyspace mirror mirrored --once" + fromPrimary);
            }
        });

        assertThat(outcomes)
                .map(each -> each.name() + " " + each.state() + " " + each.hasFailed())
                .containsExactly("late NOT_MIRRORED true", "mirrored PROMOTED false", "shop PROMOTED false");
        assertThat(command(standby, 1, "keyspace promote --all --abort")).contains("PROMOTED (2): mirrored, shop");
    }

    /** Returns the TTL, or the error. */
    private static String renew(EmbeddedCluster cluster) {
        try (PortClient port = portOf(cluster)) {
            var stream = ClientCalls.blockingBidiStreamingCall(
                    port.channel(), LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
            stream.write(LeaseKeepAliveRequest.newBuilder().setID(7).build());
            return Long.toString(stream.read().getTTL());
        } catch (StatusException refused) {
            return refused.getStatus().getCode().name();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void theSourceConfirmsRenewalsOnlyWhileItsSuccessorCannotBeOpen() {
        try (PortClient port = portOf(primary)) {
            port.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 7 TTL: 600");
        }
        command(standby, 0, "keyspace mirror --all --once" + fromPrimary);
        List<String> renewals = new ArrayList<>();

        promoteAll(stage -> {
            renewals.add(stage + " " + renew(primary));
            if (stage == Stage.OPEN) {
                throw new RingKvException(ErrorCode.UNAVAILABLE, "A step fails");
            }
        });

        assertThat(renewals)
                .containsExactly("COMPARE 600", "FENCE 600", "DRAIN 600", "COMPARE_FENCED 600", "OPEN UNAVAILABLE");
        assertThat(renew(primary)).isEqualTo("600");
        command(standby, 0, "keyspace promote shop");
        assertThat(List.of(renew(primary), renew(standby))).containsExactly("UNAVAILABLE", "600");
    }

    @Test
    void aFormerPrimaryThatHasNotCaughtUpNamesATimeBeforeItsFence() {
        command(standby, 0, "keyspace mirror shop --once" + fromPrimary);
        long fenced = System.currentTimeMillis();
        command(standby, 0, "keyspace promote shop");
        put(standby, "order");
        MirrorSource source = RunningMirror.sourceOf(standby).keyspace("shop", "shop");
        MirrorSource lost = Reflection.newProxy(MirrorSource.class, (proxy, method, arguments) -> {
            if (method.getName().equals("revisions")) {
                throw new RingKvException(ErrorCode.UNAVAILABLE, "The source is lost");
            }
            return method.invoke(source, arguments);
        });
        MirrorOptions once = new MirrorOptions(
                1,
                KeyspaceLimits.getDefaultInstance(),
                false,
                true,
                false,
                NanoClock.system(),
                InstantSource.system(),
                note -> {});
        assertThatThrownBy(() ->
                        new MirrorRun(RunningMirror.targetsIn(primary), once, workersOf(primary)).run("shop", lost))
                .hasMessageContaining("The source is lost");

        assertThat(command(primary, 0, "keyspace promote shop --force")).contains("has all writes up to");

        assertThat(KeyspaceMirrors.equalWallMillis(
                        RunningMirror.describe(primary, "shop").getFormerMirror()))
                .isLessThanOrEqualTo(fenced);
    }

    @Test
    void fencesNothingForAStandbyWhoseDiskIsFull(@TempDir Path directory) {
        EmbeddedClusterOptions options = node().withDirectory(directory);
        try (EmbeddedCluster roomy = EmbeddedCluster.start(options)) {
            command(roomy, 0, "keyspace mirror --all --once" + fromPrimary);
        }
        try (EmbeddedCluster full = EmbeddedCluster.start(
                options.withServerSetting("disk.read-only", "1").withServerSetting("disk.enough-free", "64TiB"))) {
            assertThat(command(full, 1, "keyspace promote --all"))
                    .contains("disk", "MIRROR (1): shop")
                    .doesNotContain("Fencing");
        }
        assertThat(put(primary, "order")).isPositive();
    }

    @Test
    void aLostShardOfTheSourceStopsOnlyItsOwnMirrors() {
        try (EmbeddedCluster source = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(3).withShards(3).withReplicationFactor(1))) {
            List<String> names = List.of("t1", "t2", "t3", "t4", "t5", "t6");
            names.forEach(name -> command(source, 0, "keyspace create " + name));
            try (RunningMirror mirror = new RunningMirror(standby, "--all --from-cluster " + source.endpoints())) {
                names.forEach(name -> mirror.await(name, keyspace -> true));
                var map = Shards.of(source.client()).map();
                Function<String, String> home = name -> Objects.requireNonNull(
                                map.server(shardOf(map, name).voters().get(0)))
                        .label();
                String healthy = names.stream()
                        .filter(name -> !home.apply(name).equals(home.apply("t1")))
                        .findFirst()
                        .orElseThrow();

                source.kill(home.apply("t1"));
                command(source, 0, "keyspace set " + healthy + " --quota 32MiB");

                mirror.await(healthy, keyspace -> keyspace.getLimits().getQuotaBytes() == 32 << 20);
                KeyspaceRecord lost = RunningMirror.describe(standby, "t1");
                assertThat(KeyspaceMirrors.stateOf(lost)).isEqualTo("MIRROR");
            }
        }
    }

    /** The lost shard's calls never end, so neither would a command that waited for them. */
    @Test
    void aSwitchEndsWithoutWaitingForAShardThatIsLostBehindTheFence() {
        ShardMap map = Shards.of(primary.client()).map();
        Function<String, ShardId> shardOf = name -> shardOf(map, name).id();
        String other = IntStream.range(0, 99)
                .mapToObj(number -> "t" + number)
                .filter(name -> !shardOf.apply(name).equals(shardOf.apply("shop")))
                .findFirst()
                .orElseThrow();
        command(primary, 0, "keyspace create " + other);
        command(standby, 0, "keyspace mirror --all --once" + fromPrimary);
        AtomicBoolean isLost = new AtomicBoolean();
        RingKvClient losing = ShardCalls.intercepted(primary.client(), (request, send) -> {
            ShardId shard = request.target() instanceof Target.Keys keys
                    ? Objects.requireNonNull(map.shardFor(keys.first())).id()
                    : ((Target.Shard) request.target()).shard();
            return isLost.get() && shard.equals(shardOf.apply(other)) ? new CompletableFuture<>() : send.apply(request);
        });
        SourceCluster source = new SourceCluster(
                Shards.of(losing),
                ClusterUsers.of(primary.client(), PortClient.WAIT, warning -> {}),
                primary.endpoints(),
                PortClient.WAIT,
                NanoClock.system());

        Switchover.Report report = switchover(stage -> isLost.compareAndSet(false, stage == Stage.FENCE))
                .all(source);

        assertThat(report.outcomes())
                .map(each -> each.name() + " " + each.state())
                .containsExactly("shop PROMOTED", other + " UNKNOWN");
        assertThat(report.unlisted()).hasSize(1);
    }
}
