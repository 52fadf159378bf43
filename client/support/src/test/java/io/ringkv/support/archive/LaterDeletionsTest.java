package io.ringkv.support.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.protobuf.TextFormat;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ArchiveRecord;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The keyspace shop has an id at the point and at the later point, or 0 if it is absent. A life is its ids and its
 * time, with + if its certificates are accepted, k if its users were kept, and ! if all later certificates are refused.
 */
final class LaterDeletionsTest {
    @ParameterizedTest
    @CsvSource({
        "1, '',   '',         1, ''",
        "1, '',   1@10,       0, 1@10+",
        "1, '',   1@10,       2, 1@10+!",
        "1, '',   1@10 2@20,  0, 1@10+ 2@20",
        "1, '',   1@10 2@20,  3, 1@10+! 2@20",
        "1, '',   1@10+ 2@20, 1, 1@10+ 2@20",
        "1, '',   1@10+ 2@20+, 3, 1@10+! 2@20",
        "1, '',   1@10+k,     2, 1/2@10+k",
        "2, 1@10, 1@10+ 2@20, 1, 1@10 2@20+!",
        "0, 1@10, 1@10+,      1, 1@10",
        "0, '',   2@20+,      2, 2@20"
    })
    void aRestoredClusterKeepsOutTheOtherOwnersOfAName(
            long restored, String own, String known, long latest, String expected) throws Exception {
        assertThat(LaterDeletions.addTo(rules(own), point(restored), rules(known), point(latest)))
                .isEqualTo(rules(expected));
    }

    private static AccessRules rules(String lives) {
        AccessRules.Builder rules = AccessRules.newBuilder();
        Pattern.compile("([\\d/]+)@(\\d+)(\\S*)")
                .matcher(lives)
                .results()
                .forEach(life -> rules.addDeletedKeyspacesBuilder()
                        .setName("shop")
                        .addAllIds(Splitter.on('/')
                                .splitToStream(life.group(1))
                                .map(Long::valueOf)
                                .toList())
                        .setWallMillis(Long.parseLong(life.group(2)))
                        .setAccepted(life.group(3).contains("+"))
                        .setUsersKept(life.group(3).contains("k"))
                        .setCopyRemains(life.group(3).contains("!")));
        return rules.build();
    }

    private static ArchiveRecord.Point point(long id) throws TextFormat.ParseException {
        return TextFormat.parse(
                id == 0 ? "" : "parts { source { keyspace: 'shop' keyspace_id: " + id + " } }",
                ArchiveRecord.Point.class);
    }
}
