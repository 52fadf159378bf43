package io.ringkv.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.Claim;
import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Credentials;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.PasswordHash;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.support.file.AccessRulesFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SignInTest {
    private static final PeerIdentity PLAINTEXT = new PeerIdentity(false, false, null);
    private static final PasswordHash HASH = Secrets.hash("right", 1_000);
    private static final AccessRules RULES = AccessRules.newBuilder()
            .setVersion(1)
            .setEnabled(true)
            .addUsers(User.newBuilder().setName("ann").setPassword(HASH).addRoles("admin"))
            .build();

    private final Queue<Runnable> hashes = new ArrayDeque<>();
    private long nanos;
    private final NanoClock clock = () -> nanos;
    private final Authenticator authenticator = new Authenticator(new HashQueue(hashes::add, clock), clock);

    private CompletableFuture<ByteString> start(String password, String host) {
        return authenticator.prove(
                new Policy(RULES), new Claim(Claim.Kind.PASSWORD, "ann", password), host, () -> false);
    }

    private boolean accepts(String password, String host) {
        CompletableFuture<ByteString> proof = start(password, host);
        Stream.ofNullable(hashes.poll()).forEach(Runnable::run);
        return proof.join().equals(HASH.getHash());
    }

    @Test
    void hashesAPasswordOnceAndNotOnTheCallersThread() {
        CompletableFuture<ByteString> first = start("right", "a");
        assertThat(start("right", "b")).isSameAs(first).isNotDone();
        hashes.remove().run();

        assertThat(first).isCompletedWithValue(HASH.getHash());
        assertThat(start("right", "c")).isCompletedWithValue(HASH.getHash());
        assertThat(hashes).isEmpty();
    }

    @Test
    void comparesNoGuessOfAThrottledAddressNotEvenTheCachedPassword() {
        assertThat(accepts("right", "a")).isTrue();
        for (int i = 0; i < Authenticator.GUESSES_BURST; i++) {
            assertThat(accepts("wrong " + i, "a")).isFalse();
        }

        assertThatThrownBy(() -> start("right", "a").join()).hasMessageContaining("SIGN_IN_THROTTLED");
        assertThat(accepts("right", "b")).isTrue();
        nanos += TimeUnit.MILLISECONDS.toNanos(Authenticator.GUESS_INTERVAL_MILLIS);
        assertThat(accepts("right", "a")).isTrue();
    }

    @Test
    void aThrottledAddressCannotCompareGuessesWithAPasswordThatIsBeingHashed() {
        for (int i = 0; i < Authenticator.GUESSES_BURST; i++) {
            assertThat(accepts("wrong " + i, "a")).isFalse();
        }
        assertThat(start("right", "b")).isNotDone();

        assertThatThrownBy(() -> assertThat(start("right", "a")).isNotDone()).hasMessageContaining("SIGN_IN_THROTTLED");
    }

    @Test
    void theAddressesOfOneIpv6NetworkShareTheirGuesses(@TempDir Path directory) throws Exception {
        try (AccessControl access = server(directory)) {
            access.enforce(RULES);
            for (int i = 0; i <= Authenticator.GUESSES_BURST; i++) {
                InetSocketAddress from = new InetSocketAddress("2001:db8::" + (i + 1), 1);
                CompletableFuture<Caller> guess = access.authenticate("Bearer rkv.ann." + i, PLAINTEXT, from, "test");

                assertThatThrownBy(guess::join)
                        .hasMessageContaining(
                                i < Authenticator.GUESSES_BURST ? "UNAUTHENTICATED" : "SIGN_IN_THROTTLED");
            }
        }
    }

    @Test
    void aBurstFromOneAddressWaitsItsTurnAndOnlyWrongPasswordsThrottleIt() {
        AccessRules.Builder rules = RULES.toBuilder();
        List<String> names = IntStream.range(0, 4 * Authenticator.HASHES_BURST)
                .mapToObj(i -> "service" + i)
                .toList();
        names.forEach(name -> rules.addUsersBuilder().setName(name).setPassword(HASH));
        Policy policy = new Policy(rules.build());
        BiFunction<String, String, CompletableFuture<ByteString>> signIn = (name, password) ->
                authenticator.prove(policy, new Claim(Claim.Kind.PASSWORD, name, password), "proxy", () -> false);

        var right =
                names.stream().skip(1).map(name -> signIn.apply(name, "right")).toList();
        var wrong = names.stream().map(name -> signIn.apply(name, "wrong")).toList();
        var behindTheWrong = signIn.apply(names.get(0), "right");
        hashes.forEach(Runnable::run);

        assertThat(right).allMatch(proof -> proof.join().equals(HASH.getHash()));
        assertThat(wrong).allMatch(proof -> proof.join().isEmpty());
        assertThat(behindTheWrong).as("not compared").isCompletedWithValue(ByteString.EMPTY);
        assertThatThrownBy(() -> signIn.apply(names.get(0), "right").join()).hasMessageContaining("SIGN_IN_THROTTLED");
    }

    @Test
    void aCrowdOfOneKeyspaceNeitherDelaysNorRefusesAnotherBehindTheSameProxy() {
        AccessRules.Builder rules = RULES.toBuilder();
        List<String> crowd = IntStream.range(0, Authenticator.QUEUED_PER_ADDRESS_MAX)
                .mapToObj(i -> "crowd/agent" + i)
                .toList();
        Stream.concat(crowd.stream(), Stream.of("crowd/last", "quiet/root"))
                .forEach(name -> rules.addUsersBuilder().setName(name).setPassword(HASH));
        Policy policy = new Policy(rules.build());
        Function<String, CompletableFuture<ByteString>> signIn = name ->
                authenticator.prove(policy, new Claim(Claim.Kind.PASSWORD, name, "right"), "proxy", () -> false);
        var first = crowd.stream().map(signIn).toList().get(0).thenRun(() -> nanos += 250_000_000);
        assertThatThrownBy(() -> signIn.apply("crowd/last").join()).hasMessageContaining("OVERLOADED");
        CompletableFuture<ByteString> quiet = signIn.apply("quiet/root");

        hashes.remove().run();
        hashes.remove().run();

        assertThat(first).isCompleted();
        assertThat(quiet).isCompletedWithValue(HASH.getHash());
    }

    @Test
    void theWrongPasswordsOfOneKeyspaceThrottleNoOtherBehindTheSameProxy() {
        AccessRules.Builder rules = RULES.toBuilder();
        List<String> agents = IntStream.range(0, 2 * Authenticator.HASHES_BURST)
                .mapToObj(i -> "noisy/agent" + i)
                .toList();
        Stream.concat(agents.stream(), Stream.of("quiet/root"))
                .forEach(name -> rules.addUsersBuilder().setName(name).setPassword(HASH));
        Policy policy = new Policy(rules.build());
        BiFunction<String, String, CompletableFuture<ByteString>> signIn = (name, password) ->
                authenticator.prove(policy, new Claim(Claim.Kind.PASSWORD, name, password), "proxy", () -> false);
        var wrong = agents.stream().map(name -> signIn.apply(name, "wrong")).toList();
        while (!hashes.isEmpty()) {
            hashes.remove().run();
        }
        assertThat(wrong).allMatch(proof -> proof.join().isEmpty());
        assertThatThrownBy(() -> signIn.apply(agents.get(0), "right").join()).hasMessageContaining("SIGN_IN_THROTTLED");

        CompletableFuture<ByteString> quiet = signIn.apply("quiet/root", "right");
        hashes.remove().run();

        assertThat(quiet).isCompletedWithValue(HASH.getHash());
    }

    @Test
    void aKeyspaceWithCostlyHashesGetsTheSameTimeAndNotTheSameNumber() {
        HashQueue queue = new HashQueue(hashes::add, clock);
        StringBuilder order = new StringBuilder();
        for (String owner : "AAAbbbbbbbb".split("", 0)) {
            queue.add(owner, () -> {
                order.append(owner);
                nanos += owner.equals("A") ? 4 : 1;
            });
        }
        hashes.forEach(Runnable::run);

        assertThat(order).hasToString("AbbbbAbbbbA");
    }

    @Test
    void hashesNoPasswordWhoseCallersHaveAllLeft() {
        Claim claim = new Claim(Claim.Kind.PASSWORD, "ann", "right");
        CompletableFuture<ByteString> abandoned = authenticator.prove(new Policy(RULES), claim, "a", () -> true);
        hashes.remove().run();
        assertThat(abandoned).isCompletedWithValue(ByteString.EMPTY);

        assertThat(authenticator.prove(new Policy(RULES), claim, "a", () -> true))
                .isNotDone();
        assertThat(accepts("right", "b")).as("with one caller left").isTrue();
    }

    private void abandon(String password) {
        Claim claim = new Claim(Claim.Kind.PASSWORD, "ann", password);
        CompletableFuture<ByteString> proof = authenticator.prove(new Policy(RULES), claim, "a", () -> true);
        hashes.remove().run();
        assertThat(proof).isCompletedWithValue(ByteString.EMPTY);
    }

    @Test
    void abandonedSignInsLockNobodyOut() {
        IntStream.range(0, 3 * Authenticator.GUESSES_BURST).forEach(i -> abandon("right"));

        assertThat(accepts("right", "a")).isTrue();
    }

    @Test
    void anAbandonedGuessThatWasComparedWithTheCachedPasswordCounts() {
        assertThat(accepts("right", "b")).isTrue();
        IntStream.range(0, Authenticator.GUESSES_BURST).forEach(i -> abandon("wrong " + i));

        assertThatThrownBy(() -> start("right", "a").join()).hasMessageContaining("SIGN_IN_THROTTLED");
    }

    @Test
    void theUsersOfAKeyspaceHaveOneShareOfConnections(@TempDir Path directory) throws Exception {
        try (AccessControl access = server(directory)) {
            List<Integer> tags = Stream.of("shop/a", "shop/b", "bank/a", "shop")
                    .map(user -> access.claiming(new Claim(Claim.Kind.CERTIFICATE, user, ""), PLAINTEXT, null, "shop")
                            .connectionsTag())
                    .toList();

            assertThat(tags.get(0)).isEqualTo(tags.get(1));
            assertThat(tags.subList(1, 4)).doesNotHaveDuplicates();
        }
    }

    @Test
    void anOutdatedPasswordThatIsRepeatedLocksNobodyOut() {
        for (int i = 0; i < 3 * Authenticator.GUESSES_BURST; i++) {
            assertThat(accepts("old", "a")).isFalse();
        }

        assertThat(accepts("right", "a")).isTrue();
    }

    @Test
    void aChangedPasswordEndsTheRightsOfAnOpenConnection(@TempDir Path directory) throws Exception {
        try (AccessControl access = server(directory)) {
            access.enforce(RULES);
            Caller caller = access.authenticate(
                            Credentials.password("ann", "right").authorization(), PLAINTEXT, null, "test")
                    .get();
            assertThat(caller.rights(null).user()).isEqualTo("ann");

            access.enforce(RULES.toBuilder()
                    .setVersion(2)
                    .setUsers(0, RULES.getUsers(0).toBuilder().setPassword(Secrets.hash("new", 1_000)))
                    .build());

            assertThatThrownBy(() -> caller.rights(null)).isInstanceOf(RingKvException.class);
            assertThat(access.enforce(RULES)).as("older rules").isFalse();
        }
    }

    @Test
    void aServerThatMayHaveMissedTheEnablingWaitsForAManager(@TempDir Path directory) throws Exception {
        try (AccessControl access = server(directory)) {
            assertThat(access.anonymous(null).rights(null)).isSameAs(Rights.UNCHECKED);
            access.enforce(RULES.toBuilder().setEnabled(false).build());
            assertThat(access.store()).isTrue();
        }
        Path file = directory.resolve(AccessRulesFile.NAME);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        try (AccessControl access = server(directory)) {
            assertThatThrownBy(() -> access.anonymous(null).rights(null)).hasMessageContaining("STARTING");
            access.confirm();
            assertThat(access.anonymous(null).rights(null)).isSameAs(Rights.UNCHECKED);
        }
        Files.write(file, new byte[] {1}, StandardOpenOption.APPEND);
        try (AccessControl access = server(directory)) {
            assertThatThrownBy(() -> access.anonymous(null).rights(null)).hasMessageContaining("STARTING");
            assertThat(access.storedVersion()).isZero();
        }
    }

    private AccessControl server(Path directory) {
        return new AccessControl(directory, false, () -> {}, true, clock, InstantSource.fixed(Instant.EPOCH));
    }

    @Test
    void theAuditLogEscapesTextCountsWhatItDropsAndRotates(@TempDir Path directory) throws IOException {
        AuditLog log = new AuditLog(directory, 64 << 10, Runnable::run, InstantSource.fixed(Instant.EPOCH), clock);
        for (int i = 0; i < AuditLog.REFUSALS_BURST + 3; i++) {
            log.refusal(new AuditLog.Event("denied", "eve", "h:1", "", "GET", "PERMISSION_DENIED", ""));
        }
        log.command(new AuditLog.Event("command", "ann", "h:2", "h:3", "a\n\"b\"", "OK", ""));

        List<String> lines = Files.readAllLines(directory.resolve(AuditLog.NAME));
        assertThat(lines.get(lines.size() - 1).replace('"', '\''))
                .isEqualTo("{'time':'1970-01-01T00:00:00Z','event':'command','user':'ann','from':'h:2','via':'h:3',"
                        + "'action':'a\\" + "u000a\\'b\\'','result':'OK','dropped':3}");
        assertThat(lines.size()
                        + Files.readAllLines(directory.resolve("audit.log.1")).size())
                .isEqualTo(AuditLog.REFUSALS_BURST + 1);
    }

    @Test
    void aChangeOfOneAmongManyTenantsIsAppendedToTheFile(@TempDir Path home) throws Exception {
        AccessRules.Builder many = AccessRules.newBuilder().setVersion(1);
        IntStream.range(0, 8_000)
                .forEach(number -> many.addRolesBuilder().setName("t" + number + "/" + "r".repeat(300)));
        Policy first = new Policy(many.build());
        Policy second = AccessChanges.apply(
                        first,
                        AccessChange.newBuilder()
                                .setName("t7")
                                .setDeleteKeyspace(true)
                                .build(),
                        6)
                .withVersion(2, ByteString.EMPTY);
        Path file = home.resolve(AccessRulesFile.NAME);
        try (AccessControl control = new AccessControl(home, false, () -> {}, true, () -> 0, InstantSource.system())) {
            control.enforce(first);
            control.store();
            long bytes = Files.size(file);

            control.follow(second.deltaFrom(first.fingerprint() + 2, List.of("t7")));
            assertThat(control.policy().version())
                    .as("after a delta from other rules")
                    .isOne();
            control.follow(second.deltaFrom(first.fingerprint(), List.of("t7")));
            control.store();

            assertThat(Files.size(file) - bytes).isBetween(1L, 100L);
            assertThat(new Policy(AccessRulesFile.read(home)).fingerprint()).isEqualTo(second.fingerprint());
        }
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 1));
        assertThatThrownBy(() -> AccessRulesFile.read(home)).hasMessageContaining("damaged");
    }

    @Test
    void usersOfDifferentKeyspacesShareNoAllowanceEvenIfTheirNamesHashAlike() {
        AccessRules.Builder rules = RULES.toBuilder();
        Stream.of("an/root", "c0/root")
                .forEach(name -> rules.addUsersBuilder().setName(name).setPassword(HASH));
        assertThat("an/root").hasSameHashCodeAs("c0/root");
        Policy policy = new Policy(rules.build());
        BiFunction<String, String, CompletableFuture<ByteString>> signIn = (name, password) ->
                authenticator.prove(policy, new Claim(Claim.Kind.PASSWORD, name, password), "proxy", () -> false);
        for (int guess = 0; guess < Authenticator.GUESSES_BURST; guess++) {
            var unused = signIn.apply("an/root", "wrong" + guess);
            hashes.remove().run();
        }
        assertThatThrownBy(() -> signIn.apply("an/root", "right").join()).hasMessageContaining("SIGN_IN_THROTTLED");

        CompletableFuture<ByteString> other = signIn.apply("c0/root", "right");
        hashes.remove().run();
        assertThat(other).isCompletedWithValue(HASH.getHash());
    }

    @Test
    void theUsersOfADeletedTenantDoNotUseTheShareOfTheClustersUsers() {
        Policy policy = new Policy(RULES.toBuilder()
                .addDeletedKeyspaces(
                        DeletedKeyspace.newBuilder().setName("gone").setWallMillis(10))
                .build());
        var former = IntStream.range(0, Authenticator.QUEUED_PER_ADDRESS_MAX)
                .mapToObj(agent -> new Claim(Claim.Kind.PASSWORD, "gone/agent" + agent, "former"))
                .map(claim -> authenticator.prove(policy, claim, "proxy", () -> false))
                .toList();
        var unused = former.get(0).thenRun(() -> nanos += 250_000_000);
        CompletableFuture<ByteString> admin = start("right", "proxy");

        hashes.remove().run();
        hashes.remove().run();

        assertThat(admin).isCompletedWithValue(HASH.getHash());
    }

    private static void fail(AccessControl access, String user, String keyspace, String action) {
        Claim claim = keyspace.isEmpty()
                ? Claim.of(Credentials.password(user, "wrong").authorization(), PLAINTEXT)
                : Claim.onEtcdPort(Claim.Kind.PASSWORD, user, "wrong");
        access.claiming(claim, PLAINTEXT, null, keyspace)
                .auditRefusal(null, action, new RingKvException(ErrorCode.UNAUTHENTICATED, "Wrong"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop/root", "bound", "unknown"})
    void failedSignInsOnOtherPortsLeaveTheAdminsTheirRateInTheAuditLog(String user, @TempDir Path directory)
            throws Exception {
        try (AccessControl access = server(directory)) {
            access.enforce(RULES.toBuilder()
                    .addUsers(User.newBuilder().setName("shop/root").setPassword(HASH))
                    .addUsers(User.newBuilder().setName("bound").setKeyspace("shop"))
                    .build());
            IntStream.rangeClosed(0, AuditLog.REFUSALS_BURST).forEach(each -> fail(access, user, "", "flood"));
            fail(access, "ann", "", "of an admin");
        }

        assertThat(Files.readString(directory.resolve(AuditLog.NAME))).contains("of an admin");
    }

    @Test
    void aDeletedTenantOnTheEtcdPortLeavesTheAdminsTheirRateInTheAuditLog(@TempDir Path directory) throws Exception {
        try (AccessControl access = server(directory)) {
            access.enforce(RULES);
            IntStream.rangeClosed(0, AuditLog.REFUSALS_BURST)
                    .forEach(each -> fail(access, "gone/a", "default", "flood"));
            fail(access, "ann", "default", "of an admin");
        }

        assertThat(Files.readString(directory.resolve(AuditLog.NAME))).contains("of an admin");
    }

    @Test
    void theNextKeyspaceOfANameHasItsOwnShareOfTheAuditLog(@TempDir Path directory) throws Exception {
        try (AccessControl access = server(directory)) {
            access.enforce(RULES);
            IntStream.rangeClosed(0, AuditLog.REFUSALS_BURST).forEach(each -> fail(access, "shop/a", "shop", "flood"));
            access.enforce(RULES.toBuilder()
                    .setVersion(2)
                    .addDeletedKeyspaces(
                            DeletedKeyspace.newBuilder().setName("shop").setWallMillis(10))
                    .build());
            fail(access, "shop/a", "shop", "of the next one");
        }

        assertThat(Files.readString(directory.resolve(AuditLog.NAME))).contains("of the next one");
    }
}
