package io.ringkv.gateway.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.WatchCursor;
import io.ringkv.client.WatchEvent;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StreamPositionTest {
    private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 2));
    private static final long REVISIONS = 12;

    private final long seed = Long.getLong("ringkv.seed", 1);
    private final Random random = new Random(seed);
    private final List<WatchEvent.Delete> log = new ArrayList<>();

    @Test
    void aStreamThatBreaksAfterAnyEventResumesWithoutLossOrRepetitionWhileRangesSplit() {
        for (int round = 0; round < 50; round++) {
            writeLog();
            List<WatchEvent.Delete> received = new ArrayList<>();
            String id = new WatchCursor(CLUSTER, Map.of(TokenRange.fullCircle(), 0L)).toString();
            WatchCursor cursor = WatchCursor.parse(id);
            while (cursor.revisions().values().stream().anyMatch(revision -> revision < REVISIONS)) {
                id = connect(id, received);
                cursor = new StreamPosition().resume(id);
            }

            assertThat(received).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(log);
            assertThat(id).as("seed %d", seed).doesNotContain(".");
            for (WatchEvent.Delete change : log) {
                assertThat(received.stream().filter(each -> each.key().equals(change.key())))
                        .map(WatchEvent.Delete::revision)
                        .isSorted();
            }
        }
    }

    /** Half of the keys share a token. */
    private void writeLog() {
        log.clear();
        for (long revision = 1; revision <= REVISIONS; revision++) {
            long current = revision;
            IntStream.range(0, 10)
                    .filter(key -> random.nextBoolean())
                    .forEach(key -> log.add(new WatchEvent.Delete(
                            Bytes.utf8((key % 2 == 0 ? "{tag}" : "") + key), current, false, Optional.empty())));
        }
    }

    /** Returns the last id that the client got. */
    private String connect(String lastId, List<WatchEvent.Delete> received) {
        StreamPosition position = new StreamPosition();
        WatchCursor cursor = position.resume(lastId);
        String id = lastId;
        while (random.nextInt(4) > 0) {
            List<WatchEvent> batch = new ArrayList<>();
            cursor = advance(cursor, batch);
            position.add(batch, cursor);
            id = position.id();
            while (position.hasChanges()) {
                if (random.nextInt(3) == 0) {
                    return id;
                }
                received.add((WatchEvent.Delete) position.take());
                id = position.id();
            }
        }
        return id;
    }

    /** Does what a watch does for one batch: each range may split, and delivers up to two whole revisions. */
    private WatchCursor advance(WatchCursor cursor, List<WatchEvent> batch) {
        Map<TokenRange, Long> ranges = new HashMap<>();
        cursor.revisions().forEach((range, revision) -> {
            Token cut = new Token(random.nextLong());
            if (range.contains(cut) && random.nextInt(4) == 0) {
                ranges.put(new TokenRange(range.startExclusive(), cut), revision);
                ranges.put(new TokenRange(cut, range.endInclusive()), revision);
            } else {
                ranges.put(range, revision);
            }
        });
        ranges.replaceAll((range, from) -> {
            long to = Math.min(REVISIONS, from + random.nextInt(3));
            log.stream()
                    .filter(change -> range.contains(KeyHash.token(change.key().toByteArray())))
                    .filter(change -> from < change.revision() && change.revision() <= to)
                    .forEach(batch::add);
            return to;
        });
        Collections.shuffle(batch, random);
        return new WatchCursor(CLUSTER, ranges);
    }
}
