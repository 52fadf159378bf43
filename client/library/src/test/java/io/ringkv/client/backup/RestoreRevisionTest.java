package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.SavedKeyspace;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A fencing token is a revision, so a restored cluster must start above all that earlier clusters have issued. */
class RestoreRevisionTest {
    private static final long WRITES_PER_SECOND = 100_000;
    private static final Instant MONDAY = Instant.parse("2027-01-04T00:00:00Z");

    private static final long LUA_LIMIT = 100_000_000_000_000L;
    private static final long SKIPPED_BY_RECOVERY = 1_000_000_000;

    private static Manifest backup(Instant created, long revision) {
        return backup(created, revision, 5);
    }

    private static Manifest backup(Instant created, long revision, int level) {
        return new Manifest(
                3,
                null,
                new ClusterId(new UUID(1, 1)),
                level,
                created,
                "",
                List.of(new Manifest.Shard(
                        new ShardId(1), TokenRange.fullCircle(), revision, 0, RecordDigest.EMPTY, 0, 0)),
                List.of(new Manifest.Keyspace(
                        1,
                        "a",
                        revision,
                        KeyspaceLimits.getDefaultInstance(),
                        0,
                        RecordDigest.EMPTY,
                        0,
                        SavedKeyspace.getDefaultInstance())),
                List.of(),
                List.of(),
                null);
    }

    @Test
    void revisionsRiseWhicheverBackupsAreRestoredInWhicheverOrder() {
        long seed = Long.getLong("ringkv.seed", 1);
        Random random = new Random(seed);
        Instant now = MONDAY.plus(Duration.ofDays(1));
        long issued = 2_000;
        List<Manifest> backups = new ArrayList<>(List.of(backup(MONDAY, 1_000), backup(now, issued)));
        for (int i = 0; i < 200; i++) {
            Manifest chosen = backups.get(i < 2 ? i : random.nextInt(backups.size()));
            long start = chosen.restoreRevision(now);
            assertThat(start)
                    .as("restore %d of seed %d", i, seed)
                    .isGreaterThan(issued)
                    .isEqualTo(chosen.restoreRevision(chosen.keyspaces().get(0), now));
            long seconds = random.nextLong(1, 3_600);
            now = now.plusSeconds(seconds);
            issued = start + seconds * WRITES_PER_SECOND;
            backups.add(backup(now, issued));
        }
    }

    private static long ofKeyspace(Manifest backup, Instant now) {
        return backup.restoreRevision(backup.keyspaces().get(0), now);
    }

    @Test
    void theRevisionsOfAKeyspaceRiseAndKeep14DigitsForSixtyYears() {
        long seed = Long.getLong("ringkv.seed", 1);
        Random random = new Random(seed);
        List<Manifest> backups = new ArrayList<>(List.of(backup(MONDAY, 1_000)));
        // Release 0.5 has restored the keyspace, at the revision of a shard.
        Instant now = Instant.parse("2027-06-30T00:00:00Z");
        long issued = backups.get(0).restoreRevision(now);
        backups.add(backup(now.plusSeconds(1), issued));
        while (now.isBefore(Instant.parse("2087-01-01T00:00:00Z"))) {
            long seconds = random.nextBoolean() ? random.nextLong(1, 60) : random.nextLong(1, 10_000_000);
            now = now.plusSeconds(seconds);
            issued += seconds * random.nextLong(9_000);
            long start = ofKeyspace(backups.get(random.nextInt(backups.size())), now);
            assertThat(start)
                    .as("at %s with seed %d", now, seed)
                    .isGreaterThan(issued)
                    .isLessThan(LUA_LIMIT);
            issued = start;
            backups.add(backup(now.plusMillis(1), issued, 6));
        }
    }

    @Test
    void aKeyspaceThatIsRecoveredAndRestoredAgainAndAgainKeeps14Digits() {
        Instant now = Instant.parse("2040-01-01T00:00:00Z");
        long issued = ofKeyspace(backup(MONDAY, 7, 6), now);
        for (int i = 0; i < 1_000; i++) {
            issued += SKIPPED_BY_RECOVERY;
            Manifest backup = backup(now, issued, 6);
            now = now.plusSeconds(60);
            assertThat(ofKeyspace(backup, now))
                    .isGreaterThan(issued + SKIPPED_BY_RECOVERY)
                    .isLessThan(LUA_LIMIT);
            issued = ofKeyspace(backup, now);
        }
    }

    @Test
    void aKeyspaceStartsAboveWhatRelease05HasMadeOfABackupThatIsAheadOfTheClock() {
        Manifest ahead = backup(MONDAY, 90_000_000_000_000L);

        assertThat(ofKeyspace(ahead, MONDAY.plusSeconds(2)))
                .isGreaterThan(ahead.restoreRevision(MONDAY.plusSeconds(1)));
        assertThat(ofKeyspace(backup(MONDAY, 1L << 55, 6), Instant.EPOCH)).isGreaterThan(1L << 55);
    }

    @Test
    void aWrongClockStillStartsAboveTheBackup() {
        assertThat(backup(MONDAY, 1L << 55).restoreRevision(MONDAY)).isGreaterThan(1L << 55);
        assertThat(backup(MONDAY, 7).restoreRevision(Instant.EPOCH))
                .isEqualTo(backup(MONDAY, 7).restoreRevision(MONDAY));
        assertThat(backup(Instant.EPOCH, 7).restoreRevision(Instant.EPOCH)).isGreaterThan(1L << 40);
    }
}
