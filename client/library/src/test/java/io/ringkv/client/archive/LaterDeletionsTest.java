package io.ringkv.client.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ArchiveRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keyspace shop is restored with the id 1, unless the id is 0. A life is its id and its time. */
final class LaterDeletionsTest {
    @ParameterizedTest
    @CsvSource({
        "1, '',        1, ''",
        "1, 1@10,      0, ''",
        "1, 1@10,      2, 1@10+copy",
        "1, 1@10 2@20, 0, 1@10+copy",
        "1, 7@5 1@10,  2, 7@5 1@10+copy",
        "0, 2@20,      0, 2@20"
    })
    void aRestoredClusterKeepsOutTheOtherOwnersOfAName(long restored, String lives, long latest, String expected)
            throws Exception {
        AccessRules.Builder later = AccessRules.newBuilder();
        for (String life : lives.isEmpty() ? new String[0] : lives.split(" ", -1)) {
            String[] parts = life.split("@", -1);
            TextFormat.merge(
                    "deleted_keyspaces { name: 'shop' ids: %s wall_millis: %s }".formatted(parts[0], parts[1]), later);
        }

        AccessRules rules =
                LaterDeletions.addTo(AccessRules.getDefaultInstance(), point(restored), later.build(), point(latest));

        assertThat(String.join(
                        " ",
                        rules.getDeletedKeyspacesList().stream()
                                .map(life -> life.getIds(0) + "@" + life.getWallMillis()
                                        + (life.getCopyRemains() ? "+copy" : ""))
                                .toList()))
                .isEqualTo(expected);
        assertThat(rules.getDeletedKeyspacesList())
                .allMatch(life -> life.getAccepted() == (life.getIds(0) == restored));
    }

    private static ArchiveRecord.Point point(long id) throws TextFormat.ParseException {
        return TextFormat.parse(
                id == 0 ? "" : "parts { source { keyspace: 'shop' keyspace_id: " + id + " } }",
                ArchiveRecord.Point.class);
    }
}
