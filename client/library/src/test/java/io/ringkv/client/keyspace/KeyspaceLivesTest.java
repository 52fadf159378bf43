package io.ringkv.client.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.DeletedKeyspace;
import io.ringkv.rpc.KeyspaceRecord;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A life is written as its ids and flags: a for accepted, k for kept users, and c for a remaining copy. The first id is
 * also the time of its end. The restored keyspace has the ids 5 and 4.
 */
final class KeyspaceLivesTest {
    private static final List<Long> RESTORED = List.of(5L, 4L);

    private static List<DeletedKeyspace> lives(String text) {
        return Stream.of(text.split(" ", -1))
                .filter(word -> !word.isEmpty())
                .map(KeyspaceLivesTest::life)
                .toList();
    }

    private static DeletedKeyspace life(String word) {
        DeletedKeyspace.Builder life = DeletedKeyspace.newBuilder()
                .setAccepted(word.contains("a"))
                .setUsersKept(word.contains("k"))
                .setCopyRemains(word.contains("c"));
        word.chars().filter(Character::isDigit).forEach(digit -> life.addIds(digit - '0'));
        return life.setWallMillis(life.getIds(0)).build();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            an admin has refused them since       | 1 5ak      | 1a        | 1
            a deletion has ended their acceptance | 1 5        | 1a        | 1 5
            both accept them                      | 1a 5ak     | 1a        | 1a
            only the backup refuses them          | 1a 5ak     | 1         | 1
            the cluster knows nothing             | ''         | 1a 2      | 1a 2
            the cluster refuses them by its date  | 2          | 1a        | 1 2
            the backup lacks a later refusal      | 1 5 61     | 1         | 1 5 61
            kept users return with their keyspace | 1 2k 5     | 1a 2ak    | 1 2ak 5
            also after an earlier restore         | 3k 54      | 3ak 4a    | 3ak 4a 54
            but not after a refusal by an admin   | 2k 5ak     | 2ak       | 2k
            nor those that another owner has kept | 1k 2 5     | 1ak 2a    | 1k 2 5
            a copy keeps later owners out         | 3c 5       | 3ac       | 3ac 5
            """)
    void aRestoreLiftsOnlyTheRefusalsOfItsOwner(String name, String present, String saved, String expected) {
        assertThat(KeyspaceLives.afterRestore(lives(present), lives(saved), RESTORED))
                .as(name)
                .isEqualTo(lives(expected));
    }

    @ParameterizedTest
    @CsvSource({
        "5 6ak, true",
        "5 6ak 75ak, true",
        "5 6, false",
        "1 5ak, false",
        "5k, false",
        "1 5ak 6ak, false",
        "5a 6 75ak, false",
        "1 2ak, false"
    })
    void keptUsersAreALaterOwnersOnlyIfTheRestoredKeyspaceHasLostItsAccess(String present, boolean expected) {
        assertThat(KeyspaceLives.keepsLaterOwner(lives(present), RESTORED)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"5 6ak, true", "5ak 6ak, false", "1 5ak, false", "5 6, false", "1 5 6ak 7ak, true"})
    void withoutIdsKeptUsersAreALaterOwnersIfAnyAccessHasEndedSinceTheBackup(String present, boolean expected) {
        List<Long> ids = KeyspaceLives.idsEndedSince(lives(present), Instant.ofEpochMilli(3));

        assertThat(KeyspaceLives.keepsLaterOwner(lives(present), ids)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"shop, true", "'', false"})
    void aSuccessorOfLevel6HasTheIdOfItsSourceUnlessThatIsAnEtcd(String sourceName, boolean expected) {
        KeyspaceRecord.Builder successor = KeyspaceRecord.newBuilder().setId(5);
        successor
                .getFormerMirrorBuilder()
                .getSourceBuilder()
                .setName(sourceName)
                .setHistory(4);

        assertThat(KeyspaceLives.idsOf(successor.build())).isEqualTo(expected ? List.of(5L, 4L) : List.of(5L));
    }
}
