package io.ringkv.testing.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.ringkv.auth.rules.MethodRule;
import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.Credentials;
import io.ringkv.client.LeaseId;
import io.ringkv.client.LeaseStatus;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Tries every RPC, operation type and command without credentials, as a user who lacks the right, and as one who has
 * it. The lists come from the product, so a new entry fails here until it has a rule.
 */
final class AccessMatrixIT {
    private static final Set<ErrorCode> REFUSALS = Set.of(ErrorCode.UNAUTHENTICATED, ErrorCode.PERMISSION_DENIED);

    /** In ascending order: each caller may do what the ones before may. */
    private enum Who {
        ANONYMOUS,
        USER,
        READER,
        WRITER,
        ADMIN,
        MEMBER
    }

    /** For each operation type that clients may send: who may, and a valid body for the keys {@code app/}. */
    private static final String OPERATIONS = """
            GET READER GetOp key: 'app/k'
            MULTI_GET READER MultiGetOp keys: ['app/k', 'app/l']
            MULTI_GET ADMIN MultiGetOp keys: ['app/k', 'other']
            SCAN READER ScanOp prefix: 'app/'
            SCAN READER ScanOp start: 'app/a' end: 'app/b'
            SCAN ADMIN ScanOp start: 'app/'
            SCAN ADMIN ScanOp prefix: 'app'
            PUT WRITER PutOp key: 'app/k'
            PUT WRITER PutOp key: 'inbox/k'
            PUT ADMIN PutOp key: 'app'
            DELETE WRITER DeleteOp key: 'app/k'
            COMPARE_AND_SET WRITER CompareAndSetOp key: 'app/k' expected_absent: true value: 'v'
            COMPARE_AND_SET ADMIN CompareAndSetOp key: 'inbox/k' expected_absent: true value: 'v'
            INCREMENT WRITER IncrementOp key: 'app/n'
            INCREMENT ADMIN IncrementOp key: 'inbox/n'
            BATCH WRITER BatchOp items { increment { key: 'app/n' } } items { put { key: 'inbox/k' } }
            BATCH ADMIN BatchOp items { put { key: 'app/k' } } items { increment { key: 'inbox/n' } }
            IDEMPOTENT WRITER IdempotentOp put { key: 'inbox/k' } key_digest: '0123456789abcdef'
            IDEMPOTENT ADMIN IdempotentOp batch { items { delete { key: 'other' } } } key_digest: '0123456789abcdef'
            IDEMPOTENT ADMIN IdempotentOp txn: '\\012\\003\\012\\001x' key_digest: '0123456789abcdef'
            TXN READER TxnOp checks { key: 'app/k' }
            TXN WRITER TxnOp checks { key: 'app/k' } writes { item { put { key: 'inbox/k' } } }
            TXN ADMIN TxnOp checks { key: 'inbox/k' }
            TXN ADMIN TxnOp writes { item { put { key: 'app/k' } } lease: '0123456789abcdef' }
            PREPARE WRITER PrepareOp checks { key: 'app/p' mod_revision: 99 } writes { item { delete { key: 'app/p' } } } id { home: 2 session: 1 sequence: 1 }
            PREPARE ADMIN PrepareOp checks { key: 'other' mod_revision: 99 } id { home: 2 session: 1 sequence: 1 }
            CLAIM READER ClaimOp shared: 'app/c'
            CLAIM WRITER ClaimOp exclusive: 'app/d'
            CLAIM ADMIN ClaimOp shared: 'other/c'
            CLAIM USER ClaimOp
            CLAIM READER ClaimOp spans { start: 'app/x' end: 'app/y' }
            CLAIM WRITER ClaimOp spans { start: 'app/y' end: 'app/z' written: 'app/y' }
            CLAIM ADMIN ClaimOp spans { start: 'z' }
            TXN READER TxnOp spans { span { start: 'app/a' end: 'app/b' tokens { } } }
            TXN ADMIN TxnOp spans { span { start: 'app/' tokens { } } }
            PREPARE ADMIN PrepareOp spans { span { tokens { } } keys: 99 } id { home: 2 session: 1 sequence: 1 }
            COUNT READER CountOp span { start: 'app/' end: 'app0' }
            COUNT ADMIN CountOp span { start: 'app/' }
            DELETIONS USER DeletionsOp span { start: 'app/' }
            CHANGES READER ChangesOp prefix: true step { start: 'app/' end: 'app0' } through_revision: 1
            CHANGES ADMIN ChangesOp key: 'app/' prefix: true step { start: 'app/' } through_revision: 1
            DELETE_RANGE WRITER DeleteRangeOp span { start: 'app/a' end: 'app/b' tokens { } } deletion { id: 1 ranges { start: 'app/a' end: 'app/b' } }
            DELETE_RANGE ADMIN DeleteRangeOp span { start: 'inbox/a' end: 'inbox/b' tokens { } } deletion { id: 1 ranges { start: 'inbox/a' end: 'inbox/b' } }
            CHANGES ADMIN ChangesOp key: 'app' prefix: true confirm: true range { }
            RETAIN USER RetainOp reader: 4294967296 release: true
            SET_EXPIRY WRITER SetExpiryOp key: 'app/none' ttl_millis: 5000
            SET_EXPIRY ADMIN SetExpiryOp key: 'app/none' lease: '0123456789abcdef'
            FORBID_RENEWAL MEMBER LeaseOp lease: '0123456789abcdef'
            SET_TTL_CLOCK ADMIN SetTtlClockOp range { }
            LEASES ADMIN LeasesOp ended_since { }
            COMMIT USER FinishOp
            ABORT USER FinishOp
            DECIDE MEMBER DecideOp id { home: 1 session: 1 sequence: 1 }
            SCAN_AT READER ScanAtOp scan { prefix: 'app/' } range { }
            SCAN_AT ADMIN ScanAtOp range { }
            CHANGES READER ChangesOp key: 'app/k' range { }
            CHANGES READER ChangesOp key: 'app/' prefix: true range { }
            CHANGES ADMIN ChangesOp key: 'app' prefix: true range { }
            CHANGES READER ChangesOp key: 'app/k' more_keys: 'app/l' more_prefixes: 'app/' range { }
            CHANGES ADMIN ChangesOp key: 'app/k' more_keys: 'other' range { }
            CHANGES ADMIN ChangesOp key: 'app/k' more_prefixes: 'app' range { }
            AWAIT_LOCK WRITER AwaitLockOp key: 'app/k'
            AWAIT_LOCK ADMIN AwaitLockOp key: 'inbox/k'
            VERSIONS READER VersionsOp key: 'app/k'
            RETAIN USER RetainOp
            RETAIN ADMIN RetainOp settings { }
            RETAIN ADMIN RetainOp pin: 1
            RETAIN ADMIN RetainOp unpin: 1
            HOLD ADMIN HoldOp name: 1
            CUT ADMIN HoldOp name: 1
            RELEASE ADMIN HoldOp name: 1
            LOAD ADMIN LoadOp
            END_RESTORE ADMIN EndRestoreOp
            KEYSPACE_READ ADMIN KeyspaceReadOp name: 'app'
            KEYSPACE_WRITE ADMIN KeyspaceWriteOp name: 'app' revoke: 1
            KEYSPACE_RENEW ADMIN KeyspaceWriteOp name: 'app' renew: 1
            KEYSPACE_ADMIN ADMIN KeyspaceAdminOp name: 'app' id: 1 delete: true
            SCAN_LOADED ADMIN ScanAtOp range { }
            GRANT USER GrantOp token: 1 ttl_millis: 5000
            RENEW ADMIN LeaseOp lease: '0123456789abcdef'
            REVOKE ADMIN LeaseOp lease: '0123456789abcdef'
            LEASES USER LeasesOp
            LEASES USER LeasesOp leases: '0123456789abcdef'
            OPEN USER OpenOp client_id: '0123456789abcdef'
            CLOSE USER CloseOp
            RESOLVE USER ResolveOp sequence: 1
            """;

    /** For each command that uses a cluster: who may, and arguments with which it changes nothing that matters. */
    private static final String COMMANDS = """
            USER locate: app/k
            USER keyrange:
            USER keyrange_read:
            USER status:
            USER wait: --for ready
            USER doctor:
            USER handoff:
            USER ring show:
            USER server list:
            USER node list:
            USER manager list:
            USER shard list:
            USER auth status:
            USER recover acknowledge:
            READER get: app/k
            READER mget: app/k
            READER undelete: --prefix app/none --dry-run
            READER scan: app/
            READER count: app/
            READER export: --prefix app/
            READER replicas: app/k
            READER debug dump: --server s1 --prefix app/
            READER shell: --exec=get\tapp/k
            WRITER put: app/k v
            WRITER del: app/k
            WRITER cas: app/k v --if-absent
            WRITER incr: app/n
            WRITER batch: del\tapp/k
            WRITER txn: del\tapp/k
            WRITER lock: app/lock --ttl 1h -- true
            WRITER elect: app/taken v --max-wait 0
            READER watch: app/k --from-revision 999999
            READER history: app/k
            READER ttl: app/k
            USER lease grant:
            USER lease list:
            ADMIN lease renew: 30313233343536373839616263646566
            ADMIN lease revoke: 30313233343536373839616263646566
            WRITER import: DIR/records.tsv
            ADMIN apply: DIR/plan.json
            ADMIN backup create: DIR/backup
            ADMIN backup follow: DIR/archive --once
            ADMIN backup restore: DIR/none --prefix x --dry-run
            ADMIN compact: --server s1
            ADMIN cluster bootstrap: --managers MANAGER
            ADMIN cluster set: replication-factor 1
            ADMIN cluster upgrade:
            ADMIN shard split: 9
            ADMIN node drain: s9
            ADMIN node undrain: s9
            ADMIN node maintenance: s9 off
            ADMIN node remove: s9
            ADMIN server drain: s9
            ADMIN server undrain: s9
            ADMIN server remove: s9
            ADMIN server maintenance: s9 off
            ADMIN server confirm-down: s9
            ADMIN server suspicion:
            ADMIN manager add: m9
            ADMIN manager remove: m9
            ADMIN ring history:
            ADMIN ring diff: 1 2
            ADMIN op list: --all
            ADMIN op show: 9
            ADMIN op cancel: 9
            ADMIN op pause:
            ADMIN op resume:
            ADMIN plan now:
            ADMIN plan join: 1
            ADMIN plan drain: s1
            ADMIN plan remove: s1
            ADMIN plan replication-factor: 1
            ADMIN plan zone: s1 a
            ADMIN explain shard: 1
            ADMIN explain server: s1
            ADMIN recover plan: 1
            ADMIN recover apply: 9 --accept-loss
            ADMIN user add: x --no-password --role missing
            ADMIN user delete: x
            ADMIN user list:
            ADMIN user passwd: x --delete
            ADMIN user token: x t
            ADMIN keyspace create: x
            ADMIN keyspace list:
            ADMIN keyspace show: x
            ADMIN keyspace set: x --quota 1MiB
            ADMIN keyspace delete: x
            ADMIN keyspace accept-certificates: x
            ADMIN keyspace import: x --from-etcd MANAGER
            ADMIN keyspace mirror: x --from-etcd MANAGER
            ADMIN keyspace promote: x
            ADMIN keyspace restore: x --from DIR/none
            ADMIN user keyspace: x x
            ADMIN user certificate: x
            ADMIN user grant: x admin
            ADMIN user revoke: x admin
            ADMIN role add: writer
            ADMIN role delete: x
            ADMIN role list:
            ADMIN role grant: x read a
            ADMIN role revoke: x read a
            ADMIN auth enable:
            """;

    /** They call no client port, start a cluster of their own, or only generate load with the operations above. */
    private static final List<String> OTHER_COMMANDS = List.of(
            "help",
            "version",
            "completion",
            "dev",
            "servers",
            "updater",
            "hook",
            "init",
            "lab",
            "bench",
            "overload",
            "manager recover",
            "backup list",
            "backup expired",
            "backup verify",
            "debug store",
            "tls");

    private static final Map<Who, Credentials> CREDENTIALS = new EnumMap<>(Who.class);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private static Path directory;

    private static EmbeddedCluster cluster;
    private static Calls calls;

    @BeforeAll
    static void start() throws IOException {
        cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1));
        calls = new Calls(cluster);
        AccessRules.Builder rules = AccessRules.newBuilder();
        TextFormat.merge("""
                roles { name: 'user' }
                roles { name: 'reader' grants { prefix: 'app/' read: true } }
                roles { name: 'writer' grants { prefix: 'app/' read: true write: true } grants { prefix: 'inbox/' write: true } }
                """, rules);
        for (Who who : List.of(Who.USER, Who.READER, Who.WRITER)) {
            String name = who.name().toLowerCase(Locale.ROOT);
            String token = Secrets.newToken(name);
            rules.addUsersBuilder()
                    .setName(name)
                    .addRoles(name)
                    .addTokensBuilder()
                    .setName("t")
                    .setDigest(Secrets.digest(token));
            CREDENTIALS.put(who, Credentials.token(token));
        }
        ChangeRequest install = ChangeRequest.newBuilder()
                .setChangeAccess(AccessChange.newBuilder().setInstall(rules))
                .build();
        assertThat(cluster.client().admin().change(install, Calls.WAIT).join().getChanged())
                .isTrue();
        CREDENTIALS.put(Who.ADMIN, cluster.enableAuthentication());
        calls.awaitRules();
        CREDENTIALS.put(
                Who.MEMBER,
                Credentials.header(
                        Objects.requireNonNull(cluster.server("s1").access().memberAuthorization())));
        // A candidate that wins would never exit.
        cluster.client().blocking().put("app/taken", "v");
        Files.writeString(directory.resolve("records.tsv"), "app/k\tv\n");
        Files.writeString(
                directory.resolve("plan.json"),
                calls.command(Calls.as(CREDENTIALS.get(Who.ADMIN)), "plan replication-factor 1 -o json -q")
                        .text());
    }

    @AfterAll
    static void stop() {
        calls.close();
        cluster.close();
    }

    private static void check(Who who, Who least, ErrorCode outcome) {
        if (who.compareTo(least) >= 0) {
            assertThat(outcome).as("as %s", who).isNotIn(REFUSALS);
        } else {
            assertThat(outcome)
                    .as("as %s", who)
                    .isEqualTo(who == Who.ANONYMOUS ? ErrorCode.UNAUTHENTICATED : ErrorCode.PERMISSION_DENIED);
        }
    }

    @TestFactory
    Stream<DynamicTest> everyRpc() {
        List<String> methods = new ArrayList<>(List.of("grpc.health.v1.Health/Check", "grpc.health.v1.Health/Watch"));
        for (JavaClass type : new ClassFileImporter()
                .withImportOption(location -> location.contains("Grpc.class"))
                .importPackages("io.ringkv")) {
            if (type.getSimpleName().endsWith("Grpc")
                    && type.tryGetMethod("getServiceDescriptor").isPresent()) {
                descriptor(type.reflect()).getMethods().forEach(method -> methods.add(method.getFullMethodName()));
            }
        }
        assertThat(methods)
                .contains("ringkv.v1.Kv/Stream", "ringkv.v1.Peer/ConfirmTerms", "ringkv.v1.Replication/Replicate");
        assertThat(methods.stream().filter(method -> MethodRule.of(method) == MethodRule.PUBLIC))
                .hasSize(5);
        return methods.stream().map(method -> DynamicTest.dynamicTest(method, () -> tryRpc(method)));
    }

    private static ServiceDescriptor descriptor(Class<?> stub) {
        try {
            return (ServiceDescriptor) stub.getMethod("getServiceDescriptor").invoke(null);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void tryRpc(String method) {
        MethodRule rule = MethodRule.of(method);
        assertThat(rule).as("the rule in MethodRule").isNotEqualTo(MethodRule.NOBODY);
        List<String> serving = Stream.of("s1", "m1")
                .filter(member -> call(member, Who.MEMBER, method) != ErrorCode.OPERATION_UNSUPPORTED
                        || call(member, Who.ANONYMOUS, method) != ErrorCode.OPERATION_UNSUPPORTED)
                .toList();
        assertThat(serving.isEmpty()).as("whether no client port serves it").isEqualTo(rule == MethodRule.PEER_PORT);
        Who least = switch (rule) {
            case PUBLIC, MEMBER_IF_ENCRYPTED, PER_OPERATION -> Who.ANONYMOUS;
            case USER -> Who.USER;
            case ADMIN -> Who.ADMIN;
            case MEMBER, PEER_PORT, NOBODY -> Who.MEMBER;
        };
        for (String member : serving) {
            for (Who who : Who.values()) {
                check(who, least, call(member, who, method));
            }
        }
    }

    /** Sends an empty message, and waits for the first answer. */
    private static ErrorCode call(String member, Who who, String method) {
        MethodDescriptor.Marshaller<Empty> empty = ProtoUtils.marshaller(Empty.getDefaultInstance());
        ClientCall<Empty, Empty> call = calls.channel(member, CREDENTIALS.get(who))
                .newCall(
                        MethodDescriptor.newBuilder(empty, empty)
                                .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                                .setFullMethodName(method)
                                .build(),
                        CallOptions.DEFAULT);
        try {
            boolean unused = ClientCalls.blockingServerStreamingCall(call, Empty.getDefaultInstance())
                    .hasNext();
            return ErrorCode.OK;
        } catch (StatusRuntimeException e) {
            return FailureStatus.toException(e).code();
        } finally {
            call.cancel("answered", null);
        }
    }

    @TestFactory
    Stream<DynamicTest> everyOperationType() {
        return Stream.of(OperationType.values())
                .filter(type -> type != OperationType.UNRECOGNIZED)
                .map(type -> DynamicTest.dynamicTest(type.name(), () -> tryOperation(type)));
    }

    private static void tryOperation(OperationType type) throws Exception {
        List<String[]> rows = OPERATIONS
                .lines()
                .map(line -> (line + " ").split(" ", 4))
                .filter(row -> type.name().equals("OPERATION_TYPE_" + row[0]))
                .toList();
        Request.Builder request =
                Request.newBuilder().setType(type).setSession(1).setSequence(1);
        if (rows.isEmpty()) {
            assertThat(Calls.code(calls.execute("s1", CREDENTIALS.get(Who.MEMBER), request)))
                    .as("a type that clients may send needs a row in OPERATIONS")
                    .isEqualTo(ErrorCode.OPERATION_UNSUPPORTED);
        }
        for (String[] row : rows) {
            request.setBody(TextFormat.parse(
                            row[3], Class.forName("io.ringkv.rpc." + row[2]).asSubclass(Message.class))
                    .toByteString());
            for (Who who : Who.values()) {
                ErrorCode direct = Calls.code(calls.execute("s1", CREDENTIALS.get(who), request.clearOnBehalfOf()));
                check(who, Who.valueOf(row[1]), direct);
                if (direct != ErrorCode.RESTORE_ENDED) {
                    assertThat(direct.family()).as(row[3]).isNotEqualTo(ErrorFamily.INVALID_ARGUMENT);
                }
                String user = who == Who.ANONYMOUS ? "" : who.name().toLowerCase(Locale.ROOT);
                request.setOnBehalfOf(OnBehalfOf.newBuilder().setUser(who == Who.MEMBER ? "(member)" : user));
                check(who, Who.valueOf(row[1]), Calls.code(calls.execute("s1", CREDENTIALS.get(Who.MEMBER), request)));
                check(Who.ADMIN, Who.MEMBER, Calls.code(calls.execute("s1", CREDENTIALS.get(Who.ADMIN), request)));
            }
        }
    }

    @Test
    void aLeaseBelongsToItsUser() {
        try (RingKvClient writer = cluster.newClient(CREDENTIALS.get(Who.WRITER));
                RingKvClient reader = cluster.newClient(CREDENTIALS.get(Who.READER))) {
            LeaseId lease = writer.leases().grant(Duration.ofHours(1)).join();

            assertThat(Calls.outcome(writer.leases().renew(lease))).isEqualTo(ErrorCode.OK);
            assertThat(writer.leases().list().join())
                    .extracting(LeaseStatus::id)
                    .contains(lease);
            assertThat(reader.leases().list().join())
                    .extracting(LeaseStatus::id)
                    .doesNotContain(lease);
            assertThat(Calls.outcome(reader.leases().revoke(lease))).isEqualTo(ErrorCode.PERMISSION_DENIED);
            assertThat(cluster.client().leases().revoke(lease).join()).isTrue();
        }
    }

    @Test
    void everyCommandHasARule() {
        assertThat(commands().filter(name -> !COMMANDS.contains(" " + name + ":")))
                .as("commands without a row in COMMANDS")
                .containsExactly("auth disable");
    }

    @Tag("system")
    @TestFactory
    Stream<DynamicTest> everyCommand() {
        return commands().map(name -> DynamicTest.dynamicTest(name, () -> tryCommand(name)));
    }

    private static Stream<String> commands() {
        return leaves(Main.commandLine(CliContext.ofProcess()))
                .map(command -> command.getCommandSpec().qualifiedName().substring("ringkv ".length()))
                .filter(name -> OTHER_COMMANDS.stream().noneMatch(other -> (name + " ").startsWith(other + " ")));
    }

    private static Stream<CommandLine> leaves(CommandLine command) {
        return command.getSubcommands().isEmpty()
                ? Stream.of(command)
                : command.getSubcommands().values().stream().distinct().flatMap(AccessMatrixIT::leaves);
    }

    private static void tryCommand(String name) {
        if (name.equals("auth disable")) {
            // An admin does so in AccessIT.
            Stream.of(Who.ANONYMOUS, Who.WRITER).forEach(who -> check(who, Who.ADMIN, run(who, name)));
            return;
        }
        String[] row = COMMANDS.lines()
                .map(line -> line.split(" ", 2))
                .filter(line -> line[1].startsWith(name + ":"))
                .findFirst()
                .orElseThrow(() -> new AssertionError("the command needs a row in COMMANDS"));
        Who least = Who.valueOf(row[0]);
        String words = row[1].replaceFirst(":", "")
                .replace("MANAGER", calls.address("m1"))
                .replace("DIR", directory.toString());
        Who below = Objects.requireNonNullElse(new TreeSet<>(List.of(Who.values())).lower(least), least);
        for (Who who : EnumSet.of(Who.ANONYMOUS, below, least)) {
            check(who, least, run(who, words));
        }
    }

    private static ErrorCode run(Who who, String words) {
        Calls.Output output = calls.command(Calls.as(CREDENTIALS.get(who)), words);
        assertThat(output.text()).doesNotContain("--help");
        return REFUSALS.stream()
                .filter(code -> output.exitCode() != 0 && output.text().contains(code.name()))
                .findFirst()
                .orElse(ErrorCode.OK);
    }
}
