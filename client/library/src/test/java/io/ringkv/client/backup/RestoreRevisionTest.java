package io.ringkv.client.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.KeyspaceLimits;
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

    private static Manifest backup(Instant created, long revision) {
        return new Manifest(
                3,
                null,
                new ClusterId(new UUID(1, 1)),
                4,
                created,
                "",
                List.of(new Manifest.Shard(
                        new ShardId(1), TokenRange.fullCircle(), revision, 0, RecordDigest.EMPTY, 0, 0)),
                List.of(new Manifest.Keyspace(
                        1, "a", revision, KeyspaceLimits.getDefaultInstance(), 0, RecordDigest.EMPTY, 0)));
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

    @Test
    void aWrongClockStillStartsAboveTheBackup() {
        assertThat(backup(MONDAY, 1L << 55).restoreRevision(MONDAY)).isGreaterThan(1L << 55);
        assertThat(backup(MONDAY, 7).restoreRevision(Instant.EPOCH))
                .isEqualTo(backup(MONDAY, 7).restoreRevision(MONDAY));
        assertThat(backup(Instant.EPOCH, 7).restoreRevision(Instant.EPOCH)).isGreaterThan(1L << 40);
    }
}
