package io.ringkv.auth;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.DeletionIds;
import io.ringkv.common.wire.Span;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Turns the steps of a deletion, which has many on many shards, into one entry of one audit log. Thread-safe.
 *
 * <p>Invariant: a step is dropped only when its own user says that the deletion has ended, after one leader has written
 * the entry. If the client dies first, each process logs the steps that it has seen, with the result INCOMPLETE.
 */
final class OpenDeletions {
    /** A client sends its next step at once, but the last of the other shards may need an election first. */
    static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    static final int DELETIONS_MAX = 1_024;

    private record Key(String user, long id) {}

    private static final class Open {
        final AuditLog.Event sender;
        final Span range;

        /** The keys of each step. A retry is answered with the same step again. */
        final Map<String, Long> steps = new HashMap<>();

        boolean isInDoubt;
        long heardNanos;

        Open(AuditLog.Event sender, Span range) {
            this.sender = sender;
            this.range = range;
        }
    }

    private final AuditLog log;
    private final NanoClock clock;

    /** In the order of their last steps. */
    private final Map<Key, Open> open = new LinkedHashMap<>();

    OpenDeletions(AuditLog log, NanoClock clock) {
        this.log = log;
        this.clock = clock;
    }

    /**
     * Takes a step that this process has answered.
     *
     * @param keys empty if the outcome is unknown
     * @param step its shard and revision
     */
    synchronized void step(AuditLog.Event sender, long id, Span range, OptionalLong keys, String step) {
        Key key = new Key(sender.user(), id);
        Open deletion = Objects.requireNonNullElseGet(open.remove(key), () -> new Open(sender, range));
        keys.ifPresent(count -> deletion.steps.put(step, count));
        deletion.isInDoubt |= keys.isEmpty();
        deletion.heardNanos = clock.nanos();
        open.put(key, deletion);
        logWhile(oldest -> open.size() > DELETIONS_MAX);
    }

    /**
     * Takes the end of a deletion, and returns whether this process had a step of it.
     *
     * @param keys the keys on all shards if this process writes the entry, and otherwise 0
     */
    synchronized boolean end(String user, long id, long keys) {
        Key key = new Key(user, id);
        Open deletion = open.remove(key);
        if (deletion != null) {
            write(key, deletion, OptionalLong.of(keys), "OK");
        }
        return deletion != null;
    }

    /** Logs the deletions whose clients have gone silent. */
    synchronized void logAbandoned() {
        logWhile(oldest -> clock.nanos() - oldest.heardNanos > SILENCE_NANOS);
    }

    /** Logs all open deletions, because the process ends. */
    synchronized void logAll() {
        logWhile(oldest -> true);
    }

    private void logWhile(Predicate<Open> isDue) {
        for (Iterator<Map.Entry<Key, Open>> rest = open.entrySet().iterator(); rest.hasNext(); ) {
            Map.Entry<Key, Open> oldest = rest.next();
            Open deletion = oldest.getValue();
            if (!isDue.test(deletion)) {
                return;
            }
            long keys =
                    deletion.steps.values().stream().mapToLong(Long::longValue).sum();
            if (keys == 0 && deletion.isInDoubt) {
                write(oldest.getKey(), deletion, OptionalLong.empty(), ErrorCode.OUTCOME_UNKNOWN.name());
            } else {
                write(oldest.getKey(), deletion, OptionalLong.of(keys), "INCOMPLETE");
            }
            rest.remove();
        }
    }

    private void write(Key key, Open deletion, OptionalLong keys, String result) {
        log.deletion(deletion.sender.with("with id " + DeletionIds.format(key.id), result), deletion.range, keys);
    }
}
