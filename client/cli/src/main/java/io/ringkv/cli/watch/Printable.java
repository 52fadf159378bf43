package io.ringkv.cli.watch;

import io.ringkv.client.WatchBatch;
import io.ringkv.client.WatchCursor;
import io.ringkv.client.WatchEvent;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The part of a batch that a watch prints.
 *
 * @param cursor continues after these events and skips no other. If they end inside a revision, it repeats that
 *     revision
 * @param changes how many of the events are puts and deletes
 */
record Printable(List<WatchEvent> events, Optional<WatchCursor> cursor, long changes) {
    /**
     * Cuts a batch after a number of puts and deletes.
     *
     * @param wholeRevisions whether to exceed the limit rather than separate the changes of one revision
     */
    static Printable of(WatchBatch batch, long limit, boolean wholeRevisions) {
        List<WatchEvent> events = batch.events();
        WatchCursor cursor = batch.cursor().orElse(null);
        long changes = 0;
        int end = 0;
        for (; end < events.size(); end++) {
            WatchEvent event = events.get(end);
            if (changes >= limit
                    && !(wholeRevisions && cursor != null && sameRevision(events.get(end - 1), event, cursor))) {
                break;
            }
            changes += event instanceof WatchEvent.Put || event instanceof WatchEvent.Delete ? 1 : 0;
        }
        List<WatchEvent> rest = events.subList(end, events.size());
        return new Printable(events.subList(0, end), batch.cursor().map(after -> before(rest, after)), changes);
    }

    private static boolean sameRevision(WatchEvent one, WatchEvent other, WatchCursor cursor) {
        Change first = Change.of(one);
        Change second = Change.of(other);
        return first != null
                && second != null
                && first.revision() == second.revision()
                && rangeOf(first, cursor).equals(rangeOf(second, cursor));
    }

    private static WatchCursor before(List<WatchEvent> events, WatchCursor after) {
        Map<TokenRange, Long> revisions = new HashMap<>(after.revisions());
        for (WatchEvent event : events) {
            Change change = Change.of(event);
            if (change != null) {
                revisions.merge(rangeOf(change, after), change.revision() - 1, Math::min);
            }
        }
        return new WatchCursor(after.cluster(), revisions);
    }

    private static TokenRange rangeOf(Change change, WatchCursor cursor) {
        Token token = KeyHash.token(change.key().toByteArray());
        return cursor.revisions().keySet().stream()
                .filter(range -> range.contains(token))
                .findFirst()
                .orElseThrow();
    }
}
