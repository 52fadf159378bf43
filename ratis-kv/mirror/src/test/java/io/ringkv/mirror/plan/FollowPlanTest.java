package io.ringkv.mirror.plan;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.mirror.plan.FollowPlan.Step;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.Lineages;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A mirror at revision 10 of the keyspace with the id 4, in its timeline 8, meets a source that has compacted that
 * revision.
 */
final class FollowPlanTest {
    private static final String RECORDED = "name: 's' id: 3 history: 4";

    private static Sides sides(String recorded, String source) throws Exception {
        KeyspaceRecord mirror = TextFormat.parse(
                "id: 1 state: OPEN revision: 10 keys: 1 mirror { owner: 7 own_limits {} beat { timeline: 8 } source { "
                        + recorded + " } }",
                KeyspaceRecord.class);
        KeyspaceRecord keyspace = TextFormat.parse("state: OPEN " + source, KeyspaceRecord.class);
        KeyspaceMirror.Source identity = KeyspaceMirror.Source.newBuilder()
                .setName("s")
                .setId(3)
                .setHistory(keyspace.getId())
                .setLineage(Lineages.of(keyspace))
                .build();
        return new Sides("m", 2, mirror, new Head(identity, keyspace.getRevision(), keyspace));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            still in that timeline      | id: 4 revision: 20 timelines { id: 8 }                                          | LACKS_LATEST | COPY_AGAIN
            elected after the revision  | id: 4 revision: 20 timelines { id: 8 } timelines { id: 9 after_revision: 10 }   | LACKS_LATEST | COPY_AGAIN
            put back from a copy        | id: 4 revision: 20 timelines { id: 8 } timelines { id: 9 after_revision: 9 }    | LACKS_LATEST | STOP
            many elections, keys agree  | id: 4 revision: 20 timelines { id: 9 after_revision: 15 }                       | AGREES       | COPY_AGAIN
            many elections, overwritten | id: 4 revision: 20 timelines { id: 9 after_revision: 15 }                       | LACKS_LATEST | STOP
            keys contradict the records | id: 4 revision: 20 timelines { id: 8 }                                          | DIFFERS      | STOP
            recovered with data loss    | id: 4 revision: 999 recoveries: 1 timelines { id: 8 }                           | AGREES       | STOP
            created again               | id: 5 revision: 20                                                              | UNDECIDED    | STOP
            restored with all writes    | id: 5 revision: 99 origins { id: 4 epoch: 0 revision: 10 next_revision: 90 }    | LACKS_LATEST | COPY_AGAIN
            restored without the last   | id: 5 revision: 99 origins { id: 4 epoch: 0 revision: 9 next_revision: 90 }     | AGREES       | STOP
            """)
    void copiesAgainOnlyFromASourceThatHasHadItsState(
            String situation, String source, Evidence.Kind keys, Step expected) throws Exception {
        Sides sides = sides(RECORDED + " lineage { id: 4 epoch: 0 }", source);
        Evidence evidence = new Evidence(keys, situation);

        assertThat(new FollowPlan(7, false).next(sides, evidence, false)).isEqualTo(expected);
        assertThat(new FollowPlan(7, true).next(sides, evidence, false))
                .isEqualTo(expected == Step.STOP ? Step.REPLACE : expected);
    }

    @Test
    void theEndOfAChainContinuesWithItsFirstLinkOrANewCopyOfTheMiddle() throws Exception {
        String middle = "revision: 20 mirror { tag: 5 source { history: 9 lineage { id: 9 epoch: 0 } } }";
        String recorded =
                RECORDED + " lineage { " + sides("", "id: 4 " + middle).source().lineage() + " }";

        assertThat(sides(recorded, "id: 6 " + middle).relation()).isEqualTo(Sides.Relation.FOLLOWS);
        assertThat(sides(recorded, "id: 9 revision: 10").relation()).isEqualTo(Sides.Relation.FOLLOWS);
        assertThat(sides(recorded, "id: 9 revision: 9").relation()).isEqualTo(Sides.Relation.FOREIGN);
        assertThat(sides(recorded, "id: 6 " + middle.replace("20", "9")).relation())
                .isEqualTo(Sides.Relation.FOREIGN);
    }

    @Test
    void aMirrorOfRelease06ContinuesWithoutACopy() throws Exception {
        Sides sides = sides(RECORDED, "id: 4 revision: 20 former_mirror { tag: 5 }");

        assertThat(new FollowPlan(7, false).next(sides, Evidence.EQUAL, false)).isEqualTo(Step.ADOPT);
    }
}
