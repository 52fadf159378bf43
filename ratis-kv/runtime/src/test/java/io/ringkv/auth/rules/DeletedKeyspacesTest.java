package io.ringkv.auth.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.ringkv.common.Feature;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which access passes from a deleted keyspace to a later one. The life with the id N ends at the time 10 N. */
final class DeletedKeyspacesTest {
    private Policy policy = Policy.NONE;

    @BeforeEach
    void addATenantAndAUserOfTheCluster() {
        change("name: 'shop/app' add_user { certificate: true }");
        change("name: 'kube' add_role: true");
        change("name: 'kube' grant_prefix { keyspace: 'shop' read: true }");
        change("name: 'kube' grant_prefix { keyspace: 'bank' read: true }");
        change("name: 'kube' add_user { certificate: true roles: 'kube' keyspace: 'shop' }");
    }

    private void change(String text) {
        try {
            policy = AccessChanges.apply(
                    policy, TextFormat.parse(text, AccessChange.class), Feature.KEYSPACE_LIVES.level());
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private void end(long id, String users) {
        change("name: 'shop' end_keyspace { ids: " + id + " wall_millis: " + 10 * id + " users: " + users + " }");
    }

    /** The lives up to this one whose certificates are accepted. */
    private List<Long> accepted(long last) {
        return LongStream.rangeClosed(1, last)
                .filter(id -> !policy.isOfDeletedKeyspace("kube", 10 * id, "shop"))
                .boxed()
                .toList();
    }

    private boolean hasGrantIn(String keyspace) {
        return Objects.requireNonNull(policy.rightsOf("kube")).inKeyspace(keyspace) != null;
    }

    @Test
    void aDeletionEndsUsersGrantsAndCertificates() {
        assertThat(accepted(2)).containsExactly(1L, 2L);
        end(1, "DELETE_ONCE");

        assertThat(accepted(2)).containsExactly(2L);
        assertThat(List.of(policy.hasUser("shop/app"), hasGrantIn("shop"), hasGrantIn("bank")))
                .containsExactly(false, false, true);
        assertThat(policy.user("kube").getKeyspace())
                .as("so that it falls back to no other")
                .isEqualTo("shop");
    }

    private void drill(long number) {
        change("name: 'shop' end_keyspace { ids: [" + (100 + number) + ", 1] wall_millis: " + (10 + number) + " }");
        change("name: 'shop' continue_keyspace { ids: 1 }");
    }

    @Test
    void aTenantKeepsItsCertificatesThroughAnyNumberOfDrills() {
        LongStream.range(0, 2 * DeletedLives.LIVES_MAX).forEach(this::drill);

        assertThat(accepted(3)).containsExactly(1L, 2L, 3L);
        assertThat(hasGrantIn("shop")).isTrue();
    }

    @Test
    void aUserOfTheClusterGetsItsRolesBackOnlyInAKeyspaceThatContinuesTheirs() {
        change("name: 'shop/reader' add_role: true");
        change("name: 'ops' add_user { roles: ['shop/reader', 'shop/root'] }");
        end(1, "DELETE_ONCE");
        change("name: 'shop' continue_keyspace { ids: 2 }");
        assertThat(policy.user("ops").getRolesList()).isEmpty();

        change("name: 'shop' continue_keyspace { ids: 1 }");
        assertThat(policy.user("ops").getRolesList()).containsExactly("shop/root");
        change("name: 'ops' revoke_role: 'shop/root'");
        change("name: 'shop' install_keyspace { roles { name: 'reader' } }");
        change("name: 'shop' continue_keyspace { ids: 1 }");
        assertThat(policy.user("ops").getRolesList()).containsExactly("shop/reader");
    }

    @Test
    void aChangeWithATicketAppliesOnlyIfNoOtherHasComeBetween() {
        String install = "name: 'shop' ticket: 7 install_keyspace { users { name: 'late' } }";
        for (String other : List.of(
                "name: 'shop' set_ticket: 0",
                "name: 'shop' set_ticket: 8",
                "name: 'shop/app' set_certificate: true",
                "name: 'shop' end_keyspace { ids: 1 wall_millis: 10 }")) {
            change("name: 'shop' set_ticket: 7");
            change(other);
            assertThatThrownBy(() -> change(install)).as(other).hasMessageContaining("Another command has changed");
        }

        change("name: 'shop' set_ticket: 7");
        change("name: 'bank/app' add_user { }");
        change("name: 'shop' ticket: 7 set_protected: false");
        change(install);

        assertThat(policy.hasUser("shop/late")).isTrue();
        assertThat(policy.rules().getTicketsList()).isEmpty();
    }

    @Test
    void aDrillDoesNotLetATenantIntoTheNextOneOfItsSource() {
        drill(0);

        change("name: 'shop' continue_keyspace { ids: 2 earlier { ids: 1 wall_millis: 20 } }");

        assertThat(accepted(3)).containsExactly(3L);
    }

    @ParameterizedTest
    @CsvSource({"'[100, 1]', 1", "1, '[100, 1]'"})
    void theSideOfAForcedPromotionThatIsGivenUpTakesTheDateOfTheOther(String own, String theirs) {
        change("name: 'shop' end_keyspace { ids: " + own + " wall_millis: 30 }");

        change("name: 'shop' continue_keyspace { ids: 2 earlier { ids: " + theirs + " wall_millis: 10 } }");

        assertThat(accepted(4)).containsExactly(2L, 3L, 4L);
        assertThat(hasGrantIn("shop")).isFalse();
        assertThat(policy.deleted("shop").lives())
                .as("a certificate with the id of an accepted life would lead in")
                .noneMatch(DeletedKeyspace::getAccepted);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "earlier { ids: 9 wall_millis: 10 }",
                "earlier { ids: 1 wall_millis: 10 was_mirror: true }",
                "earlier { ids: 1 wall_millis: 50 }",
                "earlier { ids: 1 wall_millis: 10 } earlier { ids: 9 wall_millis: 50 }"
            })
    void aKeyspaceThatTookWritesKeepsItsDateUnlessTheSourceHasGivenThatTimeToItsTenant(String earlier) {
        change("name: 'shop' end_keyspace { ids: [100, 1] wall_millis: 30 }");
        end(4, "KEEP");

        change("name: 'shop' continue_keyspace { ids: 2 " + earlier + " }");

        assertThat(accepted(3)).isEmpty();
    }

    @Test
    void aMirrorThatTakesAnotherTenantEndsTheFormerOneWhenItsSourceDid() {
        change("name: 'shop' end_keyspace { ids: [100, 1] wall_millis: 30 was_mirror: true"
                + " successor { users { name: 'next' } } }");
        assertThat(List.of(policy.hasUser("shop/app"), policy.hasUser("shop/next"), hasGrantIn("shop")))
                .containsExactly(false, true, false);
        assertThat(accepted(4)).containsExactly(4L);

        change("name: 'shop' continue_keyspace { ids: 2 earlier { ids: 1 wall_millis: 10 } }");

        assertThat(accepted(4)).containsExactly(2L, 3L, 4L);
        assertThat(hasGrantIn("shop")).isFalse();
    }

    @Test
    void aLateRepetitionLeavesTheNextKeyspaceAlone() {
        end(1, "DELETE_ONCE");
        change("name: 'shop/next' add_user { }");
        Policy before = policy;

        change("name: 'shop' end_keyspace { ids: 1 wall_millis: 99 }");
        end(1, "DELETE_IF_UNRECORDED");

        assertThat(policy).isEqualTo(before);
    }

    @Test
    void keptUsersStayUntilACreationWithARootTakesThem() {
        end(1, "KEEP");
        end(1, "DELETE_IF_UNRECORDED");
        assertThat(accepted(1)).containsExactly(1L);
        assertThat(policy.hasUser("shop/app") && hasGrantIn("shop")).isTrue();

        end(1, "DELETE_ONCE");
        assertThat(accepted(1)).isEmpty();
        assertThat(policy.hasUser("shop/app") || hasGrantIn("shop")).isFalse();
    }

    @Test
    void aMissedDeletionKeepsWhatWasLeftOnPurpose() {
        end(1, "KEEP_IF_LEFT");
        assertThat(accepted(1)).containsExactly(1L);
        assertThat(policy.hasUser("shop/app") && hasGrantIn("shop")).isTrue();

        change("name: 'shop/app' delete_user: true");
        end(2, "KEEP_IF_LEFT");
        assertThat(accepted(2)).isEmpty();
        assertThat(hasGrantIn("shop")).isFalse();
    }

    @Test
    void aCreationLeavesARecordedDeletionAloneEvenWithoutItsId() {
        end(0, "DELETE_ONCE");
        change("name: 'shop/next' add_user { }");
        Policy before = policy;

        end(1, "KEEP_IF_LEFT");

        assertThat(policy).isEqualTo(before);
    }

    @Test
    void aRestoreGetsBackOnlyTheAccessOfItsOwnLife() {
        end(1, "DELETE_ONCE");
        end(2, "DELETE_ONCE");
        end(3, "DELETE_ONCE");

        change("name: 'shop' continue_keyspace { ids: 2 earlier { wall_millis: 10 } }");
        assertThat(accepted(4)).containsExactly(2L, 4L);
        assertThat(hasGrantIn("shop")).isFalse();

        end(4, "DELETE_ONCE");
        change("name: 'shop' continue_keyspace { ids: 1 }");
        assertThat(accepted(4)).containsExactly(1L);
        assertThat(hasGrantIn("shop")).isTrue();
    }

    @Test
    void aCopyInAnotherClusterRefusesWhatItsSourceRefuses() {
        change("name: 'shop' continue_keyspace { ids: 2 earlier { ids: 1 wall_millis: 10 } }");
        assertThat(accepted(2)).containsExactly(2L);

        AccessRules backup = policy.rules();
        policy = AccessChanges.apply(
                Policy.NONE, AccessChange.newBuilder().setInstall(backup).build(), Feature.KEYSPACE_LIVES.level());
        assertThat(accepted(2)).containsExactly(2L);
        assertThat(KeyspaceRules.withParts(backup, KeyspaceRules.pieces(backup)))
                .isEqualTo(backup);
    }

    @ParameterizedTest
    @ValueSource(strings = {"KEEP", "DELETE_ONCE"})
    void aCopyKeepsTheLaterOwnerOutThroughItsOwnRecovery(String users) {
        change(
                "name: 'shop' continue_keyspace { earlier { ids: 1 wall_millis: 10 accepted: true copy_remains: true } }");
        change("name: 'shop' accept_certificates: false");
        assertThat(accepted(4)).containsExactly(1L);

        change("name: 'shop' end_keyspace { ids: [100, 1] wall_millis: 30 users: " + users + " }");
        change("name: 'shop' continue_keyspace { ids: 1 }");
        assertThat(accepted(4)).containsExactly(1L);

        change("name: 'shop' end_keyspace { ids: [101, 1] wall_millis: 35 }");
        assertThat(accepted(4)).as("for the next customer").containsExactly(4L);
    }

    @Test
    void aRecordHasTheSizeThatTheLimitsState() {
        long before = policy.bytesInAllKeyspaces();
        change("name: 'twelve-chars' end_keyspace { ids: 1 wall_millis: 1800000000000 }");

        assertThat(policy.bytesInAllKeyspaces() - before).isEqualTo(21 + 12);
    }

    @Test
    void theRecordOfANameIsBoundedAndForgetsNoRefusal() {
        LongStream.rangeClosed(1, 20).forEach(id -> end(id, "DELETE_ONCE"));
        change("name: 'shop' continue_keyspace { ids: 13 }");

        assertThat(policy.deleted("shop").lives()).hasSize(DeletedLives.LIVES_MAX);
        assertThat(accepted(21)).containsExactly(21L);
    }
}
