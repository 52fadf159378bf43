package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.common.Seeds;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.Entry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CutReaderTest {
    @Test
    void readsItsCutAfterTheShardsHaveDroppedThatHistory(@TempDir Path directory) {
        for (long seed : Seeds.of(300)) {
            Random random = new Random(seed);
            ChangingShards cluster = new ChangingShards(random);
            List<Entry> expected = new ArrayList<>(cluster.nativeEntries());
            expected.addAll(cluster.keyspaceEntries());
            PinnedState state = cluster.pin();
            List<Entry> found = new ArrayList<>();
            try (CutReader reader = new CutReader(state, SortedSpool.Disk.of(directory), 300, Runnable::run)) {
                for (KeySource source : state.revisions().keySet()) {
                    reader.read(source, entry -> {
                        found.add(entry);
                        for (int i = random.nextInt(3); i >= 0; i--) {
                            cluster.write();
                            reader.advance(random.nextLong());
                        }
                        if (random.nextInt(15) == 0) {
                            cluster.split();
                        }
                        assertThat(cluster.pins()).isBetween(1, 2);
                    });
                }
                assertThatThrownBy(() -> state.scan(KeySource.of(TokenRange.fullCircle()), ByteString.EMPTY)
                                .next())
                        .hasMessageStartingWith("HISTORY_GONE");
            }
            assertThat(found).as("seed %d", seed).isEqualTo(expected);
            assertThat(cluster.pins()).isZero();
            assertThat(directory).isEmptyDirectory();
        }
    }

    @Test
    void followsTheChangesWhileALaterCutWaits(@TempDir Path directory) {
        Random random = new Random(1);
        ChangingShards cluster = new ChangingShards(random);
        List<Entry> expected = cluster.nativeEntries();
        List<Entry> found = new ArrayList<>();
        List<Runnable> waiting = new ArrayList<>();
        try (CutReader reader = new CutReader(cluster.pin(), SortedSpool.Disk.of(directory), 1, waiting::add)) {
            try {
                for (int i = 0; i < 20; i++) {
                    cluster.write();
                    random.longs(10).forEach(reader::advance);
                }
                assertThat(waiting).hasSize(1);
                cluster.loseHistory();
            } finally {
                waiting.forEach(Runnable::run);
            }
            random.longs(10).forEach(reader::advance);
            reader.read(KeySource.of(TokenRange.fullCircle()), found::add);
        }
        assertThat(found).isEqualTo(expected);
    }

    @Test
    void neverContinuesBeyondAGap(@TempDir Path directory) {
        Random random = new Random(1);
        ChangingShards cluster = new ChangingShards(random);
        PinnedState state = cluster.pin();
        try (CutReader reader = new CutReader(state, SortedSpool.Disk.of(directory), 0, Runnable::run)) {
            IntStream.range(0, 20).forEach(i -> cluster.write());
            cluster.loseHistory();
            random.longs(10).forEach(reader::advance);

            for (KeySource source : state.revisions().keySet()) {
                assertThatThrownBy(() -> reader.read(source, entry -> {})).hasMessageStartingWith("HISTORY_GONE");
            }
        }
    }
}
