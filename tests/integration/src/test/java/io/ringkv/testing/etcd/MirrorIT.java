package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.EtcdProcess.etcdctl;
import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.LeaseGrpc;
import io.grpc.StatusRuntimeException;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.etcd.EtcdSource;
import io.ringkv.etcd.mirror.MirrorOptions;
import io.ringkv.etcd.mirror.MirrorRun;
import io.ringkv.etcd.mirror.MirrorSource;
import io.ringkv.etcd.mirror.MirrorSource.Head;
import io.ringkv.etcd.mirror.MirrorTarget;
import io.ringkv.etcd.mirror.Promotion;
import io.ringkv.etcd.mirror.Promotion.Step;
import io.ringkv.etcd.mirror.SourceCluster;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.compat.PortRequests;
import io.ringkv.testing.junit.RingKvTest;
import io.ringkv.testing.process.ClusterPorts;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mirrors of a real etcd and of another cluster, and their promotion. Each test has keyspaces of its own. */
@Tag("system")
@RingKvTest(
        servers = 1,
        managers = 1,
        shards = 1,
        settings = {"etcd.port=0", "etcd.keyspace-ports=moved=0,halted=0,again=0,tenant=0"})
final class MirrorIT {
    private final EmbeddedCluster cluster;
    private final Path directory;

    MirrorIT(EmbeddedCluster cluster, @TempDir Path directory) {
        this.cluster = cluster;
        this.directory = directory;
    }

    private static List<KeyValue> keysOf(PortClient port) {
        return port.ask(KVGrpc.getRangeMethod(), "key: '\\0' range_end: '\\0' serializable: true")
                .getKvsList();
    }

    private static void signIn(PortClient port, String password) {
        port.setHeader(
                "token",
                port.ask(AuthGrpc.getAuthenticateMethod(), "name: 'root' password: '" + password + "'")
                        .getToken());
    }

    private static boolean takesWrites(PortClient port) {
        try {
            // It takes no revision, and so leaves both sides equal.
            port.ask(KVGrpc.getDeleteRangeMethod(), "key: 'absent'");
            return true;
        } catch (StatusRuntimeException refused) {
            assertThat(refused).hasMessageFindingMatch("corrupt cluster|is a mirror");
            return false;
        }
    }

    private void assertShowsTheLag() {
        EmbeddedCluster.await(
                PortClient.WAIT,
                () -> command(cluster, 0, "status --wait ready").matches("(?s).*moved +MIRROR.*LAG.*"),
                () -> command(cluster, 0, "status --wait ready"));

        assertThat(PortRequests.http(
                                Objects.requireNonNull(cluster.manager("m1")
                                        .gateway()
                                        .addresses()
                                        .get("http")),
                                "GET /metrics",
                                HttpResponse.BodyHandlers.ofString())
                        .body())
                .contains(
                        "ringkv_keyspace_mirror_lag_seconds{keyspace=\"moved\"}",
                        "ringkv_keyspace_mirror_lag_revisions{keyspace=\"moved\"}");
    }

    @Test
    void anEtcdMovesInWithItsHistoryLeasesAndUsers() throws Exception {
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("etcd"));
                PortClient source = new PortClient(etcd.address, Optional.empty());
                PortClient target = new PortClient(cluster, "s1", "etcd-moved")) {
            long first = source.put("early", "1");
            source.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 7 TTL: 600");
            source.ask(KVGrpc.getPutMethod(), "key: 'lock' lease: 7");
            etcdctl(directory, etcd.address, "user add root:secret");
            etcdctl(directory, etcd.address, "auth enable");
            signIn(source, "secret");
            String user = " --etcd-user root --etcd-password-file " + directory.resolve("password");
            String words = "moved --from-etcd " + etcd.address + user;
            Files.writeString(directory.resolve("password"), "wrong");
            assertThat(command(cluster, ErrorCode.UNAVAILABLE.exitCode().value(), "keyspace mirror " + words))
                    .contains("authentication failed");
            assertThat(RunningMirror.describe(cluster, "moved").getId()).isZero();
            Files.writeString(directory.resolve("password"), "secret");

            long last;
            try (RunningMirror mirror = new RunningMirror(cluster, words)) {
                mirror.await("moved", keyspace -> keyspace.getKeys() == 2);
                assertThat(command(cluster, 4, "keyspace mirror " + words))
                        .contains("Another process is running the mirror");
                assertThat(command(cluster, 4, "keyspace import moved --from-etcd " + etcd.address + user))
                        .contains("KEYSPACE_MIRRORED");
                signIn(target, "secret");
                assertThat(keysOf(target)).isEqualTo(keysOf(source));
                assertThat(takesWrites(target)).isFalse();
                assertThatThrownBy(target::all).hasMessageContaining("is a mirror");
                assertThatThrownBy(() -> target.ask(AuthGrpc.getRoleAddMethod(), "name: 'r'"))
                        .hasMessageContaining("is a mirror");
                assertThat(PortRequests.http(target.address, "GET /health", HttpResponse.BodyHandlers.ofString())
                                .statusCode())
                        .isEqualTo(503);
                assertShowsTheLag();

                source.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 8 TTL: 700");
                last = source.put("late", "2");
                source.ask(AuthGrpc.getRoleAddMethod(), "name: 'late'");
                // Only a new protection warns, and waits for all servers.
                assertThat(command(cluster, 0, "keyspace promote moved" + user))
                        .contains("was promoted at revision " + last)
                        .doesNotContain("Authentication guards");
                assertThat(mirror.awaitEnd()).contains("was promoted").containsOnlyOnce("Authentication guards");
            }

            assertThat(takesWrites(source)).isFalse();
            assertThat(target.watch("key: 'early' start_revision: " + first)
                            .read()
                            .getEventsCount())
                    .isOne();
            assertThat(target.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: 7 keys: true")
                            .getKeysCount())
                    .isOne();
            assertThat(target.ask(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: 8").getGrantedTTL())
                    .isEqualTo(700);
            assertThat(target.put("next", "3")).isEqualTo(last + 1);
            assertThat(command(cluster, 0, "keyspace promote moved")).contains("had already been promoted");
            assertThat(command(cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), "keyspace promote moved --abort"))
                    .contains("must stay fenced");
            command(cluster, 0, "keyspace delete moved --yes");
        }
    }

    @Test
    void theTwoNeverBothTakeWritesWhereverAPromotionStops() {
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("etcd"));
                PortClient source = new PortClient(etcd.address, Optional.empty());
                PortClient target = new PortClient(cluster, "s1", "etcd-halted")) {
            command(cluster, 0, "keyspace mirror halted --once --from-etcd " + etcd.address);
            for (Step step : Step.values()) {
                source.put("before", step.name());
                assertThatThrownBy(() -> promote(source, step, () -> {
                            throw new RingKvException(ErrorCode.UNAVAILABLE, "A step fails");
                        }))
                        .hasMessageContaining("The source takes writes");
                assertThat(List.of(takesWrites(source), takesWrites(target)))
                        .as("%s", step)
                        .containsExactly(true, false);

                assertThatThrownBy(() -> promote(source, step, () -> {
                            throw new IllegalStateException("killed");
                        }))
                        .hasMessage("killed");
                assertThat(takesWrites(target)).isFalse();
                assertThat(takesWrites(source)).isEqualTo(step.compareTo(Step.FENCE) <= 0);
                assertThat(command(cluster, 0, "keyspace promote halted --abort"))
                        .contains("The source takes writes");

                // It stalls, while an operator gives it up.
                assertThatThrownBy(() ->
                                promote(source, step, () -> command(cluster, 0, "keyspace promote halted --abort")))
                        .hasMessageContaining("The source takes writes");
                assertThat(List.of(takesWrites(source), takesWrites(target)))
                        .as("%s", step)
                        .containsExactly(true, false);
            }
            assertThatThrownBy(() -> promote(withLateFence(sourceAt(source)), step -> {}))
                    .hasMessageContaining("The source takes writes");
            assertThat(takesWrites(source)).isTrue();
            command(cluster, 0, "keyspace mirror rival --once --from-etcd " + etcd.address);

            // It stalls behind its fence, while another promotion succeeds.
            promote(source, Step.OPEN, () -> command(cluster, 0, "keyspace promote halted"));
            assertThat(command(cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), "keyspace promote rival"))
                    .contains("Another mirror has fenced");
            assertThat(List.of(takesWrites(source), takesWrites(target))).containsExactly(false, true);
            assertThat(keysOf(target)).isEqualTo(keysOf(source));
        }
    }

    private MirrorTarget targetOf(String name) {
        KeyspaceCopy keyspace =
                new KeyspaceCopy(Shards.of(cluster.client()).keyspace(name, PortClient.WAIT), Progress.NONE);
        return new MirrorTarget(cluster.client(), keyspace, new SecureRandom(), warning -> {});
    }

    private static MirrorSource sourceAt(PortClient port) {
        return new EtcdSource(
                port.address,
                List.of(port.channel()),
                AuthenticateRequest.getDefaultInstance(),
                PortClient.WAIT,
                NanoClock.system());
    }

    /** The call that raises the fence fails, and takes effect after one more read. */
    private static MirrorSource withLateFence(MirrorSource source) {
        AtomicLong fence = new AtomicLong();
        return Reflection.newProxy(MirrorSource.class, (proxy, method, arguments) -> {
            if (method.getName().equals("raise")) {
                fence.set((long) arguments[0]);
                throw new RingKvException(ErrorCode.UNAVAILABLE, "No answer");
            }
            List<KeyspaceAlarm> before = source.alarms();
            if (fence.get() != 0 && !method.getName().equals("disconnect")) {
                source.raise(fence.getAndSet(0));
            }
            return method.getName().equals("alarms") ? before : method.invoke(source, arguments);
        });
    }

    private void promote(PortClient source, Step at, Runnable event) {
        promote(sourceAt(source), step -> {
            if (step == at) {
                event.run();
            }
        });
    }

    private void promote(MirrorSource source, Consumer<Step> steps) {
        Promotion.Planned planned = new Promotion(targetOf("halted"), steps).planned(source);
        Promotion.run(List.of(planned));
        planned.result();
    }

    @Test
    void aMirrorCopiesAgainAfterACompactionOrAnotherHistoryAndOpensByForce() throws Exception {
        int port = ClusterPorts.freeBase("127.0.0.1");
        String once = "keyspace mirror again --once --from-etcd 127.0.0.1:" + port;
        try (PortClient target = new PortClient(cluster, "s1", "etcd-again")) {
            try (EtcdProcess etcd = new EtcdProcess(directory.resolve("first"), port);
                    PortClient source = new PortClient(etcd.address, Optional.empty())) {
                source.put("a", "1");
                command(cluster, 0, once);
                source.ask(KVGrpc.getDeleteRangeMethod(), "key: 'a'");
                source.ask(KVGrpc.getCompactMethod(), "revision: " + source.put("same", "in both histories"));
                assertThat(command(cluster, 0, once)).contains("is copied again", "has compacted");
                assertThat(keysOf(target)).isEqualTo(keysOf(source));
                etcd.stop();
            }
            try (EtcdProcess etcd = new EtcdProcess(directory.resolve("second"), port);
                    PortClient source = new PortClient(etcd.address, Optional.empty())) {
                assertThat(command(cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), once))
                        .contains("keeps its 1 keys");
                source.put("b", "1");
                source.put("c", "1");
                source.put("same", "in both histories");
                source.put("beyond", "the mirror's revision");
                assertThat(command(
                                cluster, ErrorCode.RESTORE_MISMATCH.exitCode().value(), "keyspace promote again"))
                        .contains("The source takes writes");
                // This etcd has the cluster id of the first.
                assertThat(command(cluster, 4, once.replace("127.0.0.1", "localhost")))
                        .contains("may be another one");
                assertThat(keysOf(target)).hasSize(1);
                assertThat(command(cluster, 0, once))
                        .contains("is copied again", "At revision 4, the source has 3 records");
                assertThat(keysOf(target)).isEqualTo(keysOf(source));
                assertThat(command(cluster, 4, "keyspace mirror again --from-etcd " + EtcdctlIT.address(cluster, "s1")))
                        .contains("a mirror of another source");
            }
            assertThat(command(cluster, 0, "keyspace promote again --force")).contains("had reached revision 5");
            assertThat(target.watch("key: 'b' start_revision: 6").read().getCompactRevision())
                    .isEqualTo(1_000_000_005);
            assertThat(target.put("b", "2")).isEqualTo(1_000_000_006);
        }
    }

    @Test
    void aStandbyFollowsAllKeyspacesTakesOverAndHandsBack() {
        try (EmbeddedCluster primary = EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1)
                        .withShards(2)
                        .withServerSetting("etcd.port", "0")
                        .withServerSetting("etcd.keyspace", "tenant"));
                PortClient source =
                        new PortClient(primary, primary.runningServers().get(0), "etcd");
                PortClient target = new PortClient(cluster, "s1", "etcd-tenant")) {
            command(primary, 0, "keyspace create tenant --quota 64MiB");
            assertThat(command(
                            primary,
                            ErrorCode.INVALID_ARGUMENT.exitCode().value(),
                            "keyspace mirror tenant --from-etcd " + source.address))
                    .contains("is the keyspace tenant itself");
            assertThat(command(
                            primary,
                            ErrorCode.INVALID_ARGUMENT.exitCode().value(),
                            "keyspace mirror --all --from-cluster " + primary.endpoints()))
                    .contains("is the keyspace tenant itself");
            source.ask(LeaseGrpc.getLeaseGrantMethod(), "ID: 7 TTL: 600");
            try (RunningMirror mirror = new RunningMirror(cluster, "--all --from-cluster " + primary.endpoints())) {
                mirror.await("tenant", keyspace -> keyspace.getLimits().getQuotaBytes() == 64 << 20);
                command(primary, 0, "keyspace create later");
                MirrorHistoriesIT.fill(source, "many/", 9_000, 7);
                source.ask(LeaseGrpc.getLeaseRevokeMethod(), "ID: 7");
                source.ask(AuthGrpc.getRoleAddMethod(), "name: 'reader'");
                long revision = source.put("large", "x".repeat(1_400_000));
                mirror.await("later", keyspace -> true);
                assertThat(command(
                                primary,
                                ErrorCode.INVALID_ARGUMENT.exitCode().value(),
                                "keyspace mirror later --once --from-cluster " + cluster.endpoints()))
                        .contains("is a mirror of the keyspace later itself");
                command(primary, 0, "keyspace delete later");
                command(cluster, 0, "keyspace delete later");
                command(primary, 0, "keyspace create later --quota 32MiB");
                mirror.await("later", keyspace -> keyspace.getLimits().getQuotaBytes() == 32 << 20);
                mirror.await("tenant", keyspace -> keyspace.getRevision() == revision && keyspace.getLeases() == 0);

                interruptsPromotionsInStep(primary, List.of("tenant", "later"));
                assertThat(takesWrites(source)).isTrue();
                assertThat(command(cluster, 0, "keyspace promote --all"))
                        .contains("tenant was promoted", "later was promoted");
                mirror.awaitEnd();
            }
            command(primary, 0, "keyspace create forgotten");
            assertThat(command(cluster, 1, "keyspace promote --all"))
                    .contains("tenant had already been promoted", "forgotten has failed. It has no mirror");
            assertThat(keysOf(target)).isEqualTo(keysOf(source));
            assertThat(target.ask(AuthGrpc.getRoleListMethod(), "").getRolesList())
                    .contains("reader");
            assertThat(command(primary, 0, "keyspace show tenant")).contains("FENCED");

            long revision = target.put("written", "on the standby");
            assertThat(command(primary, 0, "keyspace mirror tenant --once --from-cluster " + cluster.endpoints()))
                    .contains("continues after");
            command(primary, 0, "keyspace promote tenant");
            assertThat(source.put("written", "at home")).isEqualTo(revision + 1);
            assertThat(takesWrites(target)).isFalse();
            assertThat(command(cluster, 4, "keyspace promote tenant --force"))
                    .contains("A later promotion has fenced it");
        }
    }

    @Test
    void aStandbyKeepsItsKeysWhenTheClusterOfItsSourceIsRebuilt() {
        SourceCluster own = new SourceCluster(cluster.client(), "primary:7400", PortClient.WAIT, NanoClock.system());
        try (PortClient port = new PortClient(cluster, "s1", "etcd")) {
            port.put("a", "1");
            port.put("b", "1");
        }
        MirrorSource source = own.keyspace("default", "kept");
        follow(source, () -> Map.of("kept", source.head()), true);

        Head head = source.head();
        Head rebuilt = new Head(head.source().toBuilder().setId(1).build(), 2, head.keyspace());
        MirrorSource other = Reflection.newProxy(
                MirrorSource.class,
                (proxy, method, arguments) ->
                        method.getName().equals("head") ? rebuilt : method.invoke(source, arguments));
        assertThatThrownBy(() -> follow(other, () -> Map.of("kept", rebuilt), true))
                .hasMessageContaining("keeps its 2 keys");

        Iterator<Map<String, Head>> answers = List.of(Map.of("kept", head)).iterator();
        assertThatThrownBy(() -> follow(
                        source,
                        () -> {
                            if (answers.hasNext()) {
                                return answers.next();
                            }
                            throw new RingKvException(ErrorCode.WRONG_CLUSTER, "Another cluster answers");
                        },
                        false))
                .hasMessageContaining("Another cluster answers");
        command(cluster, 0, "keyspace delete kept --yes");
    }

    private void follow(MirrorSource source, Supplier<Map<String, Head>> heads, boolean once) {
        new MirrorRun(
                        cluster.client(),
                        new MirrorRun.Sources(heads, name -> source, false),
                        this::targetOf,
                        new MirrorOptions(
                                1, KeyspaceLimits.getDefaultInstance(), true, once, NanoClock.system(), note -> {}),
                        PortClient.WAIT)
                .run();
    }

    private void interruptsPromotionsInStep(EmbeddedCluster primary, List<String> names) {
        SourceCluster sources =
                new SourceCluster(primary.client(), primary.endpoints(), PortClient.WAIT, NanoClock.system());
        List<Step> steps = new CopyOnWriteArrayList<>();
        Thread command = Thread.currentThread();
        List<Promotion.Planned> all = names.stream()
                .map(name -> new Promotion(targetOf(name), step -> {
                            steps.add(step);
                            if (step == Step.COMPARE_FENCED && name.equals(names.get(0))) {
                                command.interrupt();
                            }
                        })
                        .planned(sources.keyspace(name, name)))
                .toList();
        Promotion.run(all);

        assertThat(steps).startsWith(Step.COMPARE, Step.COMPARE, Step.FENCE).doesNotContain(Step.OPEN);
        all.forEach(each -> assertThatThrownBy(each::result).hasMessageContaining("The source takes writes"));
    }
}
