package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.GoldenFiles;
import io.ringkv.common.SourceTree;
import io.ringkv.common.wire.Opcode;
import io.ringkv.shardlog.GoldenEntries;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Entries that earlier builds wrote must come to what they came to then. */
class GoldenReplayTest {
    private static final GoldenFiles SCRIPTS =
            new GoldenFiles(SourceTree.path("ratis-kv/store/src/test/resources/golden-log"));

    @Test
    void scriptsKeepTheirResultsAndCoverEveryLevelOperationAndField() throws Exception {
        Set<Integer> levels = new HashSet<>(GoldenEntries.levels().boxed().toList());
        GoldenScript script = new GoldenScript();
        for (Path file : SCRIPTS.list()) {
            GoldenFiles.check(file, script.replay(file, GoldenFiles.levelOf(file)));
            levels.add(GoldenFiles.levelOf(file));
        }

        assertThat(levels)
                .as("Each feature level needs a log. %s", SCRIPTS.advice())
                .hasSize(FeatureLevel.HIGHEST);
        assertThat(script.operations)
                .as("Each operation must succeed in a log. %s", SCRIPTS.advice())
                .containsAll(Opcode.LOGGED);
        assertThat(script.fields.unset())
                .as("Fields that no successful operation sets. %s", SCRIPTS.advice())
                .isEmpty();
    }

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
