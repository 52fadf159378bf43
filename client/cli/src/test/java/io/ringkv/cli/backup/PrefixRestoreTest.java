package io.ringkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.ringkv.cli.backup.PrefixRestore.Outcome;
import io.ringkv.cli.backup.PrefixRestore.PresentKeys;
import io.ringkv.cli.backup.PrefixRestore.Times;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.BackupContent;
import io.ringkv.client.backup.ChangingShards;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.FakeShards;
import io.ringkv.client.backup.KeySource;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class PrefixRestoreTest {
    private static final ByteString LIVE = ByteString.copyFromUtf8("a lease that is!");
    private static final ByteString ENDED = ByteString.copyFromUtf8("a lease that was");

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 150})
    void pairsEveryKeyOnceWithFewOpenFiles(int shardCount) {
        FakeShards cluster = new FakeShards(shardCount);
        IntStream.range(0, 300).forEach(i -> cluster.entries.add(entry(i)));
        List<Entry> saved =
                IntStream.range(100, 400).mapToObj(PrefixRestoreTest::entry).toList();
        List<Manifest.Shard> files = FakeShards.mapOf(100).shards().stream()
                .map(shard -> new Manifest.Shard(shard.id(), shard.range(), 1, 0, RecordDigest.EMPTY, 0, 0))
                .toList();
        Multiset<DataFile.Readers> openTogether = HashMultiset.create();
        BackupContent content = new BackupContent() {
            @Override
            public Manifest manifest() {
                return new Manifest(
                        Manifest.COMPRESSED_FORMAT,
                        null,
                        cluster.map().cluster(),
                        2,
                        Instant.EPOCH,
                        "",
                        files,
                        List.of(),
                        List.of(),
                        List.of(),
                        null);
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
        try (PresentKeys keys = new PresentKeys(cluster, Duration.ofMinutes(1), true)) {
            PrefixRestore.pair(
                    new Backup(content, AccessRules.getDefaultInstance()),
                    keys,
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

    @Test
    void aScanThatLosesItsCutAgainAndAgainContinuesUnlessItMustSeeOneInstant() {
        ChangingShards cluster = new ChangingShards(new Random(1));
        List<TokenRange> ring = List.of(TokenRange.fullCircle());
        List<Entry> read = new ArrayList<>();
        Runnable overflow = () -> {
            cluster.pin().cut().abandon();
            cluster.loseHistory();
        };
        try (PresentKeys keys = new PresentKeys(cluster, ChangingShards.TIMEOUT, false)) {
            Cut first = keys.cut();
            keys.scan(ring, ByteString.EMPTY).forEachRemaining(entry -> {
                read.add(entry);
                overflow.run();
            });
            assertThat(keys.cut()).isNotSameAs(first);
        }
        assertThat(read).isEqualTo(cluster.nativeEntries());

        try (PresentKeys keys = new PresentKeys(cluster, ChangingShards.TIMEOUT, true)) {
            assertThatThrownBy(() -> keys.scan(ring, ByteString.EMPTY).forEachRemaining(entry -> overflow.run()))
                    .hasMessageContaining("HISTORY_GONE");
        }
    }

    private static Entry entry(int number) {
        return FakeShards.entry("key" + (1_000 + number), "value").build();
    }

    private static Outcome compare(Entry.@Nullable Builder present, Entry.@Nullable Builder saved, Times times) {
        return PrefixRestore.compare(
                        present == null ? null : present.build(),
                        saved == null ? null : saved.build(),
                        times,
                        lease -> lease.equals(LIVE))
                .outcome();
    }

    private static Entry.Builder expiring(long expiresAt) {
        return Entry.newBuilder().setExpiresAt(expiresAt);
    }

    private static Entry.Builder leased(ByteString lease) {
        return Entry.newBuilder().setLease(lease);
    }

    @Test
    void aKeyThatHasOutlivedItsSavedDeadlineStays() {
        Entry.Builder saved = expiring(ExpiryTime.ofWallClock(1_000));

        assertThat(compare(expiring(0), saved, new Times(0, 0, 999, 0))).isEqualTo(Outcome.REPLACED);
        assertThat(compare(null, saved, new Times(0, 0, 999, 0))).isEqualTo(Outcome.CREATED);
        assertThat(compare(expiring(0), saved, new Times(0, 0, 1_001, 0))).isEqualTo(Outcome.SKIPPED);
        assertThat(compare(null, saved, new Times(0, 0, 1_001, 0))).isEqualTo(Outcome.EXPIRED);
    }

    /** The key had 100 s left at the shard time 5 s, and it is now 50 s. */
    @ParameterizedTest
    @CsvSource({
        "105000, 0, UNCHANGED",
        "149500, 0, UNCHANGED",
        "80000, 0, REPLACED",
        "150001, 0, REPLACED",
        "0, 0, REPLACED",
        "140000, 0, REPLACED",
        "140000, 10000, UNCHANGED"
    })
    void aTtlIsRestoredUnlessItIsUntouchedOrAsLongAsSaved(long deadline, long elapsedMillis, Outcome expected) {
        assertThat(compare(expiring(deadline), expiring(100_000), new Times(5_000, 50_000, 0, elapsedMillis)))
                .isEqualTo(expected);
    }

    @Test
    void aLeasedKeyReturnsOnlyWhileItsLeaseLivesAndDisplacesNoOtherHolder() {
        Times times = new Times(0, 0, 0, 0);

        assertThat(compare(leased(LIVE), leased(LIVE), times)).isEqualTo(Outcome.UNCHANGED);
        assertThat(compare(null, leased(LIVE), times)).isEqualTo(Outcome.CREATED);
        assertThat(compare(expiring(0), leased(LIVE), times)).isEqualTo(Outcome.REPLACED);
        assertThat(compare(null, leased(LIVE).setLock(true), times)).isEqualTo(Outcome.SKIPPED);
        assertThat(compare(null, leased(ENDED), times)).isEqualTo(Outcome.SKIPPED);
        assertThat(compare(leased(ENDED), leased(ENDED), times)).isEqualTo(Outcome.SKIPPED);
        assertThat(compare(expiring(0), leased(ENDED), times)).isEqualTo(Outcome.SKIPPED);
        assertThat(compare(leased(ENDED), leased(LIVE), times)).isEqualTo(Outcome.SKIPPED);
        assertThat(compare(leased(LIVE), null, times)).isEqualTo(Outcome.SKIPPED);
    }
}
