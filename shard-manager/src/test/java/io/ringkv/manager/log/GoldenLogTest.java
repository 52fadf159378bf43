package io.ringkv.manager.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.FieldCoverage;
import io.ringkv.common.GoldenFiles;
import io.ringkv.common.SourceTree;
import io.ringkv.manager.proto.ManagerEntry.CommandCase;
import io.ringkv.manager.proto.ManagerEvent.EventCase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The manager's log holds commands, which every replay decides again. A changed rule must therefore never change the
 * result of a log that was already written. {@link GoldenLog} describes the files.
 */
class GoldenLogTest {
    private static final GoldenFiles FILES =
            new GoldenFiles(SourceTree.path("shard-manager/src/test/resources/golden-log"));

    private final FieldCoverage fields = new FieldCoverage();

    static List<Path> files() throws IOException {
        return FILES.list();
    }

    @ParameterizedTest
    @MethodSource("files")
    void everyEntryHasTheResultThatItHadWhenItWasWritten(Path file) throws IOException {
        GoldenLog log = new GoldenLog(fields);
        GoldenFiles.check(file, log.replay(file));
        StateSnapshot snapshot = new StateSnapshot(1, 1, log.state());
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(snapshot))).isEqualTo(snapshot);
    }

    @Test
    void everyLevelCommandFieldAndEventHasAGoldenEntry() throws IOException {
        Set<Integer> levels = new HashSet<>();
        Set<Enum<?>> covered = new HashSet<>(Set.<Enum<?>>of(CommandCase.COMMAND_NOT_SET, EventCase.EVENT_NOT_SET));
        for (Path file : files()) {
            GoldenLog log = new GoldenLog(fields);
            List<String> unused = log.replay(file);
            covered.addAll(log.covered);
            levels.add(log.state().level());
        }

        assertThat(Stream.<Enum<?>>concat(Stream.of(CommandCase.values()), Stream.of(EventCase.values()))
                        .filter(type -> !covered.contains(type)))
                .as("Commands and events without an entry that takes effect. %s", FILES.advice())
                .isEmpty();
        assertThat(fields.unset())
                .as("Fields that no accepted entry sets. %s", FILES.advice())
                // Commands share these messages with the state, and only the state sets these fields.
                .isSubsetOf(
                        "ServerRecord.state",
                        "ShardRecord.leader_hint",
                        "StoredShard.former_group_id",
                        "StoredShard.reserved_epoch",
                        "StoredShard.settled");
        assertThat(levels)
                .as("Each feature level needs a log that reaches it. %s", FILES.advice())
                .hasSize(FeatureLevel.HIGHEST);
    }
}
