package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.ibm.etcd.api.AlarmMember;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.MaintenanceGrpc;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.MirrorSource;
import io.ringkv.mirror.PromotionOptions;
import io.ringkv.mirror.PromotionOptions.Stage;
import io.ringkv.mirror.Switchover;
import io.ringkv.mirror.cluster.ShardWorkers;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.mirror.etcd.EtcdSource;
import io.ringkv.mirror.etcd.MemberProcesses;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.ClockRevisions;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.Passwords;
import io.ringkv.rpc.support.UnboundCertificates;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.compat.PortRequests;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a tenant and its platform can still change on the side that takes no writes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class FencesIT {
    private final EmbeddedCluster primary = EmbeddedCluster.start(node());
    private final EmbeddedCluster standby = EmbeddedCluster.start(node());
    private final String fromPrimary = " --from-cluster " + primary.endpoints();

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

    private static String stateOf(EmbeddedCluster cluster) {
        return KeyspaceMirrors.stateOf(RunningMirror.describe(cluster, "shop"));
    }

    private static void move(EmbeddedCluster from, EmbeddedCluster to) {
        move(from, to, "--all");
    }

    private static void move(EmbeddedCluster from, EmbeddedCluster to, String which) {
        command(to, 0, "keyspace mirror " + which + " --once --from-cluster " + from.endpoints());
        command(to, 0, "keyspace promote " + which);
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

    private static PortClient signIn(EmbeddedCluster cluster, String user, String password) {
        PortClient port = portOf(cluster);
        String request = "name: '%s' password: '%s'".formatted(user, password);
        port.setHeader(
                "token", port.ask(AuthGrpc.getAuthenticateMethod(), request).getToken());
        return port;
    }

    private static void setRoot(Keyspaces keyspaces, String password) {
        keyspaces
                .update("shop", KeyspaceSettings.defaults().withRootPassword(password))
                .join();
    }

    @Test
    void aFencedKeyspaceKeepsItsUsersUntilItFollowsItsSuccessor() {
        Keyspaces keyspaces = Keyspaces.of(primary.client());
        setRoot(keyspaces, "secret");
        move(primary, standby);

        assertThatThrownBy(() -> setRoot(keyspaces, "other")).hasMessageContaining("KEYSPACE_CORRUPT");
        keyspaces.update("shop", KeyspaceSettings.defaults().withMaxRate(500)).join();
        try (PortClient fenced = signIn(primary, "root", "secret");
                PortClient successor = signIn(standby, "root", "secret")) {
            assertThatThrownBy(() -> fenced.ask(AuthGrpc.getRoleAddMethod(), "name: 'lost'"))
                    .hasMessageContaining("corrupt cluster");
            assertThatThrownBy(() -> fenced.ask(AuthGrpc.getAuthDisableMethod(), ""))
                    .hasMessageContaining("corrupt cluster");
            assertThat(fenced.ask(AuthGrpc.getRoleListMethod(), "").getRolesList())
                    .containsExactly("root");
            successor.ask(AuthGrpc.getRoleAddMethod(), "name: 'later'");
        }

        move(standby, primary);

        assertThat(command(primary, 0, "role list")).contains("shop/later");
        Keyspaces former = Keyspaces.of(standby.client());
        former.delete("shop").join();
        assertThat(former.create("shop", KeyspaceSettings.defaults().withRootPassword("next"))
                        .join()
                        .isNew())
                .isTrue();
    }

    @Test
    void aPasswordThatAFenceHasOvertakenIsNotConfirmed() {
        command(standby, 0, "keyspace mirror shop --once" + fromPrimary);
        Keyspaces overtaken = Keyspaces.of(
                primary.client(),
                hashing -> new Thread(() -> {
                            try {
                                command(standby, 0, "keyspace promote shop");
                            } finally {
                                hashing.run();
                            }
                        })
                        .start());

        assertThatThrownBy(() -> setRoot(overtaken, "late")).hasMessageContaining("OUTCOME_UNKNOWN");
    }

    @Test
    void theSuccessorHasEveryRoleThatWasConfirmedDuringTheSwitch() {
        command(standby, 0, "keyspace mirror --all --once" + fromPrimary);
        List<String> confirmed = new ArrayList<>();
        CompletableFuture<Boolean> fencing = new CompletableFuture<>();
        try (PortClient source = portOf(primary);
                PortClient successor = portOf(standby)) {
            Consumer<String> add = role -> {
                source.ask(AuthGrpc.getRoleAddMethod(), "name: '" + role + "'");
                confirmed.add(role);
            };
            add.accept("first");
            CompletableFuture<Void> changes = fencing.thenRunAsync(
                    () -> IntStream.range(0, 10).forEach(number -> add.accept("r" + number)),
                    task -> new Thread(task).start());

            promoteAll(stage -> {
                if (stage == Stage.FENCE) {
                    fencing.complete(true);
                }
            });

            assertThat(fencing).isDone();
            changes.exceptionally(refused -> null).join();
            assertThat(successor.ask(AuthGrpc.getRoleListMethod(), "").getRolesList())
                    .containsAll(confirmed);
        }
    }

    @Test
    void aMirrorTakesNoRootPasswordOfItsOwn() {
        setRoot(Keyspaces.of(primary.client()), "secret");
        command(standby, 0, "keyspace mirror shop --once" + fromPrimary);
        Keyspaces keyspaces = Keyspaces.of(standby.client());

        assertThatThrownBy(() -> setRoot(keyspaces, "other")).hasMessageContaining("KEYSPACE_MIRRORED");
        assertThatThrownBy(() -> keyspaces
                        .create("shop", KeyspaceSettings.defaults().withRootPassword("other"))
                        .join())
                .hasMessageContaining("KEYSPACE_MIRRORED");

        try (PortClient root = signIn(standby, "root", "secret")) {
            assertThat(keysOf(root)).containsExactly("early");
        }
    }

    private static List<Integer> healthOf(PortClient port, String token) {
        return Stream.of("GET /health", "GET /readyz")
                .map(request -> PortRequests.http(port.address, request, token, BodyHandlers.discarding())
                        .statusCode())
                .distinct()
                .toList();
    }

    @Test
    void aHealthCheckWithATokenFollowsTheKeyspaceOfItsUser() {
        Keyspaces.of(primary.client())
                .create("other", KeyspaceSettings.defaults().withRootPassword("secret"))
                .join();
        try (PortClient port = portOf(primary)) {
            String token = port.ask(AuthGrpc.getAuthenticateMethod(), "name: 'other/root' password: 'secret'")
                    .getToken();
            assertThat(healthOf(port, token)).containsExactly(200);

            move(primary, standby, "other");
            assertThat(healthOf(port, token)).containsExactly(503);
            assertThat(healthOf(port, "")).containsExactly(200);

            command(primary, 0, "keyspace set other --lift-fence");
            move(primary, standby, "shop");
            assertThat(healthOf(port, token)).containsExactly(200);
            assertThat(healthOf(port, "")).containsExactly(503);
        }
    }

    @Test
    void aLiftedFenceSkipsTheRevisionsOfTheLostSuccessor() throws Exception {
        move(primary, standby);
        long seen = put(standby, "lost");

        command(primary, 0, "keyspace set shop --lift-fence");

        assertThatAWatcherListsAgain(primary, seen);
    }

    /** It has its own source, because the fences that other tests lift put a name's revisions ahead of the clock. */
    @Test
    void aForcedPromotionSkipsTheRevisionsOfASourceThatWasRestored(@TempDir Path backup) throws Exception {
        try (EmbeddedCluster source = EmbeddedCluster.start(node())) {
            command(source, 0, "keyspace create shop");
            put(source, "early");
            command(source, 0, "backup create " + backup);
            command(standby, 0, "keyspace mirror shop --once --from-cluster " + source.endpoints());
            command(source, 0, "keyspace delete shop --yes --keep-users");
            command(source, 0, "keyspace restore shop --from " + backup);
            long seen = put(source, "lost");

            command(standby, 0, "keyspace promote shop --force");

            assertThatAWatcherListsAgain(standby, seen);
        }
    }

    private static void assertThatAWatcherListsAgain(EmbeddedCluster cluster, long seen) throws Exception {
        assertThat(put(cluster, "next")).isGreaterThan(seen + 1);
        try (PortClient port = portOf(cluster)) {
            assertThat(port.watch("key: 'next' start_revision: " + (seen + 1))
                            .read()
                            .getCompactRevision())
                    .isGreaterThan(seen + 1);
        }
    }

    /** Does what {@code etcdctl alarm disarm} does. */
    private static void disarm(PortClient port) {
        port.ask(MaintenanceGrpc.getAlarmMethod(), "action: GET")
                .getAlarmsList()
                .forEach(alarm -> port.ask(MaintenanceGrpc.getAlarmMethod(), "action: DEACTIVATE " + alarm));
    }

    private void addRootAndAdmin() {
        setRoot(Keyspaces.of(primary.client()), "secret");
        User.Builder admin = User.newBuilder().addRoles("admin").setPassword(Passwords.hashInKeyspace("own"));
        primary.client()
                .admin()
                .change(
                        ChangeRequest.newBuilder()
                                .setChangeAccess(AccessChange.newBuilder()
                                        .setName("boss")
                                        .setAddUser(admin))
                                .build(),
                        PortClient.WAIT)
                .join();
    }

    @Test
    void aTenantCannotLiftASealedFenceButAnAdminCan() {
        addRootAndAdmin();
        move(primary, standby);
        long ofSuccessor = RunningMirror.describe(standby, "shop").getRevision();

        try (PortClient root = signIn(primary, "root", "secret")) {
            assertThatThrownBy(() -> disarm(root)).hasMessageContaining("ringkv keyspace set shop --lift-fence");
            AlarmMember fence =
                    root.ask(MaintenanceGrpc.getAlarmMethod(), "action: GET").getAlarms(0);
            root.ask(MaintenanceGrpc.getAlarmMethod(), "action: ACTIVATE " + fence);
            assertThatThrownBy(() -> disarm(root)).hasMessageContaining("--lift-fence");
        }
        assertThat(stateOf(primary)).isEqualTo("FENCED");

        try (PortClient boss = signIn(primary, "boss", "own")) {
            disarm(boss);
        }
        assertThat(stateOf(primary)).isEqualTo("OPEN");
        KeyspaceRecord lifted = RunningMirror.describe(primary, "shop");
        assertThat(lifted.getRevision()).isGreaterThan(ofSuccessor + ClockRevisions.FAILOVER_GAP);
        assertThat(UnboundCertificates.isCopy(lifted)).isTrue();
        command(primary, 0, "user delete boss");
    }

    @Test
    void withoutAuthenticationOnlyACommandLiftsASealedFence() {
        command(standby, 0, "keyspace mirror --all --once" + fromPrimary);
        try (PortClient port = portOf(primary)) {
            promoteAll(stage -> {
                if (stage == Stage.DRAIN) {
                    disarm(port);
                }
            });
            assertThat(List.of(stateOf(primary), stateOf(standby))).containsExactly("OPEN", "MIRROR");

            command(standby, 0, "keyspace promote shop");
            assertThatThrownBy(() -> disarm(port)).hasMessageContaining("--lift-fence");
        }

        command(primary, 0, "keyspace set shop --lift-fence");

        assertThat(put(primary, "order")).isPositive();
    }

    @ParameterizedTest
    @ValueSource(strings = {"promote --all", "promote shop", "mirror --all --once"})
    void aCommandSealsTheFenceThatAKilledPromotionHasLeftBesideAForcedOne(String words) {
        command(standby, 0, "keyspace mirror shop --once" + fromPrimary);
        MirrorSource source = RunningMirror.sourceOf(primary).keyspace("shop", "shop");
        assertThat(source.head().isFenced()).isFalse();
        source.raise(
                KeyspaceMirrors.fenceOf(RunningMirror.describe(standby, "shop").getMirror()));
        command(standby, 0, "keyspace promote shop --force");

        command(standby, 0, "keyspace " + words + fromPrimary);

        try (PortClient port = portOf(primary)) {
            assertThatThrownBy(() -> disarm(port)).hasMessageContaining("--lift-fence");
        }
    }

    /** A promotion that takes the port for an etcd must be able to undo its attempt. */
    @Test
    void aFenceThatWasRaisedOnTheEtcdPortCanBeLiftedThere() {
        long fence =
                KeyspaceMirrors.fenceOf(KeyspaceMirror.newBuilder().setTag(1).build());
        try (PortClient port = portOf(primary)) {
            port.ask(MaintenanceGrpc.getAlarmMethod(), "action: ACTIVATE alarm: CORRUPT memberID: " + fence);
            assertThat(stateOf(primary)).isEqualTo("FENCED");

            disarm(port);
        }
        assertThat(stateOf(primary)).isEqualTo("OPEN");
    }

    @Test
    void anAbortLiftsAFenceThatWasRaisedOnTheEtcdPort() {
        command(standby, 0, "keyspace mirror shop --once" + fromPrimary);
        long fence =
                KeyspaceMirrors.fenceOf(RunningMirror.describe(standby, "shop").getMirror());
        try (PortClient port = portOf(primary)) {
            port.ask(MaintenanceGrpc.getAlarmMethod(), "action: ACTIVATE alarm: CORRUPT memberID: " + fence);
        }

        command(standby, 0, "keyspace promote shop --abort" + fromPrimary);

        assertThat(stateOf(primary)).isEqualTo("OPEN");
    }

    /** Takes the port of the primary for an etcd, whose tenant acts at one stage of the promotion. */
    private Outcome moveFromPort(Stage when, Consumer<PortClient> tenant) {
        try (PortClient port = portOf(primary)) {
            command(standby, 0, "keyspace mirror shop --once --without-users --from-etcd " + port.address);
            EtcdSource source = new EtcdSource(
                    port.address,
                    List.of(port.channel()),
                    new MemberProcesses(Optional.empty()),
                    AuthenticateRequest.getDefaultInstance(),
                    PortClient.WAIT,
                    NanoClock.system());
            return switchover(stage -> {
                        if (stage == when) {
                            tenant.accept(port);
                        }
                    })
                    .one("shop", source);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTenantCannotLiftAFenceThatAnAdminHasRaisedOnTheEtcdPort(boolean isTenantFirst) {
        addRootAndAdmin();
        String raise = "action: ACTIVATE alarm: CORRUPT memberID: "
                + KeyspaceMirrors.fenceOf(KeyspaceMirror.newBuilder().setTag(1).build());
        try (PortClient root = signIn(primary, "root", "secret");
                PortClient boss = signIn(primary, "boss", "own")) {
            if (isTenantFirst) {
                root.ask(MaintenanceGrpc.getAlarmMethod(), raise);
            }
            boss.ask(MaintenanceGrpc.getAlarmMethod(), raise);

            assertThatThrownBy(() -> disarm(root)).hasMessageContaining("--lift-fence");
            assertThat(stateOf(primary)).isEqualTo("FENCED");

            disarm(boss);
            assertThat(stateOf(primary)).isEqualTo("OPEN");
        } finally {
            command(primary, 0, "user delete boss");
        }
    }

    @Test
    void aLaterCommandFindsTheWritesOfATenantThatHasRaisedItsFenceAgain() {
        try (PortClient port = portOf(primary)) {
            command(standby, 0, "keyspace mirror shop --once --without-users --from-etcd " + port.address);
            assertThat(command(standby, 0, "keyspace promote shop")).contains("root can disarm that fence");
            AlarmMember fence =
                    port.ask(MaintenanceGrpc.getAlarmMethod(), "action: GET").getAlarms(0);
            disarm(port);
            port.put("late", "1");
            port.ask(MaintenanceGrpc.getAlarmMethod(), "action: ACTIVATE " + fence);
        }

        for (String from : List.of("", fromPrimary)) {
            assertThat(command(standby, ErrorCode.SAFETY_REFUSED.exitCode().value(), "keyspace promote shop" + from))
                    .contains("has diverged");
        }
    }

    @Test
    void aMoveFromTheEtcdPortFailsIfTheTenantLiftsItsFence() {
        assertThat(moveFromPort(Stage.DRAIN, FencesIT::disarm).state()).isEqualTo(Outcome.State.MIRROR);
        assertThat(moveFromPort(Stage.OPEN, FencesIT::disarm).state()).isEqualTo(Outcome.State.DIVERGED);
    }

    @Test
    void aMoveFromTheEtcdPortFailsIfTheTenantLiftsItsFenceAndShutsTheCommandOut() {
        Outcome outcome = moveFromPort(Stage.OPEN, port -> {
            disarm(port);
            setRoot(Keyspaces.of(primary.client()), "secret");
            signIn(primary, "root", "secret").close();
        });

        assertThat(outcome.state()).isEqualTo(Outcome.State.UNKNOWN);
    }
}
