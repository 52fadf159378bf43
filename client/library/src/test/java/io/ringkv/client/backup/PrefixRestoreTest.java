package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.ringkv.client.backup.PrefixRestore.Outcome;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PrefixRestoreTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 7, 150})
    void pairsEveryKeyOnceWithFewOpenFiles(int shardCount) {
        FakeShards cluster = new FakeShards(shardCount);
        IntStream.range(0, 300).forEach(i -> cluster.entries.add(entry(i)));
        List<Entry> saved =
                IntStream.range(100, 400).mapToObj(PrefixRestoreTest::entry).toList();
        List<Manifest.Shard> files = FakeShards.mapOf(100, 2).shards().stream()
                .map(shard -> new Manifest.Shard(shard.id(), shard.range(), 1, 0, RecordDigest.EMPTY, 0, 0))
                .toList();
        Multiset<DataFile.Readers> openTogether = HashMultiset.create();
        Backup.Content content = new Backup.Content() {
            @Override
            public Manifest manifest() {
                return new Manifest(
                        Manifest.FORMAT, null, cluster.map().cluster(), 2, Instant.EPOCH, "", files, List.of());
            }

            @Override
            public int length() {
                return 2;
            }

            @Override
            public Iterator<Entry> records(Manifest.File file, DataFile.Readers readers) {
                openTogether.add(readers, length());
                return saved.stream()
                        .filter(KeySource.of(((Manifest.Shard) file).range())::owns)
                        .iterator();
            }
        };

        List<String> pairs = new ArrayList<>();
        try (Cut cut = Cut.take(cluster, Duration.ofMinutes(1))) {
            PrefixRestore.pair(
                    new Backup(content, AccessRules.getDefaultInstance()),
                    cut,
                    ByteString.copyFromUtf8("key"),
                    Progress.NONE,
                    (present, wanted) -> pairs.add(present + " " + wanted));
        }

        assertThat(pairs)
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, 400)
                        .mapToObj(i -> (i < 300 ? entry(i) : null) + " " + (i >= 100 ? entry(i) : null))
                        .toList());
        assertThat(openTogether.entrySet()).allMatch(group -> group.getCount() <= PrefixRestore.OPEN_FILES_MAX);
    }

    private static Entry entry(int number) {
        return FakeShards.entry("key" + (1_000 + number), "value").build();
    }

    @Test
    void aKeyThatHasOutlivedItsSavedDeadlineStays() {
        Entry saved =
                Entry.newBuilder().setExpiresAt(ExpiryTime.ofWallClock(1_000)).build();
        Entry permanent = Entry.getDefaultInstance();

        assertThat(PrefixRestore.compare(permanent, saved, 999)).isEqualTo(Outcome.REPLACED);
        assertThat(PrefixRestore.compare(null, saved, 999)).isEqualTo(Outcome.CREATED);
        assertThat(PrefixRestore.compare(permanent, saved, 1_001)).isEqualTo(Outcome.SKIPPED);
        assertThat(PrefixRestore.compare(null, saved, 1_001)).isEqualTo(Outcome.UNCHANGED);
    }
}
