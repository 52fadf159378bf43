package io.ringkv.testing.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.ringkv.auth.Caller;
import io.ringkv.client.Bytes;
import io.ringkv.client.Credentials;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.gateway.Gateway;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.OpenOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users and roles in the life of one cluster. */
@Tag("system")
final class AccessIT {
    private static final Bytes KEY = Bytes.utf8("app/k");
    private static final String PASSWORD = "pass word: \u00e4";
    private static final ReadOptions READ = ReadOptions.defaults().withTimeout(Calls.WAIT);
    private static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(Calls.WAIT);

    private final Path directory;

    @AutoClose
    private final EmbeddedCluster cluster;

    @AutoClose
    private final Calls calls;

    AccessIT(@TempDir Path directory) {
        this.directory = directory;
        this.cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3)
                .withShards(1)
                .withDirectory(directory)
                .withServerSetting("tls.mode", "off"));
        this.calls = new Calls(cluster);
    }

    private String run(Map<String, String> who, String words) {
        Calls.Output output = calls.command(who, words + " --timeout 60s");
        assertThat(output.exitCode()).as(output.text()).isZero();
        calls.awaitRules();
        return output.text();
    }

    private void awaitAudit(String member, String... parts) {
        EmbeddedCluster.await(
                Calls.WAIT,
                () -> audit(member).lines().anyMatch(line -> Stream.of(parts).allMatch(line::contains)),
                () -> List.of(parts) + " are not in " + audit(member));
    }

    private String audit(String member) {
        try {
            return Files.readString(directory.resolve(member).resolve("audit.log"));
        } catch (IOException e) {
            return "";
        }
    }

    @Test
    void usersSignInOwnWhatTheyCreateAndLoseRevokedRights() throws Exception {
        Path file = Files.writeString(directory.resolve("password"), PASSWORD + "\n");
        Gateway gateway = cluster.server("s1").gateway();
        cluster.server("s1")
                .access()
                .anonymous(null)
                .view(gateway.client())
                .put(KEY, KEY, WRITE)
                .join();
        Credentials bob = cluster.addUser("bob", "app/");
        run(Map.of(), "user add ann --role bob --new-password-file " + file);
        Map<String, String> admin = Calls.as(cluster.enableAuthentication());
        calls.awaitRules();
        String raftPort = String.valueOf(
                HostPort.parse(cluster.server("s1").addresses().raft()).port());
        assertThat(run(admin, "auth enable")).contains("Warning: Without TLS", raftPort);
        assertThat(calls.command(admin, "doctor").text()).contains("enabled, but without TLS", raftPort);
        assertThat(run(Map.of("RINGKV_USER", "ann", "RINGKV_PASSWORD", PASSWORD), "shell --exec=auth\tstatus"))
                .contains("You are ann");
        checkForwarding(admin, bob);
        checkGateway(gateway, bob);

        try (RingKvClient asAnn = cluster.newClient(Credentials.password("ann", PASSWORD));
                RingKvClient asBob = cluster.newClient(bob);
                RingKvClient wrong = cluster.newClient(Credentials.password("ann", "not hers"))) {
            assertThat(Calls.outcome(wrong.get(KEY, READ))).isEqualTo(ErrorCode.UNAUTHENTICATED);
            Bytes counter = Bytes.utf8("app/n");
            WriteOptions once = WRITE.withIdempotencyKey(Bytes.utf8("same"));
            assertThat(Stream.of(asAnn, asBob, asAnn, asBob)
                            .map(client ->
                                    client.increment(counter, 1, once).join().value()))
                    .containsExactly(1L, 2L, 1L, 2L);
            checkSessions(Credentials.password("ann", PASSWORD), bob);

            run(admin, "role revoke bob write app/");
            assertThat(Calls.outcome(asAnn.put(KEY, KEY, WRITE))).isEqualTo(ErrorCode.PERMISSION_DENIED);
            assertThat(Calls.outcome(asAnn.get(KEY, READ))).isEqualTo(ErrorCode.OK);
            run(admin, "user token bob test --delete");
            assertThat(Calls.outcome(asBob.get(KEY, READ))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        }
        String all =
                Stream.of("s1", "s2", "s3", "m1", "m2", "m3").map(this::audit).collect(Collectors.joining());
        assertThat(all)
                .contains("\"event\":\"sign-in-failed\",\"user\":\"ann\"")
                .doesNotContain("pass word", "not hers", "rkv.");

        run(Map.of(), "user passwd admin --new-password-file " + file + " --member-data " + directory.resolve("s2"));
        run(Map.of(), "auth disable --user admin --password-file " + file);
        assertThat(Calls.outcome(cluster.server("s1")
                        .access()
                        .anonymous(null)
                        .view(gateway.client())
                        .get(KEY, READ)))
                .isEqualTo(ErrorCode.OK);
    }

    /** Servers and followers pass a command on under the name and address of its caller. */
    private void checkForwarding(Map<String, String> admin, Credentials bob) {
        for (String member : List.of("s1", "m1", "m2", "m3")) {
            String through = " --endpoints " + calls.address(member);
            assertThat(calls.command(Calls.as(bob), "user list --timeout 60s" + through)
                            .text())
                    .contains("PERMISSION_DENIED");
            assertThat(run(admin, "user list" + through)).contains("ann");
            awaitAudit(member, "\"denied\"", "\"bob\"", "Admin/Ask");
        }
        run(admin, "role add audited --endpoints " + calls.address("s1"));
        EmbeddedCluster.await(
                Calls.WAIT,
                () -> Stream.of("m1", "m2", "m3")
                        .map(this::audit)
                        .flatMap(String::lines)
                        .anyMatch(line ->
                                line.matches(".*\"user\":\"admin\".*\"via\":\"127.*add role audited.*\"OK\".*")),
                () -> "no manager has audited the command");
    }

    private void checkGateway(Gateway gateway, Credentials bob) throws Exception {
        Caller caller = cluster.server("s1")
                .access()
                .authenticate(
                        bob.authorization(),
                        new PeerIdentity(false, false, null),
                        InetSocketAddress.createUnresolved("origin", 7),
                        "test")
                .get();
        RingKvClient view = caller.view(gateway.client());
        assertThat(Calls.outcome(view.put(KEY, KEY, WRITE))).isEqualTo(ErrorCode.OK);
        assertThat(view.status(READ).join().getSignIn().getUser()).isEqualTo("bob");
        assertThat(Calls.outcome(view.get(Bytes.utf8("other"), READ))).isEqualTo(ErrorCode.PERMISSION_DENIED);
        EmbeddedCluster.await(
                Calls.WAIT,
                () -> cluster.runningServers().stream()
                        .anyMatch(name -> audit(name).contains("\"bob\",\"from\":\"origin:7\"")),
                () -> "no server has audited the origin");
        view.close();
        assertThat(Calls.outcome(gateway.client().get(Bytes.utf8("other"), READ)))
                .isEqualTo(ErrorCode.OK);
        HttpClient http = HttpClient.newBuilder()
                .proxy(HttpClient.Builder.NO_PROXY)
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        for (String path : List.of("/v1/kv/app/k", "/console/cluster", "/console/key?key=a", "/metrics")) {
            URI uri = URI.create("http://" + gateway.addresses().get("http") + path);
            assertThat(http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
                            .body())
                    .as(path)
                    .contains("UNAUTHENTICATED");
        }
    }

    private void checkSessions(Credentials ann, Credentials bob) {
        ByteString client = ByteString.copyFromUtf8("0123456789abcdef");
        Request.Builder put = Request.newBuilder()
                .setType(OperationType.OPERATION_TYPE_PUT)
                .setBody(PutOp.newBuilder()
                        .setKey(ByteString.copyFromUtf8("app/s"))
                        .build()
                        .toByteString())
                .setClientId(client)
                .setSequence(1);
        long session = atLeader(ann, put).getSession();
        Request.Builder open = Request.newBuilder()
                .setType(OperationType.OPERATION_TYPE_OPEN)
                .setBody(OpenOp.newBuilder().setClientId(client).build().toByteString());

        assertThat(atLeader(ann, open).getNumber()).isEqualTo(session).isNotZero();
        assertThat(atLeader(bob, open).getNumber()).isNotIn(0L, session);
        assertThat(Calls.code(atLeader(bob, put.setSession(session)))).isEqualTo(ErrorCode.SESSION_EXPIRED);
        assertThat(atLeader(ann, put).getDuplicate()).isTrue();
    }

    private Reply atLeader(Credentials who, Request.Builder request) {
        Reply[] reply = {Reply.getDefaultInstance()};
        EmbeddedCluster.await(
                Calls.WAIT,
                () -> {
                    try {
                        reply[0] = calls.execute(cluster.leaderOf(KEY), who, request);
                    } catch (StatusRuntimeException stillHashing) {
                        return false;
                    }
                    return Set.of(ErrorCode.OK, ErrorCode.SESSION_EXPIRED).contains(Calls.code(reply[0]));
                },
                () -> reply[0].getMessage());
        return reply[0];
    }

    @Test
    void serversEnforceTheRulesWithoutManagersAndRestoreThemToNewOnes() throws Exception {
        cluster.client().put(KEY, KEY, WRITE).join();
        Credentials bob = cluster.addUser("bob", "app/");
        cluster.kill("s3");
        String token = run(Map.of(), "user add root --role admin --no-password") + run(Map.of(), "user token root t");
        assertThat(token).contains("have not confirmed");
        Map<String, String> root = Map.of(
                "RINGKV_TOKEN",
                token.lines()
                        .filter(line -> line.startsWith("rkv."))
                        .findFirst()
                        .orElseThrow());
        assertThat(calls.command(root, "auth enable").text()).contains("SAFETY_REFUSED", "s3");
        cluster.restart("s3");
        EmbeddedCluster.await(
                Calls.WAIT, () -> calls.command(root, "auth enable").exitCode() == 0, () -> "not enabled");
        calls.awaitRules();
        cluster.restart("s4");
        assertThat(calls.read("s4", null, "app/k")).isIn(ErrorCode.NOT_BOOTSTRAPPED, ErrorCode.UNAUTHENTICATED);
        Calls.await(ErrorCode.UNAUTHENTICATED, () -> calls.read("s4", null, "app/k"));
        Path fresh = directory.resolve("m9");
        String recover = "manager recover --data " + fresh + " --label m9 --timeout 60s --base-port "
                + ClusterPorts.freeBase("127.0.0.1");
        EmbeddedCluster.await(
                Calls.WAIT,
                () -> calls.command(Map.of(), recover).text().contains("has a leader"),
                () -> "the leader is not seen");

        List.of("m1", "m2", "m3", "s1").forEach(cluster::kill);
        cluster.restart("s1");
        Calls.await(ErrorCode.UNAUTHENTICATED, () -> calls.read("s1", null, "app/k"));
        assertThat(calls.read("s1", bob, "other")).isEqualTo(ErrorCode.PERMISSION_DENIED);
        Calls.await(ErrorCode.OK, () -> calls.read("s2", bob, "app/k"));

        Calls.Output recovered = calls.command(Map.of(), recover + " --apply");
        assertThat(recovered.exitCode()).as(recovered.text()).isZero();
        cluster.restart("m9");
        calls.awaitRules();
        Map<String, String> viaNew = new HashMap<>(root);
        viaNew.put("RINGKV_ENDPOINTS", calls.address("m9"));
        run(viaNew, "user delete bob");
        assertThat(calls.read("s1", bob, "app/k")).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }
}
