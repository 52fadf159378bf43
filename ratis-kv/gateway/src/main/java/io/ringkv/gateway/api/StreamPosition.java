package io.ringkv.gateway.api;

import io.ringkv.client.WatchCursor;
import io.ringkv.client.WatchEvent;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.gateway.kv.Store;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Gives each change of a watch an event id of its own; the client library has a cursor only for a whole batch.
 *
 * <p>Invariant: a watch that resumes at {@link #id} yields exactly the changes that {@link #take} has not returned. The
 * id is a cursor, followed by the revisions that are sent in part. The changes of one revision are sent in the order of
 * their keys' hashes, so one hash says how far that has come, however the shards divide the range later.
 */
final class StreamPosition {
    private static final int WORD_DIGITS = 16;

    /** The changes of this revision and range up to this hash have been sent. */
    private record Partial(TokenRange range, long revision, long hash) {}

    private record Change(WatchEvent event, TokenRange range, long revision, long hash) {}

    private final List<Partial> partials = new ArrayList<>();
    private final Deque<Change> changes = new ArrayDeque<>();
    private final Map<TokenRange, Long> sent = new HashMap<>();
    private @Nullable WatchCursor batchEnd;

    /**
     * Moves to the position of an event id, and returns the cursor for the watch.
     *
     * @throws RingKvException CURSOR_INVALID
     */
    WatchCursor resume(String id) {
        String[] parts = id.strip().split("\\.", -1);
        for (int i = 1; i < parts.length; i++) {
            if (!parts[i].matches("[0-9a-f]{64}")) {
                throw new RingKvException(ErrorCode.CURSOR_INVALID, "The watch cursor is not the id of an event");
            }
            TokenRange range = new TokenRange(new Token(word(parts[i], 0)), new Token(word(parts[i], 1)));
            partials.add(new Partial(range, word(parts[i], 2), word(parts[i], 3)));
        }
        return WatchCursor.parse(parts[0]);
    }

    private static long word(String digits, int index) {
        return HexFormat.fromHexDigitsToLong(digits, index * WORD_DIGITS, (index + 1) * WORD_DIGITS);
    }

    /** Takes the puts and deletes of a batch with its cursor, after all earlier changes have been sent. */
    void add(List<WatchEvent> events, WatchCursor end) {
        Map<TokenRange, List<Change>> byRange = new HashMap<>();
        for (WatchEvent event : events) {
            byte[] key = JsonHistory.keyOf(event).toByteArray();
            Token token = KeyHash.token(key);
            long revision = JsonHistory.revisionOf(event);
            long hash = Store.hash(key);
            if (partials.stream()
                    .noneMatch(part -> part.range.contains(token) && part.revision == revision && hash <= part.hash)) {
                TokenRange range = end.revisions().keySet().stream()
                        .filter(each -> each.contains(token))
                        .findFirst()
                        .orElseThrow();
                byRange.computeIfAbsent(range, first -> new ArrayList<>())
                        .add(new Change(event, range, revision, hash));
            }
        }
        batchEnd = end;
        sent.clear();
        end.revisions().forEach((range, revision) -> {
            List<Change> own = byRange.getOrDefault(range, new ArrayList<>());
            own.sort(Comparator.comparingLong(Change::revision).thenComparingLong(Change::hash));
            changes.addAll(own);
            sent.put(range, own.isEmpty() ? revision : own.get(0).revision - 1);
        });
    }

    boolean hasChanges() {
        return !changes.isEmpty();
    }

    /** Whether the next change was made by the same shard under the same revision as this one. */
    boolean continuesRevisionOf(WatchEvent taken) {
        Change next = changes.peekFirst();
        return next != null
                && next.revision == JsonHistory.revisionOf(taken)
                && next.range.contains(KeyHash.token(JsonHistory.keyOf(taken).toByteArray()));
    }

    /** Returns the next change, and moves past it. */
    WatchEvent take() {
        Change change = changes.removeFirst();
        Change next = changes.peekFirst();
        if (next == null || !next.range.equals(change.range)) {
            sent.put(change.range, Objects.requireNonNull(end().revisions().get(change.range)));
        } else {
            sent.put(change.range, next.revision - 1);
            if (next.revision == change.revision) {
                partials.removeIf(part -> part.range.equals(change.range));
                partials.add(new Partial(change.range, change.revision, change.hash));
            }
        }
        return change.event;
    }

    /** The event id of this position. Call {@link #add} first. */
    String id() {
        partials.removeIf(part -> sent.entrySet().stream()
                .noneMatch(range ->
                        part.range.contains(range.getKey().endInclusive()) && range.getValue() < part.revision));
        return new WatchCursor(end().cluster(), sent)
                + partials.stream().map(StreamPosition::format).collect(Collectors.joining());
    }

    private static String format(Partial part) {
        return LongStream.of(
                        part.range.startExclusive().bits(),
                        part.range.endInclusive().bits(),
                        part.revision,
                        part.hash)
                .mapToObj(HexFormat.of()::toHexDigits)
                .collect(Collectors.joining("", ".", ""));
    }

    private WatchCursor end() {
        return Objects.requireNonNull(batchEnd);
    }
}
