package io.ringkv.auth.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Metadata;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.PrefixGrant;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Passwords;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AccessRulesTest {
    private static final PeerIdentity PLAINTEXT = new PeerIdentity(false, false, null);
    private static final ByteString NO_PROOF = ByteString.EMPTY;

    private AccessRules rules = AccessRules.newBuilder()
            .setMemberSecret(ByteString.copyFromUtf8("secret"))
            .build();

    private void change(String text) throws TextFormat.ParseException {
        rules = AccessChanges.apply(rules, TextFormat.parse(text, AccessChange.class));
    }

    @Test
    void rangesHoldExactlyTheKeysWithOneOfThePrefixes() {
        SplittableRandom random = new SplittableRandom(1);
        List<ByteString> keys = new ArrayList<>(List.of(ByteString.EMPTY));
        for (int i = 0; keys.get(i).size() < 3; i++) {
            for (int last : new int[] {0, 1, 2, 0xfe, 0xff}) {
                keys.add(keys.get(i).concat(ByteString.copyFrom(new byte[] {(byte) last})));
            }
        }
        for (int round = 0; round < 300; round++) {
            List<ByteString> prefixes =
                    random.ints(random.nextInt(5), 0, 31).mapToObj(keys::get).toList();
            KeyRanges ranges = rangesOf(prefixes.stream());
            byte[] start = keys.get(random.nextInt(31)).toByteArray();
            byte[] end = keys.get(random.nextInt(31)).toByteArray();
            for (ByteString key : keys) {
                byte[] bytes = key.toByteArray();
                boolean isGranted = prefixes.stream().anyMatch(key::startsWith);
                boolean isScanned = Arrays.compareUnsigned(start, bytes) <= 0
                        && (end.length == 0 || Arrays.compareUnsigned(bytes, end) < 0);

                assertThat(ranges.contains(bytes, 0, bytes.length)).isEqualTo(isGranted);
                assertThat(isScanned && ranges.covers(start, end) && !isGranted).isFalse();
            }
        }
    }

    private static KeyRanges rangesOf(Stream<ByteString> prefixes) {
        return new KeyRanges(prefixes.map(
                prefix -> PrefixGrant.newBuilder().setPrefix(prefix).build()));
    }

    @Test
    void aUserOfAKeyspaceGainsNothingOutsideIt() throws Exception {
        change("name: 'ops' add_role: true");
        change("name: 'a/dev' add_role: true");
        change("name: 'a/root' add_user { roles: 'a/root' }");
        change("name: 'a' set_protected: true");

        for (String escape : List.of(
                "name: 'a/root' grant_role: 'admin'",
                "name: 'a/root' grant_role: 'ops'",
                "name: 'a/root' grant_role: 'b/root'",
                "name: 'a/root' set_keyspace: 'b'",
                "name: 'a/dev' set_grant { read: true }",
                "name: 'a/dev' set_grant { read: true keyspace: 'b' }",
                "name: 'a/root' delete_user: true",
                "name: 'a/root' delete_role: true",
                "name: 'b' set_protected: true")) {
            assertThatThrownBy(() -> change(escape), escape).isInstanceOf(AccessChanges.Refused.class);
            assertThat(ChangeKinds.concernsTenants(TextFormat.parse(escape, AccessChange.class)))
                    .isTrue();
        }
        Rights root = Objects.requireNonNull(new Policy(rules).rightsOf("a/root"));
        assertThat(Objects.requireNonNull(root.inKeyspace("a")).mayWritePrefix(new byte[0]))
                .isTrue();
        assertThat(root.inKeyspace("b")).isNull();
        assertThat(root.meets(Requirement.ADMIN) || root.mayRead(new byte[1], 0, 1))
                .isFalse();
        assertThat(Claim.of(null, new PeerIdentity(true, false, "a/root")).user())
                .isEmpty();
    }

    @Test
    void aKeyspaceThatFillsItsRoomLeavesThatOfOthers() throws Exception {
        change("name: 'a/r' add_role: true");
        String grant = "name: 'a/r' set_grant { read: true keyspace: 'a' prefix: '%d" + "x".repeat(4_000) + "' }";

        assertThatThrownBy(() -> {
                    for (int number = 0; number < 70; number++) {
                        change(grant.formatted(number));
                    }
                })
                .hasMessageContaining("users and roles of keyspace a");

        change("name: 'b/r' add_role: true");
        change("name: 'r' add_role: true");
        assertThat(rules.getRolesCount()).isEqualTo(3);
    }

    @Test
    void aKeyspaceCannotMultiplyItsGrantsByItsUsers() throws Exception {
        change("name: 'a/all' add_role: true");
        for (int number = 0; number < 100; number++) {
            change("name: 'a/all' set_grant { read: true keyspace: 'a' prefix: '%d' }".formatted(number));
            change("name: 'a/r%d' add_role: true".formatted(number));
            change("name: 'a/u%d' add_user { roles: 'a/all' roles: 'a/r%d' }".formatted(number, number));
        }

        assertThatThrownBy(() -> change("name: 'a/last' add_user { roles: 'a/all' }"))
                .hasMessageContaining("10100 grants");
    }

    @Test
    void aDeletedKeyspaceLeavesNoUserRoleOrProtection() throws Exception {
        change("name: 'a/dev' add_role: true");
        change("name: 'a/root' add_user { roles: 'a/root' }");
        change("name: 'ab/root' add_user { roles: 'ab/root' }");
        change("name: 'a' set_protected: true");

        change("name: 'a' delete_keyspace: true");

        assertThat(rules.getUsersList()).extracting(user -> user.getName()).containsExactly("ab/root");
        assertThat(rules.getRolesList()).isEmpty();
        assertThat(rules.getProtectedKeyspacesList()).isEmpty();
    }

    @Test
    void aGrantMayNameARangeOrOneKey() throws Exception {
        change("name: 'a/r' add_role: true");
        change("name: 'a/u' add_user { roles: 'a/r' }");
        change("name: 'a/r' set_grant { read: true write: true keyspace: 'a' prefix: 'b' range_end: 'd' }");
        change("name: 'a/r' set_grant { read: true keyspace: 'a' prefix: 'b' range_end: 'd' }");
        change("name: 'a/r' set_grant { write: true keyspace: 'a' prefix: 'b' range_end: '' }");

        Rights rights = Objects.requireNonNull(
                Objects.requireNonNull(new Policy(rules).rightsOf("a/u")).inKeyspace("a"));

        assertThat(rights.mayReadRange(new byte[] {'b'}, new byte[] {'d'})).isTrue();
        assertThat(rights.mayRead(new byte[] {'d'}, 0, 1)).isFalse();
        assertThat(rights.mayWrite(new byte[] {'b'}, 0, 1)).isTrue();
        assertThat(rights.mayWrite(new byte[] {'b', 0}, 0, 2)).isFalse();
    }

    @Test
    void aRangeMaySpanAdjacentPrefixesButNoGap() {
        KeyRanges ranges = rangesOf(Stream.of("b", "a", "d").map(ByteString::copyFromUtf8));

        assertThat(ranges.covers(new byte[] {'a'}, new byte[] {'c'})).isTrue();
        assertThat(ranges.covers(new byte[] {'a'}, new byte[] {'e'})).isFalse();
        assertThat(ranges.covers(new byte[] {'d'}, new byte[0])).isFalse();
    }

    @Test
    void keepsAnAdminWhoCanSignInWhileAuthenticationIsEnabled() throws Exception {
        change("name: 'root' add_user { roles: 'admin' }");
        assertThatThrownBy(() -> change("set_enabled: true")).hasMessageContaining("without an admin");
        change("name: 'root' set_certificate: true");
        change("set_enabled: true");

        for (String last : List.of("delete_user: true", "revoke_role: 'admin'", "set_certificate: false")) {
            assertThatThrownBy(() -> change("name: 'root' " + last)).hasMessageContaining("without an admin");
        }
    }

    @Test
    void aCertificateSignsInOnlyAUserWhoMayUseOneAndNeverAMember() throws Exception {
        change("name: 'ann' add_user { certificate: true }");
        change("name: 'bob' add_user { }");
        Policy policy = new Policy(rules);

        Rights ann = policy.rightsOf(Claim.of(null, new PeerIdentity(true, false, "ann")), NO_PROOF);
        assertThat(Objects.requireNonNull(ann).meets(Requirement.ADMIN)).isFalse();
        for (String name : List.of("bob", "eve", Rights.MEMBER.user(), "")) {
            assertThat(policy.rightsOf(Claim.of(null, new PeerIdentity(true, false, name)), NO_PROOF))
                    .isNull();
        }
        assertThat(policy.rightsOf(Claim.of(null, new PeerIdentity(true, true, "ann")), NO_PROOF))
                .isSameAs(Rights.MEMBER);
    }

    @Test
    void aCertificateForOneKeyspaceNamesNoUserOfTheClusterEvenIfItsCallIsForwarded() {
        PeerIdentity bound = new PeerIdentity(true, false, "admin", 0, List.of("5f0c9a7e31b2d483"));
        Metadata headers = new Metadata();
        bound.forwardIn(headers);

        assertThat(Claim.of(null, bound)).isEqualTo(Claim.NONE);
        assertThat(Claim.of(null, PeerIdentity.THIS_PROCESS.originOf(headers))).isEqualTo(Claim.NONE);
    }

    @Test
    void theMemberSecretCountsOnlyWithoutTls() {
        Policy policy = new Policy(rules);
        String header = AuthHeaders.member(rules.getMemberSecret());

        assertThat(policy.rightsOf(Claim.of(header, PLAINTEXT), NO_PROOF)).isSameAs(Rights.MEMBER);
        assertThat(policy.rightsOf(Claim.of(header, new PeerIdentity(true, false, null)), NO_PROOF))
                .isNull();
        assertThat(Policy.NONE.rightsOf(Claim.of("Member ", PLAINTEXT), NO_PROOF))
                .isNull();
    }

    @Test
    void aMalformedHeaderSignsInNobody() throws Exception {
        change("name: 'ann' add_user { }");
        for (String header : List.of(
                "", "Basic", "Basic !", "Basic YW5u", "Basic YW5uOg==", "Bearer rkv.", "Bearer rkv.ann.", "x y")) {
            assertThat(new Policy(rules).rightsOf(Claim.of(header, PLAINTEXT), NO_PROOF))
                    .as(header)
                    .isNull();
        }
    }

    @Test
    void installsACopyOfTheRulesOnlyIntoAClusterWithoutAny() throws Exception {
        change("name: 'r' add_role: true");
        change("name: 'r' grant_prefix { prefix: 'a' read: true }");
        change("name: 'ann' add_user { roles: 'r' tokens { name: 't' digest: '" + "d".repeat(32) + "' } }");
        AccessRules copy = AccessText.visible(rules, true);
        AccessChange install = AccessChange.newBuilder().setInstall(copy).build();

        assertThat(copy.getMemberSecret().isEmpty()).isTrue();
        assertThat(AccessText.visible(rules, false)
                        .getUsers(0)
                        .getTokens(0)
                        .getDigest()
                        .size())
                .isZero();
        assertThat(AccessChanges.apply(AccessRules.getDefaultInstance(), install))
                .isEqualTo(copy);
        assertThat(AccessChanges.apply(rules, install)).isEqualTo(rules);
        change("name: 'bob' add_user { }");
        assertThatThrownBy(() -> AccessChanges.apply(rules, install)).hasMessageContaining("that has none");
    }

    private static AccessChange rootOf(String keyspace) {
        return AccessChange.newBuilder()
                .setName(keyspace)
                .setSetRoot(Passwords.ofBcrypt(ByteString.copyFromUtf8("$2a$04$" + "a".repeat(53))))
                .build();
    }

    @Test
    void thousandsOfTenantsFitFromLevel6AndEachChangeAndPieceIsSmall() {
        Policy policy = Policy.NONE;
        for (int number = 0; number < 10_000; number++) {
            policy = AccessChanges.apply(policy, rootOf("tenant" + number), 6);
        }
        Policy many = policy;
        Policy more = AccessChanges.apply(many, rootOf("last"), 6);
        AccessDelta delta = more.deltaFrom(many.fingerprint(), more.changedSince(many));
        Policy restored = Policy.NONE;
        for (AccessRules piece : KeyspaceRules.pieces(more.rules())) {
            assertThat(piece.getSerializedSize()).isLessThan(256 << 10);
            restored = AccessChanges.apply(
                    restored, AccessChange.newBuilder().setInstallPart(piece).build(), 6);
        }

        assertThat(delta.getSerializedSize()).isLessThan(200);
        assertThat(many.with(delta).equals(more) && restored.equals(more) && !many.equals(more))
                .isTrue();
        assertThat(restored.fingerprint()).isEqualTo(more.fingerprint()).isNotEqualTo(many.fingerprint());
        assertThat(more.bytes()).isEqualTo(more.rules().getSerializedSize());
        assertThat(more.exposed()).contains(ByteString.copyFromUtf8("last"));
        assertThat(many.tagsDeletedSince(more)).containsExactly(AccessChanges.tag("last/root"));
        assertThatThrownBy(() -> AccessChanges.apply(many, rootOf("last"), 5)).hasMessageContaining("all keyspaces");
    }

    @Test
    void onlyUsersOfDifferentKeyspacesMayShareATag() {
        Map<Integer, String> seen = new HashMap<>();
        String first = null;
        String second = "";
        for (int number = 0; first == null; number++) {
            second = "t" + number;
            first = seen.put(AccessChanges.tag(second + "/root"), second);
        }
        Policy one = AccessChanges.apply(Policy.NONE, rootOf(first), 6);
        AccessChange other = rootOf(second);

        assertThat(AccessChanges.apply(one, other, 6).users()).hasSize(2);
        assertThatThrownBy(() -> AccessChanges.apply(one, other, 5)).hasMessageContaining("same hash");
    }

    @Test
    void aUserOfTheClusterFollowsTheRolesOfAKeyspace() throws Exception {
        change("name: 'a/dev' add_role: true");
        change("name: 'a/dev' set_grant { read: true keyspace: 'a' }");
        change("name: 'ops' add_user { roles: 'a/dev' }");
        Policy before = new Policy(rules);
        Policy after = AccessChanges.apply(
                before,
                AccessChange.newBuilder().setName("a/dev").setDeleteRole(true).build(),
                6);

        assertThat(Objects.requireNonNull(before.rightsOf("ops")).inKeyspace("a"))
                .isNotNull();
        assertThat(Objects.requireNonNull(after.rightsOf("ops")).inKeyspace("a"))
                .isNull();
        assertThatThrownBy(() -> change("name: 'ops' grant_role: 'b/dev'")).hasMessageContaining("no role b/dev");
    }
}
