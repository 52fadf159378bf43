package io.ringkv.mirror.plan;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import org.junit.jupiter.api.Test;

final class VerdictTest {
    private static final long FENCE =
            KeyspaceMirrors.fenceOf(KeyspaceMirror.newBuilder().setTag(5).build());

    /** A mirror was opened by force, and its source has the fence of an interrupted promotion. */
    private static Outcome outcomeBeside(String fences) throws Exception {
        KeyspaceRecord target = TextFormat.parse(
                "id: 1 state: OPEN revision: 1000000010 former_mirror { tag: 5 forced: true last_revision: 10"
                        + " source { name: 's' id: 3 history: 4 lineage { id: 4 epoch: 0 } } }",
                KeyspaceRecord.class);
        KeyspaceRecord source = TextFormat.parse("id: 4 state: OPEN revision: 10 " + fences, KeyspaceRecord.class);
        Head head = new Head(target.getFormerMirror().getSource(), 10, source);
        return new Verdict("s", false, 0, null, false).of(new Sides("s", 2, target, head));
    }

    private static String alarm(long member, String more) {
        return " alarms { corrupt: true member: " + member + " " + more + " }";
    }

    @Test
    void theOutcomeIsUnknownIfTheSourceCannotBeReadAfterThePromotion() throws Exception {
        KeyspaceRecord target = TextFormat.parse(
                "id: 1 state: OPEN former_mirror { tag: 5 source { name: 's' id: 3 } }", KeyspaceRecord.class);

        Outcome outcome = new Verdict("s", false, 5, null, true).withoutSource(target);

        assertThat(outcome.state()).isEqualTo(Outcome.State.UNKNOWN);
        assertThat(outcome.hasFailed()).isTrue();
    }

    @Test
    void isPromotedOnlyBehindAFenceThatTheTenantCannotLift() throws Exception {
        String unsealed = alarm(FENCE, "") + " unsealed_fences: " + FENCE;

        assertThat(outcomeBeside(alarm(FENCE, "")).state()).isEqualTo(Outcome.State.PROMOTED);
        assertThat(outcomeBeside(unsealed + alarm(FENCE + 1, "")).state()).isEqualTo(Outcome.State.PROMOTED);
        assertThat(outcomeBeside(unsealed)).matches(each -> each.state() == Outcome.State.FORCED && each.hasFailed());
        assertThat(outcomeBeside(unsealed + alarm(FENCE + 1, "by_tenant: true")).hasFailed())
                .isTrue();
    }
}
