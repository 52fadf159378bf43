package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.SavedKeyspace;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.SavedKeyspaces;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SavedKeyspacesTest {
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
        List<KeyspaceAlarm> fences = SavedKeyspaces.fencesAfter(List.of(), parse("mirror { } lineage { epoch: 5 }"));

        assertThat(fences).map(KeyspaceMirrors::tagOf).containsExactly(5);
        assertThat(SavedKeyspaces.fencesAfter(fences, parse("mirror { } lineage { epoch: 6 }")))
                .isEqualTo(fences);
        assertThat(SavedKeyspaces.fencesAfter(fences, parse("")))
                .as("after the way back")
                .isEmpty();
    }

    private static SavedKeyspace parse(String text) throws TextFormat.ParseException {
        return TextFormat.parse(text, SavedKeyspace.class);
    }
}
