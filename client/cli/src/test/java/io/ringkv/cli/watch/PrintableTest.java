package io.ringkv.cli.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.WatchBatch;
import io.ringkv.client.WatchCursor;
import io.ringkv.client.WatchEvent;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A watch that stops inside a batch must neither skip an event nor stay where it is. */
final class PrintableTest {
    private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 2));
    private static final WatchBatch BATCH = new WatchBatch(
            List.of(change("a", 5), change("a", 5), change("a", 8), change("b", 8), change("b", 9)),
            Optional.of(cursor(20, 30)),
            true);

    @Test
    void theCursorStopsBeforeTheFirstEventThatIsLeftOut() {
        assertCut(Printable.of(BATCH, 1, false), 1, cursor(4, 7));
        assertCut(Printable.of(BATCH, 4, false), 4, cursor(20, 8));
        assertCut(Printable.of(BATCH, 5, false), 5, cursor(20, 30));
    }

    @Test
    void completesARevisionButNotTheSameRevisionOfAnotherShard() {
        assertCut(Printable.of(BATCH, 1, true), 2, cursor(7, 7));
        assertCut(Printable.of(BATCH, 3, true), 3, cursor(20, 7));
    }

    private static void assertCut(Printable part, int events, WatchCursor cursor) {
        assertThat(part.events()).isEqualTo(BATCH.events().subList(0, events));
        assertThat(part.changes()).isEqualTo(events);
        assertThat(part.cursor()).contains(cursor);
    }

    private static WatchEvent change(String key, long revision) {
        return new WatchEvent.Delete(Bytes.utf8(key), revision, false, Optional.empty());
    }

    private static WatchCursor cursor(long ofA, long ofB) {
        Token a = KeyHash.token(Bytes.utf8("a").toByteArray());
        Token b = KeyHash.token(Bytes.utf8("b").toByteArray());
        return new WatchCursor(CLUSTER, Map.of(new TokenRange(b, a), ofA, new TokenRange(a, b), ofB));
    }
}
