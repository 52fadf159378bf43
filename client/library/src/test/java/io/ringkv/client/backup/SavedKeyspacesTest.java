package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.SavedKeyspace;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.SavedKeyspaces;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SavedKeyspacesTest {
    private static final String OWN_MIRROR = "mirror { source { id: 1 } } lineage { epoch: 3 }";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            alarms { member: 1 } | alarms { member: 1 }                 | alarms { member: 1 }
            alarms { member: 1 } | ''                                   | ''
            ''                   | alarms { member: 1 }                 | ''
            alarms { member: 1 } | mirror { }                           | alarms { member: 1 }
            mirror { }           | lineage { origins { revision: 10 } } | mirror { }
            mirror { }           | lineage { origins { revision: 9 } }  | lineage { origins { revision: 9 } }
            """)
    void revisionTenHasOnlyTheStateThatBothPointsShow(String earlier, String later, String expected) throws Exception {
        assertThat(SavedKeyspaces.between(parse(earlier), parse(later), 10)).isEqualTo(parse(expected));
    }

    @Test
    void aKeyspaceThatHasBecomeAMirrorCountsAsFencedByItsSource() throws Exception {
        String mirror = "mirror { } lineage { epoch: 5 }";

        assertThat(laterTags("", mirror)).containsExactly(5);
        assertThat(laterTags("", mirror, "mirror { } lineage { epoch: 6 }")).containsExactly(5);
        assertThat(laterTags("", mirror, "")).as("after the way back").isEmpty();
    }

    @Test
    void aMirrorOfTheRestoredKeyspaceShowsNoSuccessor() throws Exception {
        assertThat(laterTags("", OWN_MIRROR)).as("from a point of level 6").isEmpty();
        assertThat(laterTags("", "mirror { }", OWN_MIRROR)).isEmpty();
    }

    @Test
    void aMirrorThatReplacesItsSourceGetsTheFenceOfItsOwnPromotion() throws Exception {
        String promoted = "lineage { epoch: 5 }";

        assertThat(laterTags(OWN_MIRROR, OWN_MIRROR)).isEmpty();
        assertThat(laterTags(OWN_MIRROR, promoted)).containsExactly(5);
        assertThat(laterTags(OWN_MIRROR, promoted, "lineage { epoch: 0 }"))
                .as("after a restore of the successor")
                .containsExactly(5);
        assertThat(laterTags("", OWN_MIRROR, promoted)).as("from level 6").containsExactly(5);
        assertThat(laterTags(OWN_MIRROR, promoted, OWN_MIRROR))
                .as("after a drill, or the way back")
                .isEmpty();
        assertThat(laterTags("mirror { source { id: 2 } }", promoted))
                .as("it stays a mirror")
                .isEmpty();
    }

    /** The tags of the fences that a saved keyspace gets in the place with the id 1. */
    private static List<Integer> laterTags(String saved, String... later) throws TextFormat.ParseException {
        List<SavedKeyspace> records = new ArrayList<>();
        for (String text : later) {
            records.add(parse(text));
        }
        Predicate<SavedKeyspace> isOwnMirror =
                each -> each.getMirror().getSource().getId() == 1;
        List<KeyspaceAlarm> fences = SavedKeyspaces.laterFences(parse(saved), records, isOwnMirror);
        return fences.stream().map(KeyspaceMirrors::tagOf).toList();
    }

    private static SavedKeyspace parse(String text) throws TextFormat.ParseException {
        return TextFormat.parse(text, SavedKeyspace.class);
    }
}
