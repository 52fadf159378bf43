package io.ringkv.server.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.server.log.GoldenEntries;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Entries that earlier builds wrote must come to what they came to then. */
class GoldenReplayTest {

    @ParameterizedTest
    @MethodSource(GoldenEntries.LEVELS)
    void goldenEntriesHaveTheSameOutcomesAndDigests(int level) throws Exception {
        ShardFixture shard = new ShardFixture();
        for (GoldenEntries.Golden golden : GoldenEntries.ofLevel(level)) {
            if (golden.isFirst()) {
                shard = new ShardFixture();
            }
            assertThat(shard.apply(golden.bytes()))
                    .as(golden.name())
                    .extracting(GoldenReplayTest::text)
                    .isEqualTo(golden.outcomes());
            if (golden.digest() != null) {
                assertThat(shard.state().digest()).as(golden.name()).hasToString(golden.digest());
            }
        }
    }

    /** Sabotage: a replica that takes on level 2 by itself, as with a new layout of its meta, must look diverged. */
    @Test
    void stateOfAnotherLevelHasAnotherDigest() throws Exception {
        ShardFixture shard = new ShardFixture();
        for (GoldenEntries.Golden golden : GoldenEntries.ofLevel(1)) {
            List<OperationOutcome> unused = shard.apply(golden.bytes());
        }
        String before = shard.state().digest().toString();
        shard.state().setMeta(Objects.requireNonNull(shard.state().meta()).withLevel(2));

        assertThat(shard.state().digest().toString()).isNotEqualTo(before);
    }

    private static String text(OperationOutcome outcome) {
        return outcome.code()
                + " revision=" + outcome.revision()
                + " number=" + outcome.number()
                + " failedIndex=" + outcome.failedIndex()
                + " session=" + outcome.session()
                + (outcome.duplicate() ? " duplicate" : "");
    }
}
