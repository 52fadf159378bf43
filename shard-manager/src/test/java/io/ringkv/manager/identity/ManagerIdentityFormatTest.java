package io.ringkv.manager.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.id.ManagerId;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.Clusters;
import io.ringkv.process.IdentityLines;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManagerIdentityFormatTest {

    private static final BootstrapRecord BOOTSTRAP_RECORD = Clusters.bootstrapRecord(3, 6, 3);
    private static final ManagerIdentity FRESH = ManagerIdentity.fresh(new ManagerId(1));

    private final ManagerIdentityFormat format = new ManagerIdentityFormat();

    @Test
    void readsWhatItWrote() {
        ManagerIdentity initialMember = FRESH.withBootstrapRecord(BOOTSTRAP_RECORD);

        assertThat(format.read(format.write(FRESH))).isEqualTo(FRESH);
        assertThat(format.read(format.write(initialMember))).isEqualTo(initialMember);
        assertThat(format.read(format.write(initialMember.asMember()))).isEqualTo(initialMember.asMember());
        assertThat(initialMember.record()).isEqualTo(Clusters.manager(1));
    }

    @Test
    void refusesWhatIsIncompleteOrMakesNoSense() {
        assertThatThrownBy(() -> format.read(IdentityLines.NONE)).hasMessageContaining("\"manager\"");
        assertThatThrownBy(() -> format.read(format.write(FRESH).with("founding", "AAAA")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> format.read(format.write(FRESH).with("member", "true")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("a member but has no group");
    }

    @Test
    void keepsTheJoinRecordOfAManagerThatJoinedLater() {
        JoinRecord known = new JoinRecord(Clusters.CLUSTER, null, Clusters.manager(1), 0);
        ManagerIdentity standby = FRESH.withJoinRecord(known);
        ManagerIdentity prepared =
                standby.withJoinRecord(known.prepared(BOOTSTRAP_RECORD.managerGroup(), Clusters.manager(1), 4));

        for (ManagerIdentity identity : List.of(
                standby, prepared, prepared.asMember(), prepared.asMember().asGone())) {
            assertThat(format.read(format.write(identity))).isEqualTo(identity);
        }
        assertThat(prepared.asMember().asGone().isGone()).isTrue();
        assertThat(prepared.group()).isEqualTo(BOOTSTRAP_RECORD.managerGroup());
        assertThat(prepared.preparedBy()).isEqualTo(4);
        assertThatThrownBy(standby::asMember).hasMessageContaining("a member but has no group");
    }

    @Test
    void refusesABootstrapRecordOfOtherManagers() {
        assertThatThrownBy(() -> new ManagerIdentity(new ManagerId(9), BOOTSTRAP_RECORD, null, false, false))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("not an initial member");
    }
}
