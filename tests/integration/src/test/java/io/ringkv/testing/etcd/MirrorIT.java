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
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.MirrorSource;
import io.ringkv.mirror.PromotionOptions;
import io.ringkv.mirror.PromotionOptions.Stage;
import io.ringkv.mirror.Switchover;
import io.ringkv.mirror.cluster.ShardWorkers;
import io.ringkv.mirror.etcd.EtcdSource;
import io.ringkv.mirror.etcd.MemberProcesses;
import io.ringkv.mirror.plan.Outcome;
import io.ringkv.process.tls.CertificateDirectory;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.support.ClockRevisions;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.compat.PortRequests;
import io.ringkv.testing.junit.RingKvTest;
import io.ringkv.testing.process.ClusterPorts;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mirrors of a real etcd and of another cluster, and their promotion. Each test has keyspaces of its own. */
@Tag("system")
@RingKvTest(
        servers = 1,
        managers = 1,
        shards = 1,
        settings = {"etcd.port=0", "etcd.keyspace-ports=moved=0,halted=0,again=0,tenant=0,guarded=0"})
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
            assertClaimsNoFenceThatItCannotSee(etcd, user);
            command(cluster, 0, "keyspace delete moved --yes");
        }
    }

    private void assertClaimsNoFenceThatItCannotSee(EtcdProcess etcd, String user) {
        int refused = ErrorCode.SAFETY_REFUSED.exitCode().value();
        assertThat(command(cluster, 0, "keyspace promote moved" + user)).contains("had already been promoted");
        assertThat(command(cluster, ErrorCode.UNAVAILABLE.exitCode().value(), "keyspace promote moved"))
                .contains("may take writes too");
        assertThat(command(cluster, refused, "keyspace import twin --with-users --from-etcd " + etcd.address + user))
                .contains("lets any client change its users");
        etcd.stop();
        assertThat(command(cluster, 0, "keyspace promote moved")).contains("its fence was not checked");
        assertThat(command(cluster, refused, "keyspace promote moved --abort")).contains("must stay fenced");
    }

    @Test
    void theTwoNeverBothTakeWritesWhereverAPromotionStops() {
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("etcd"));
                PortClient source = new PortClient(etcd.address, Optional.empty());
                PortClient target = new PortClient(cluster, "s1", "etcd-halted")) {
            command(cluster, 0, "keyspace mirror halted --once --from-etcd " + etcd.address);
            for (Stage step : Stage.values()) {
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
                assertThat(takesWrites(source)).isEqualTo(step.compareTo(Stage.FENCE) <= 0);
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
            promote(source, Stage.OPEN, () -> command(cluster, 0, "keyspace promote halted"));
            assertThat(command(cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), "keyspace promote rival"))
                    .contains("Another mirror has fenced");
            assertThat(List.of(takesWrites(source), takesWrites(target))).containsExactly(false, true);
            assertThat(keysOf(target)).isEqualTo(keysOf(source));
        }
    }

    private Switchover switchover(Consumer<Stage> stages) {
        return new Switchover(
                RunningMirror.targetsIn(cluster),
                new PromotionOptions(false, false, InstantSource.system(), stages, warning -> {}),
                new ShardWorkers(List.of(Shards.of(cluster.client())), PortClient.WAIT));
    }

    private static MirrorSource sourceAt(PortClient port) {
        return new EtcdSource(
                port.address,
                List.of(port.channel()),
                new MemberProcesses(Optional.empty()),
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

    private void promote(PortClient source, Stage at, Runnable event) {
        promote(sourceAt(source), step -> {
            if (step == at) {
                event.run();
            }
        });
    }

    private void promote(MirrorSource source, Consumer<Stage> steps) {
        Outcome outcome = switchover(steps).one("halted", source);
        if (outcome.hasFailed()) {
            throw new RingKvException(outcome.code(), outcome.text());
        }
    }

    @Test
    void takesOverNoRightsThatAClientHasGivenItselfBehindTheFence() throws Exception {
        try (EtcdProcess etcd = new EtcdProcess(directory.resolve("etcd"));
                PortClient source = new PortClient(etcd.address, Optional.empty());
                PortClient target = new PortClient(cluster, "s1", "etcd-guarded")) {
            etcdctl(directory, etcd.address, "role add app");
            String once = "keyspace mirror guarded --once --from-etcd " + etcd.address;
            command(cluster, 0, once);
            int refused = ErrorCode.SAFETY_REFUSED.exitCode().value();

            Outcome failed = switchover(stage -> {
                        if (stage == Stage.DRAIN) {
                            source.ask(AuthGrpc.getRoleAddMethod(), "name: 'unchecked'");
                        } else if (stage == Stage.OPEN) {
                            throw new RingKvException(ErrorCode.UNAVAILABLE, "A step fails");
                        }
                    })
                    .one("guarded", sourceAt(source));

            assertThat(failed.state()).isEqualTo(Outcome.State.MIRROR);
            assertThat(command(cluster, refused, once)).contains("--accept-users");
            assertThat(command(cluster, refused, "keyspace promote guarded")).contains("--accept-users");
            assertThat(command(cluster, refused, "keyspace promote guarded --abort"))
                    .contains("--accept-users", "The source takes writes");
            assertThat(target.ask(AuthGrpc.getRoleListMethod(), "").getRolesList())
                    .containsExactly("app");

            command(cluster, 0, "keyspace promote guarded --abort --accept-users");
            assertThat(command(cluster, 0, "keyspace promote guarded")).contains("do not check permissions");
            assertThat(target.ask(AuthGrpc.getRoleListMethod(), "").getRolesList())
                    .containsExactly("app", "unchecked");
            command(cluster, 0, "keyspace delete guarded --yes");
        }
    }

    @Test
    void keepsItsLatestKeysWhenEtcdIsRestoredToAnEarlierStateAndCompacted() {
        int port = ClusterPorts.freeBase("127.0.0.1");
        String once = "keyspace mirror earlier --once --from-etcd 127.0.0.1:" + port;
        for (String life : List.of("first", "restored")) {
            try (EtcdProcess etcd = new EtcdProcess(directory.resolve(life), port);
                    PortClient source = new PortClient(etcd.address, Optional.empty())) {
                source.put("saved", "1");
                if (life.equals("first")) {
                    source.put("unsaved", "1");
                    command(cluster, 0, once);
                } else {
                    source.put("other", "1");
                    source.ask(KVGrpc.getDeleteRangeMethod(), "key: 'other'");
                    source.ask(KVGrpc.getCompactMethod(), "revision: " + source.put("later", "1"));
                    assertThat(command(
                                    cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), once))
                            .contains("keeps its 2 keys", "lacks a key of revision 3");
                }
                etcd.stop();
            }
        }
        command(cluster, 0, "keyspace delete earlier --yes");
    }

    @Test
    void keepsAValueThatARestoredEtcdHasLostAndOverwritten() {
        int port = ClusterPorts.freeBase("127.0.0.1");
        String once = "keyspace mirror counted --once --from-etcd 127.0.0.1:" + port;
        Path snapshot = directory.resolve("snapshot.db");
        String peer = "http://127.0.0.1:" + (port + 1);
        for (String life : List.of("first", "restored")) {
            try (EtcdProcess etcd = new EtcdProcess(directory.resolve(life), port);
                    PortClient source = new PortClient(etcd.address, Optional.empty())) {
                if (life.equals("first")) {
                    source.put("unchanged", "1");
                    source.put("counter", "saved");
                    etcdctl(directory, etcd.address, "snapshot save " + snapshot);
                    etcdctl(
                            directory,
                            etcd.address,
                            "snapshot restore " + snapshot + " --data-dir=" + directory.resolve("restored")
                                    + " --initial-cluster=default=" + peer + " --initial-advertise-peer-urls=" + peer);
                    source.put("counter", "mirrored");
                    command(cluster, 0, once);
                    overwriteAndCompact(source, 2);
                    assertThat(command(cluster, 0, once)).contains("is copied again");
                } else {
                    // These take Raft entries without a revision, so the log is no shorter than before the restore.
                    for (int lease = 0; lease < 40; lease++) {
                        source.ask(LeaseGrpc.getLeaseGrantMethod(), "TTL: 600");
                    }
                    overwriteAndCompact(source, 9);
                    assertThat(command(
                                    cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), once))
                            .contains("or gone back to before it", "--accept-source");
                }
                etcd.stop();
            }
        }
        command(cluster, 0, "keyspace delete counted --yes");
    }

    @Test
    void recognizesTheRunningProcessOfAnEtcdThatRequiresCertificates() {
        Path tls = directory.resolve("tls");
        CertificateDirectory authority = new CertificateDirectory(tls, Instant.now(), new SecureRandom());
        authority.create();
        authority.issueMember("member", List.of("127.0.0.1"), Duration.ofDays(1));
        int port = ClusterPorts.freeBase("127.0.0.1");
        String secure = "https://127.0.0.1:" + (port + 2);
        try (EtcdProcess etcd = new EtcdProcess(
                        directory.resolve("secure"),
                        port,
                        "--listen-client-urls=http://127.0.0.1:" + port + "," + secure,
                        "--client-cert-auth",
                        "--trusted-ca-file=" + tls.resolve("ca.crt"),
                        "--cert-file=" + tls.resolve("member.crt"),
                        "--key-file=" + tls.resolve("member.key"));
                PortClient source = new PortClient(etcd.address, Optional.empty())) {
            String once = "keyspace mirror secure --once --from-etcd " + secure + " --etcd-ca-file "
                    + tls.resolve("ca.crt") + " --etcd-cert-file " + tls.resolve("member.crt") + " --etcd-key-file "
                    + tls.resolve("member.key");
            source.put("counter", "mirrored");
            command(cluster, 0, once);
            overwriteAndCompact(source, 2);

            assertThat(command(cluster, 0, once)).contains("is copied again");
        }
        command(cluster, 0, "keyspace delete secure --yes");
    }

    private static void overwriteAndCompact(PortClient source, int times) {
        long last = 0;
        for (int i = 0; i < times; i++) {
            last = source.put("counter", "later");
        }
        source.ask(KVGrpc.getCompactMethod(), "revision: " + last);
    }

    @Test
    void takesNoOtherEtcdAmongTheAddressesForItsSource() {
        int port = ClusterPorts.freeBase("127.0.0.1");
        String peer = "http://127.0.0.1:" + (port + 1);
        try (EtcdProcess own = new EtcdProcess(directory.resolve("own"), port);
                EtcdProcess other = new EtcdProcess(directory.resolve("other"));
                EtcdProcess sameId = new EtcdProcess(
                        directory.resolve("same"),
                        ClusterPorts.freeBase("127.0.0.1"),
                        "--initial-advertise-peer-urls=" + peer,
                        "--initial-cluster=default=" + peer);
                PortClient source = new PortClient(own.address, Optional.empty());
                PortClient foreign = new PortClient(other.address, Optional.empty())) {
            source.put("a", "1");
            command(cluster, 0, "keyspace mirror listed --once --from-etcd " + own.address);
            String both = " --from-etcd " + other.address + "," + own.address;

            assertThat(command(cluster, 0, "keyspace mirror listed --once" + both))
                    .contains("continues after");
            assertThat(command(cluster, 4, "keyspace promote listed --abort --from-etcd " + other.address))
                    .contains("Another cluster than its source has answered");
            assertThat(command(
                            cluster,
                            ErrorCode.WRONG_CLUSTER.exitCode().value(),
                            "keyspace promote listed --abort --from-etcd " + sameId.address + "," + own.address))
                    .contains("Two different etcds");
            for (int run = 0; run < 2; run++) {
                assertThat(command(cluster, 0, "keyspace promote listed" + both))
                        .contains("is fenced and must stay so");
            }
            assertThat(List.of(takesWrites(source), takesWrites(foreign))).containsExactly(false, true);
        }
        command(cluster, 0, "keyspace delete listed --yes");
    }

    @Test
    void aMirrorCopiesAgainAfterACompactionOrAnotherHistoryAndOpensByForce() throws Exception {
        int port = ClusterPorts.freeBase("127.0.0.1");
        String once = "keyspace mirror again --once --from-etcd 127.0.0.1:" + port;
        try (PortClient target = new PortClient(cluster, "s1", "etcd-again")) {
            try (EtcdProcess etcd = new EtcdProcess(directory.resolve("first"), port);
                    PortClient source = new PortClient(etcd.address, Optional.empty())) {
                source.put("a", "1");
                source.put("unchanged", "1");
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
                        .contains("keeps its 2 keys");
                source.put("b", "0");
                source.put("b", "1");
                source.put("c", "1");
                source.put("same", "in both histories");
                source.put("beyond", "the mirror's revision");
                assertThat(command(
                                cluster, ErrorCode.RESTORE_MISMATCH.exitCode().value(), "keyspace promote again"))
                        .contains("The source takes writes");
                // This etcd has the cluster id of the first.
                assertThat(command(cluster, 4, once.replace("127.0.0.1", "localhost")))
                        .contains("At revision 5, the source has 3 records", "--accept-source");
                // Not even a compaction makes it look like the first one.
                source.ask(KVGrpc.getCompactMethod(), "revision: 6");
                assertThat(command(cluster, ErrorCode.SAFETY_REFUSED.exitCode().value(), once))
                        .contains("that the mirror does not have in that form", "--accept-source");
                assertThat(keysOf(target)).hasSize(2);
                assertThat(command(cluster, 0, once + " --accept-source")).contains("is copied again");
                assertThat(keysOf(target)).isEqualTo(keysOf(source));
                assertThat(command(cluster, 4, "keyspace mirror again --from-etcd " + EtcdctlIT.address(cluster, "s1")))
                        .contains("a mirror of another source");
            }
            long before = ClockRevisions.ofKeyspace(Instant.now());
            assertThat(command(cluster, 0, "keyspace promote again --force")).contains("had reached revision 6");
            long compacted = target.watch("key: 'b' start_revision: 7").read().getCompactRevision();
            assertThat(compacted).isBetween(before, ClockRevisions.ofKeyspace(Instant.now()));
            assertThat(target.put("b", "2")).isEqualTo(compacted + 1);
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

                interruptsPromotionsInStep(primary);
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

    private void interruptsPromotionsInStep(EmbeddedCluster primary) {
        List<Stage> stages = new CopyOnWriteArrayList<>();
        Thread command = Thread.currentThread();
        AtomicBoolean hasInterrupted = new AtomicBoolean();
        List<Outcome> outcomes = switchover(stage -> {
                    stages.add(stage);
                    if (stage == Stage.COMPARE_FENCED && !hasInterrupted.getAndSet(true)) {
                        command.interrupt();
                    }
                })
                .all(RunningMirror.sourceOf(primary))
                .outcomes();

        assertThat(stages).doesNotContain(Stage.OPEN);
        assertThat(stages.lastIndexOf(Stage.COMPARE)).isLessThan(stages.indexOf(Stage.FENCE));
        assertThat(outcomes)
                .hasSizeGreaterThanOrEqualTo(2)
                .allMatch(each -> each.hasFailed() && each.text().contains("The source takes writes"));
    }
}
