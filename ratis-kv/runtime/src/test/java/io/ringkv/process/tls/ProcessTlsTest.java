package io.ringkv.process.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.process.CloseStack;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.rpc.Listener;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.tls.TlsFiles;
import io.ringkv.rpc.tls.TlsMaterial;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Who gets through the handshake of a gRPC port, and as whom, when one company CA signs members and clients. */
final class ProcessTlsTest {
    private static final String HOST = "127.0.0.1";

    /** A client of TLS 1.3 may find the connection closed before it has read why. */
    private static final String REFUSED = "TLS_HANDSHAKE_FAILED|UNAVAILABLE";

    private static Issued root;
    private static Issued issuer;
    private static Issued member;

    private final CloseStack closing = new CloseStack();
    private final EventLoops loops = closing.add(EventLoops.start(1, "test"));
    private final Path directory;
    private final Path ca;

    ProcessTlsTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
        this.ca = Files.writeString(directory.resolve("ca"), root.chain());
    }

    /** Only once, because an RSA key takes seconds without the C2 JIT compiler. */
    @BeforeAll
    static void issueCertificates() throws Exception {
        root = Issued.root("Company");
        issuer = root.intermediate(90);
        member = issuer.issue("CN=s1.kv.example.com", "RSA", 50);
    }

    @AfterEach
    void close() {
        closing.close();
    }

    @Test
    void onlyAServerCertificateWithAMembersNameIsAMembers() throws Exception {
        ProcessTls tls = open(TlsMode.REQUIRE, false);
        int clientPort = listen(tls, false);
        int peerPort = listen(tls, true);

        assertThat(ask(peerPort, tls.outgoing(loops))).isEqualTo(peer(true, "s1.kv.example.com"));
        assertThat(ask(clientPort, tls.outgoing(loops))).isEqualTo(peer(true, "s1.kv.example.com"));
        assertThat(ask(clientPort, as(null))).isEqualTo(peer(false, null));
        assertThat(ask(peerPort, as(null))).matches(REFUSED);
        for (Issued client : List.of(
                issuer.issue("CN=alice", "EC", 50),
                issuer.issue("CN=a.b.kv.example.com", "EC", 50),
                issuer.issue("CN=alice,CN=s2.kv.example.com", "EC", 50),
                issuer.issue("CN=alice,O=x\\,CN\\=s2.kv.example.com", "EC", 50),
                issuer.issue("CN=s2.kv.example.com", "EC", 50, KeyPurposeId.id_kp_clientAuth))) {
            assertThat(ask(clientPort, as(client))).as("%s", client.name()).contains("encrypted=true, member=false");
            assertThat(ask(peerPort, as(client))).as("%s", client.name()).matches(REFUSED);
        }
    }

    @Test
    void aMemberDoesNotTalkToAnotherServerOfTheCompany() throws Exception {
        Path web = issuer.issue("CN=www.example.com", "EC", 50).writeTo(directory.resolve("web"));
        TlsConfig config = config(web, Map.of("tls.member-names", "www.example.com"));
        int port = listen(ProcessTls.open(config, HOST, HOST), false);

        assertThat(ask(port, open(TlsMode.REQUIRE, false).outgoing(loops))).isEqualTo("TLS_HANDSHAKE_FAILED");
    }

    @Test
    void aCertificateWithoutACommonNameIsKnownByItsAlternativeName() throws Exception {
        ProcessTls tls = open(TlsMode.REQUIRE, false);

        assertThat(ask(listen(tls, true), as(issuer.issue("", "EC", 50)))).isEqualTo(peer(true, "alt.kv.example.com"));
        assertThat(ask(listen(tls, false), as(issuer.issue("", "EC", 50, KeyPurposeId.id_kp_clientAuth))))
                .isEqualTo(peer(false, "alt.kv.example.com"));
    }

    @Test
    void membersWithEd25519AndRsaKeysTalkToEachOther() throws Exception {
        Issued edwards = Issued.root("Edwards", "Ed25519");
        Files.writeString(ca, root.chain() + edwards.chain());
        Path own = edwards.issue("CN=s2.kv.example.com", "Ed25519", 50).writeTo(directory.resolve("own"));
        ProcessTls tls = ProcessTls.open(config(own, Map.of()), HOST, HOST);
        ProcessTls rsa = open(TlsMode.REQUIRE, false);

        assertThat(ask(listen(rsa, true), tls.outgoing(loops))).isEqualTo(peer(true, "s2.kv.example.com"));
        assertThat(ask(listen(tls, true), rsa.outgoing(loops))).isEqualTo(peer(true, "s1.kv.example.com"));
        assertThat(ask(listen(tls, false), as(null))).isEqualTo(peer(false, null));
    }

    @Test
    void clientsSeeThePublicCertificateAndTheirCaCannotIssueAMember() throws Exception {
        Issued internal = Issued.root("Members");
        Path memberCa = Files.writeString(directory.resolve("members"), internal.chain());
        Path own = internal.intermediate(60)
                .issue("CN=s2.kv.example.com", "EC", 50)
                .writeTo(directory.resolve("own"));
        Path shown =
                issuer.issue("CN=www", "EC", 50, KeyPurposeId.id_kp_serverAuth).writeTo(directory.resolve("www"));
        ProcessTls tls = ProcessTls.open(
                config(
                        own,
                        Map.of(
                                "tls.member-ca-file",
                                memberCa.toString(),
                                "tls.public-cert-file",
                                shown.toString(),
                                "tls.public-key-file",
                                shown.toString())),
                HOST,
                HOST);
        int port = listen(tls, false);

        assertThat(ask(port, as(member))).isEqualTo(peer(false, "s1.kv.example.com"));
        for (int connection = 0; connection < 2; connection++) {
            assertThat(ask(port, tls.outgoing(loops))).isEqualTo(peer(true, "s2.kv.example.com"));
        }
        Path impostor = member.writeTo(directory.resolve("impostor"));
        var files = new TlsFiles<>(memberCa, impostor, impostor, TlsMaterial::clientContext);
        assertThat(ask(listen(tls, true), loops.withTls(files.current()))).matches(REFUSED);
    }

    @Test
    void theHoldersOfOneKeyAreMembersAndItsAdminIsAUser() throws Exception {
        Path key = newKey("own");
        Path other = newKey("other");
        ProcessTls tls = withKey(key);
        int peerPort = listen(tls, true);
        EventLoops admin = with(key.resolveSibling("ca.crt"), key.resolveSibling("admin.pem"));

        assertThat(ask(peerPort, withKey(key).outgoing(loops))).isEqualTo(peer(true, TlsMaterial.MEMBER_NAME));
        assertThat(ask(peerPort, with(key, key))).isEqualTo(peer(true, TlsMaterial.MEMBER_NAME));
        assertThat(ask(new HostPort("localhost", listen(tls, false)), admin)).isEqualTo(peer(false, "admin"));
        assertThat(ask(peerPort, admin)).matches(REFUSED);
        assertThat(ask(peerPort, with(key, other))).matches(REFUSED);
        assertThat(ask(peerPort, withKey(other).outgoing(loops))).isEqualTo("TLS_HANDSHAKE_FAILED");
    }

    @Test
    void eachStepOfARotationTalksToTheNextAndTheFormerKeyEndsUpRefused() throws Exception {
        Path former = newKey("former");
        Path next = newKey("next");
        List<Path> steps = List.of(
                former,
                Files.writeString(
                        directory.resolve("1"),
                        Files.readString(former) + Files.readString(next.resolveSibling("ca.crt"))),
                Files.writeString(
                        directory.resolve("2"),
                        Files.readString(next) + Files.readString(former.resolveSibling("ca.crt"))),
                next);

        for (int step = 1; step < steps.size(); step++) {
            int port = listen(withKey(steps.get(step)), true);
            assertThat(ask(port, withKey(steps.get(step - 1)).outgoing(loops)))
                    .as("step %d", step)
                    .contains("member=true");
            assertThat(ask(port, with(steps.get(step), steps.get(step))))
                    .as("step %d", step)
                    .contains("member=true");
        }
        assertThat(ask(listen(withKey(next), true), with(next, former))).matches(REFUSED);
    }

    @Test
    void aKeyIsPrivateAndIsNeverReplaced() throws Exception {
        Path key = newKey("kept");
        Path admin = key.resolveSibling("admin.pem");
        String content = Files.readString(key);
        Files.delete(admin);

        assertThat(ClusterKey.complete(key, Instant.now(), new SecureRandom())).containsExactly(admin);

        assertThat(key).hasContent(content);
        assertThat(List.of(Files.getPosixFilePermissions(key), Files.getPosixFilePermissions(admin)))
                .containsOnly(PosixFilePermissions.fromString("rw-------"));
        Files.delete(key);
        assertThatThrownBy(() -> ClusterKey.complete(key, Instant.now(), new SecureRandom()))
                .hasMessageContaining("belongs to a key that is not beside it");
    }

    @Test
    void aSettingRequiresACertificateOfClients() throws Exception {
        int port = listen(open(TlsMode.REQUIRE, true), false);

        assertThat(ask(port, as(null))).matches(REFUSED);
        assertThat(ask(port, as(Issued.root("Other").issue("CN=alice", "EC", 50))))
                .matches(REFUSED);
        assertThat(ask(port, as(issuer.issue("CN=alice", "EC", 50)))).isEqualTo(peer(false, "alice"));
    }

    @Test
    void aClientVerifiesTheCaAndTheHostName() throws Exception {
        int port = listen(open(TlsMode.REQUIRE, false), false);

        assertThat(ask(new HostPort("localhost", port), as(null))).isEqualTo("TLS_HANDSHAKE_FAILED");
        Files.writeString(directory.resolve("other"), Issued.root("Other").chain());
        var other = new TlsFiles<>(directory.resolve("other"), null, null, TlsMaterial::clientContext);
        assertThat(ask(port, loops.withTls(other.current()))).isEqualTo("TLS_HANDSHAKE_FAILED");
    }

    @Test
    void neighbouringModesTalkToEachOtherAndTheOthersSayWhyNot() throws Exception {
        List<ProcessTls> processes = List.of(
                ProcessTls.OFF, open(TlsMode.ALLOW, false), open(TlsMode.PREFER, false), open(TlsMode.REQUIRE, false));
        for (int to = 0; to < processes.size(); to++) {
            int port = listen(processes.get(to), true);
            for (int from = 0; from < processes.size(); from++) {
                String expected = from < 2
                        ? (to == 3 ? "TLS_REQUIRED" : ".*encrypted=false, member=false.*")
                        : (to == 0 ? REFUSED : ".*encrypted=true, member=true.*");
                assertThat(ask(port, processes.get(from).outgoing(loops)))
                        .as("from mode %d to mode %d", from, to)
                        .matches(expected);
            }
        }
    }

    /** Opening the settings binds no port. */
    @ParameterizedTest
    @CsvSource({"127.0.0.1, false", "::1, false", "localhost, false", "0.0.0.0, true"})
    void plaintextIsWarnedOfUnlessTheHostIsLoopback(String host, boolean isExposed) {
        Logger logger = (Logger) LoggerFactory.getLogger(ProcessTls.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            ProcessTls tls = ProcessTls.open(TlsConfig.OFF, host, host);
            assertThat(tls.status().getExposed()).isEqualTo(isExposed);
            assertThat(log.list)
                    .filteredOn(
                            event -> event.getFormattedMessage().startsWith("event=plaintext-accepted host=" + host))
                    .hasSize(isExposed ? 1 : 0);
        } finally {
            logger.detachAppender(log);
        }
    }

    private static String peer(boolean isMember, @Nullable String name) {
        return describe(new PeerIdentity(true, isMember, name));
    }

    private static String describe(PeerIdentity peer) {
        return "PeerIdentity[encrypted=" + peer.encrypted() + ", member=" + peer.member() + ", commonName="
                + peer.commonName() + "]";
    }

    private ProcessTls open(TlsMode mode, boolean requiresCertificate) throws Exception {
        Path own = member.writeTo(directory.resolve(mode.text()));
        return ProcessTls.open(
                config(
                        own,
                        Map.of(
                                "tls.mode",
                                mode.text(),
                                "tls.client-cert",
                                requiresCertificate ? "required" : "optional")),
                HOST,
                HOST);
    }

    private TlsConfig config(Path own, Map<String, String> more) {
        return TlsConfig.of(new ConfigLoader(TlsConfig.SETTINGS)
                .flags(Map.of(
                        "tls.ca-file", ca.toString(),
                        "tls.cert-file", own.toString(),
                        "tls.key-file", own.toString(),
                        "tls.member-names", "*.kv.example.com"))
                .flags(more)
                .load());
    }

    private Path newKey(String name) {
        Path key = directory.resolve(name).resolve(ClusterKey.FILE_NAME);
        assertThat(ClusterKey.complete(key, Instant.now(), new SecureRandom())).hasSize(3);
        return key;
    }

    private static ProcessTls withKey(Path key) {
        return ProcessTls.open(CertificateFilesTest.configOf(Map.of("key", key.toString())), HOST, HOST);
    }

    private EventLoops with(Path authorities, Path own) {
        return loops.withTls(new TlsFiles<>(authorities, own, own, TlsMaterial::clientContext).current());
    }

    private EventLoops as(@Nullable Issued client) throws Exception {
        Path own = client == null ? null : client.writeTo(directory.resolve("client"));
        return loops.withTls(new TlsFiles<>(ca, own, own, TlsMaterial::clientContext).current());
    }

    /** Opens a port that tells each caller who it is. */
    private int listen(ProcessTls tls, boolean forMembers) {
        Listener listener = closing.add(Listener.listen(
                "test", HOST, 0, 1 << 20, loops, forMembers ? tls::securePeerPort : tls::secureClientPort));
        listener.serve(ServerServiceDefinition.builder(ClusterGrpc.SERVICE_NAME)
                .addMethod(ClusterGrpc.getIdentifyMethod(), (call, headers) -> {
                    call.sendHeaders(new Metadata());
                    call.sendMessage(ProcessIdentity.newBuilder()
                            .setVersion(describe(PeerIdentity.of(call)))
                            .build());
                    call.close(Status.OK, new Metadata());
                    return new ServerCall.Listener<>() {};
                })
                .build());
        return listener.port();
    }

    private static String ask(int port, EventLoops from) {
        return ask(new HostPort(HOST, port), from);
    }

    private static String ask(HostPort address, EventLoops from) {
        ManagedChannel channel = Channels.open(address, from, from.group());
        try {
            return ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(60, TimeUnit.SECONDS)
                    .identify(IdentifyRequest.getDefaultInstance())
                    .getVersion();
        } catch (StatusRuntimeException e) {
            return FailureStatus.toException(e).code().name();
        } finally {
            channel.shutdownNow();
        }
    }
}
