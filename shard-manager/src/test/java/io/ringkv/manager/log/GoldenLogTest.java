package io.ringkv.manager.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.manager.state.command.ClusterCommand;
import io.ringkv.manager.state.event.ClusterEvent;
import java.io.IOException;
import java.nio.file.Files;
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
 * result of a log that was already written.
 *
 * <p>To cover a new command, add a file to the directory that begins with {@code continues level-4.txt}, write its
 * entries without results (see {@link GoldenLog}), and run this test with {@code -Dringkv.golden.record}. That adds the
 * missing results, and changes no others.
 */
class GoldenLogTest {
    private static final Path DIRECTORY = SourceTree.path("shard-manager/src/test/resources/golden-log");

    static List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.sorted().toList();
        }
    }

    @ParameterizedTest
    @MethodSource("files")
    void everyEntryHasTheResultThatItHadWhenItWasWritten(Path file) throws IOException {
        GoldenLog log = new GoldenLog();
        List<String> golden = Files.readAllLines(file);
        List<String> replayed = log.replay(file);
        boolean records = System.getProperty("ringkv.golden.record") != null;

        for (int i = 0; i < golden.size(); i++) {
            if (!records || golden.get(i).contains(GoldenLog.ARROW)) {
                assertThat(replayed.get(i))
                        .as("line %d of %s; a new rule must apply only from a new feature level on", i + 1, file)
                        .isEqualTo(golden.get(i));
            }
        }
        StateSnapshot snapshot = new StateSnapshot(1, 1, log.state());
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(snapshot))).isEqualTo(snapshot);
        if (records) {
            Files.write(file, replayed);
        }
    }

    @Test
    void everyKindOfCommandAndEventHasAGoldenEntry() throws IOException {
        Set<Class<?>> covered = new HashSet<>();
        for (Path file : files()) {
            GoldenLog log = new GoldenLog();
            List<String> unused = log.replay(file);
            covered.addAll(log.covered);
        }

        assertThat(Stream.of(ClusterCommand.class, ClusterEvent.class)
                        .<Class<?>>flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                        .filter(type -> !covered.contains(type)))
                .as("kinds without an entry that takes effect in %s; see the comment of this class", DIRECTORY)
                .isEmpty();
    }
}
