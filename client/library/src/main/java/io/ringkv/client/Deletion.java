package io.ringkv.client;

import com.google.common.collect.Lists;
import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.text.DurationText;
import io.ringkv.common.text.ListText;
import io.ringkv.common.wire.DeletionIds;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.UndoSize;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.DeletionsOp;
import io.ringkv.rpc.SnapshotRecord;
import io.ringkv.rpc.SnapshotRecord.Point;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Deleted keys that can be brought back as long as the shards have them in their history: those of one bulk deletion,
 * or all with a prefix. The methods block. Thread-safe.
 */
public final class Deletion {
    /** What {@link #undo} has done with a deleted key. */
    public enum Outcome {
        /** It has its value and expiry again, under a new revision. */
        RESTORED,
        /** It was written or deleted again after the deletion, perhaps by an earlier undo, and stays as it is. */
        CHANGED,
        /** Its TTL has passed, or its lease has ended. */
        EXPIRED,
        /** The user may not attach it to its lease. */
        DENIED,
        /** It was the key of a lock that is still held. Its holder has lost the lock, which is free. */
        LOCK
    }

    private static final int DELETIONS_NAMED = 10;
    private static final Span ALL_KEYS = Span.ofPrefix(ByteString.EMPTY);

    private final Calls calls;
    private final Duration timeout;
    private final DeletionWindow window;

    /** The id of the bulk deletion; 0 if this is all of the window. */
    private final long id;

    /** Whether the window begins where the history does, so that earlier deletions may be missing from it. */
    private final boolean isAllRetained;

    private Deletion(DeletionWindow window, long id, boolean isAllRetained) {
        this.calls = window.calls();
        this.timeout = window.timeout();
        this.window = window;
        this.id = id;
        this.isAllRetained = isAllRetained;
    }

    /**
     * Whether the history of each shard has room for its keys of a range. Reads the keys if a shard has more data than
     * room.
     */
    public static boolean fitsHistory(RingKvClient client, ScanRequest keys) {
        ShardMap map = client.blocking().shardMap();
        Map<ShardId, Long> room = new HashMap<>();
        if (!keys.span().isEmpty()) {
            List<DeletionSteps.Shard> shards = await(DeletionSteps.read(
                            (Calls) ShardCalls.of(client),
                            DeletionSteps.query(keys.span(), 0).setBeforeRevision(1),
                            keys.timeout()))
                    .shards();
            if (shards.stream()
                    .allMatch(shard ->
                            shard.result().getAllKeysBytes() <= shard.result().getRoomBytes())) {
                return true;
            }
            shards.forEach(shard -> room.put(
                    shardOf(map, shard.tokens().endInclusive()), shard.result().getRoomBytes()));
        }
        try (Scan scan = client.blocking().scan(keys.withKeysOnly(false))) {
            for (KeyValue entry : scan) {
                ShardId shard = shardOf(map, Operations.token(entry.key()));
                long left = room.getOrDefault(shard, Limits.MAX_HISTORY_BYTES)
                        - UndoSize.of(entry.key().size(), entry.value().size());
                if (left < 0) {
                    return false;
                }
                room.put(shard, left);
            }
        }
        return true;
    }

    private static ShardId shardOf(ShardMap map, Token token) {
        return Objects.requireNonNull(map.shardFor(token)).id();
    }

    /**
     * Lists the bulk deletions whose ranges overlap a prefix and that the user may read, oldest first. For an admin,
     * the empty prefix includes those in keyspaces.
     *
     * @param ageMax leaves out those that ended longer ago
     */
    public static List<DeletionRecord> list(RingKvClient client, Bytes prefix, Duration ageMax, Duration timeout) {
        DeletionWindow none = none(client, prefix, timeout);
        DeletionSteps steps = await(DeletionSteps.read(
                none.calls(), DeletionSteps.query(none.span(), 0).setKeyspaces(prefix.isEmpty()), timeout));
        Set<String> recent = steps.distinct().stream()
                .filter(step -> step.getAgeMillis() <= TimeUnit.MILLISECONDS.convert(ageMax))
                .map(step -> DeletionIds.format(step.getId()))
                .collect(Collectors.toSet());
        return steps.records().stream()
                .filter(record -> recent.contains(record.id()))
                .toList();
    }

    /**
     * Makes the shards keep deletions, and returns all with a prefix from now on, by any client. The timeout is that of
     * each request. {@link BulkDeletion} gives an id that has exactly the keys of one deletion.
     */
    public static Deletion begin(RingKvClient client, Bytes prefix, Duration timeout) {
        return new Deletion(none(client, prefix, timeout).fromNow(), 0, false);
    }

    /** Returns all deletions with a prefix that the shards have in their history, including those of single keys. */
    public static Deletion retained(RingKvClient client, Bytes prefix, Duration timeout) {
        return new Deletion(none(client, prefix, timeout).retained(), 0, true);
    }

    /**
     * Returns the deletion with the id of an {@link UndoOffer}, a {@link DeletionRecord} or {@link #id}, or throws
     * CURSOR_INVALID.
     */
    public static Deletion of(RingKvClient client, String id, Duration timeout) {
        OptionalLong recorded = DeletionIds.parse(id);
        if (recorded.isPresent()) {
            return new Deletion(none(client, Bytes.empty(), timeout), recorded.getAsLong(), false);
        }
        Calls calls = (Calls) ShardCalls.of(client);
        SnapshotRecord record = await(AsyncSnapshot.join(calls, id, timeout)).record();
        if (record.getPrefixesCount() != 1) {
            throw new RingKvException(ErrorCode.CURSOR_INVALID, "The id is not that of a deletion");
        }
        return new Deletion(new DeletionWindow(calls, record, timeout), 0, false);
    }

    private static DeletionWindow none(RingKvClient client, Bytes prefix, Duration timeout) {
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        return DeletionWindow.empty((Calls) ShardCalls.of(client), prefix, timeout);
    }

    /**
     * Returns this deletion without what is deleted from now on, and pins it for a minute against heavy writes.
     *
     * @throws RingKvException HISTORY_GONE if a shard has already dropped a part of it
     */
    public Deletion end() {
        return new Deletion(window.bounded().pinned(), id, isAllRetained);
    }

    /** A text for {@link #of}, which is safe in a shell. It grants no rights. */
    public String id() {
        return id == 0 ? window.id() : DeletionIds.format(id);
    }

    /** How long the shards keep a deletion that is made now, unless other writes fill their history first. */
    public Duration retention() {
        return id == 0
                ? window.retention()
                : Duration.ofMillis(steps(DeletionSteps.query(ALL_KEYS, id).setBeforeRevision(1))
                        .keepMillis());
    }

    /**
     * For a result of {@link #retained}: whether a shard has dropped the records of its oldest bulk deletions, so that
     * {@link #undo} cannot tell whether they had keys of the prefix. False for any other.
     */
    public boolean hasForgottenOlderOnes() {
        return isAllRetained
                && steps(DeletionSteps.query(window.span(), 0).setBeforeRevision(1))
                        .hasForgotten(window.span().tokens(), Long.MAX_VALUE);
    }

    /**
     * Brings back the deleted keys, one by one. It never overwrites a key, and is safe to repeat after any failure.
     *
     * @param ageMax ignores keys that were deleted longer ago. In the repetition of an undo that has failed within the
     *     last hour, it counts from the start of that one
     * @param dryRun whether to report the outcomes without writing; the right to use a lease is then not checked
     * @param outcomes is told of each deleted key, on the calling thread. It is told of none if no shard has a record
     *     of the id
     * @throws RingKvException HISTORY_GONE if the history lacks some of the keys. The others have then been restored,
     *     the message says why keys are missing, and the detail {@code missing} counts them. SAFETY_REFUSED, also in a
     *     dry run, if a shard has too many pins, or if a keyspace could take only a part of the keys and would lose the
     *     others from its history
     */
    public void undo(Duration ageMax, boolean dryRun, BiConsumer<Bytes, Outcome> outcomes) {
        Undeletion run = new Undeletion(calls, timeout, ageMax, dryRun, outcomes);
        if (id != 0) {
            DeletionSteps steps = steps(DeletionSteps.query(ALL_KEYS, id).setKeyspaces(true));
            if (steps.shards().stream().anyMatch(shard -> shard.result().getHasHiddenSteps())) {
                throw new RingKvException(
                        ErrorCode.PERMISSION_DENIED,
                        "The deletion has keys that the user may not read, so nothing was restored");
            }
            steps.distinct().stream()
                    .filter(step -> !step.getKeyspace().isEmpty())
                    .findFirst()
                    .ifPresentOrElse(
                            step -> undoInKeyspace(step, ageMax, dryRun, outcomes), () -> undoSteps(steps, run));
            return;
        }
        window.undo(run);
        if (isAllRetained) {
            checkNoneIsMissing(ageMax, run.runMillis(calls.nanos()));
        }
    }

    /**
     * Reads only the revisions of the deletion's steps, and compares the keys that it finds there with the recorded
     * number.
     */
    private void undoSteps(DeletionSteps steps, Undeletion run) {
        // If a shard has just dropped a step, the other steps are still restored.
        window.with(firstKeptSteps(steps)).whilePinned(id, run, AsyncSnapshot::renewWhatIsKept, () -> {
            for (DeletionSteps.Shard shard : steps.shards()) {
                Lists.reverse(shard.result().getStepsList()).stream()
                        .filter(DeletionSteps::isKept)
                        .forEach(step -> run.restore(shard.tokens(), step));
            }
        });
        Collection<DeletionStep> all = steps.distinct();
        long keys = DeletionSteps.keysOf(all.stream());
        if (run.seenKeys() < keys) {
            long missing = keys - run.seenKeys();
            throw missing(
                    missing,
                    missing + " of the " + keys
                            + " deleted keys cannot be brought back, unless an earlier undo has done so, because "
                            + reasonOf(all, steps));
        }
        if (all.stream().anyMatch(step -> steps.hasForgotten(Span.of(step).tokens(), step.getAgeMillis()))) {
            throw missing(0, "The deletion may have had more keys, but a shard has dropped its records of that time");
        }
    }

    private void undoInKeyspace(
            DeletionStep step, Duration ageMax, boolean dryRun, BiConsumer<Bytes, Outcome> outcomes) {
        if (step.getAgeMillis() > TimeUnit.MILLISECONDS.convert(ageMax)) {
            return;
        }
        KeyspaceUndeletion run = new KeyspaceUndeletion(calls, timeout, step, dryRun, outcomes);
        if (!DeletionSteps.isKept(step) || !run.restore()) {
            long missing = Math.max(0, step.getKeys() - run.seenKeys());
            RingKvException.Builder gone = RingKvException.builder(ErrorCode.HISTORY_GONE)
                    .sentence((missing > 0
                                    ? missing + " of the " + step.getKeys() + " deleted keys"
                                    : "The rest of the deleted keys")
                            + " cannot be brought back, because the keyspace " + step.getKeyspace()
                            + " has been compacted or deleted")
                    .advice("Restore a copy from an archive, with ringkv keyspace restore --revision "
                            + (step.getKeyspaceRevision() - 1))
                    .detail("keyspace", step.getKeyspace());
            // A keyspace does not count the keys of a large deletion.
            throw (step.getKeys() == 0 ? gone : gone.detail("missing", missing)).build();
        }
    }

    private static List<Point> firstKeptSteps(DeletionSteps steps) {
        return steps.shards().stream()
                .flatMap(shard -> Lists.reverse(shard.result().getStepsList()).stream()
                        .filter(DeletionSteps::isKept)
                        .limit(1)
                        .map(first -> Point.newBuilder()
                                .setTokens(ShardMapMessages.toMessage(shard.tokens()))
                                .setRevision(first.getRevision() - 1)
                                .build()))
                .toList();
    }

    /**
     * Fails if a bulk deletion of the prefix in that time lies before the window, or may have been forgotten. Without a
     * time, a forgotten one counts only if it is so recent that the history should have it.
     */
    private void checkNoneIsMissing(Duration ageMax, long runMillis) {
        DeletionSteps steps = steps(DeletionSteps.query(window.span(), 0));
        long askedMillis = TimeUnit.MILLISECONDS.convert(ageMax);
        long ageMaxMillis = LongMath.saturatedAdd(askedMillis, runMillis);
        Collection<DeletionStep> lost = steps.filter((tokens, step) ->
                        step.getAgeMillis() <= ageMaxMillis && !window.reachesBackTo(tokens, step.getRevision()))
                .distinct();
        if (!lost.isEmpty()) {
            long keys = DeletionSteps.keysOf(lost.stream());
            boolean isExact = lost.stream().allMatch(step -> window.span().covers(Span.of(step)));
            throw missing(
                    keys,
                    (isExact ? "" : "Up to ") + keys + " deleted keys cannot be brought back, because "
                            + reasonOf(lost, steps) + ". They belong to " + namesOf(lost)
                            + "; --since leaves out earlier deletions");
        }
        long coveredMillis =
                askedMillis == Long.MAX_VALUE ? LongMath.saturatedAdd(steps.keepMillis(), runMillis) : ageMaxMillis;
        if (steps.hasForgotten(window.span().tokens(), coveredMillis)) {
            throw missing(
                    0,
                    "More keys may have been deleted in that time, but a shard has dropped its records of it;"
                            + " a shorter --since leaves those out");
        }
    }

    /** The deletions of these steps, newest first. */
    private static String namesOf(Collection<DeletionStep> steps) {
        Map<Long, String> names = new LinkedHashMap<>();
        steps.stream()
                .sorted(Comparator.comparingLong(DeletionStep::getAgeMillis))
                .forEach(step -> names.putIfAbsent(
                        step.getId(),
                        DeletionIds.format(step.getId()) + " of " + Instant.ofEpochMilli(step.getWallTimeMillis())));
        return ListText.firstOf(List.copyOf(names.values()), DELETIONS_NAMED);
    }

    private static String reasonOf(Collection<DeletionStep> lost, DeletionSteps steps) {
        return lost.stream().anyMatch(step -> step.getValues() == DeletionStep.Values.VALUES_TOO_OLD)
                ? "the history keeps a deletion only for " + DurationText.format(Duration.ofMillis(steps.keepMillis()))
                : "the history has dropped them: its disk had no room for them and the changes since, or the shard was recovered";
    }

    private static RingKvException missing(long keys, String sentence) {
        return RingKvException.builder(ErrorCode.HISTORY_GONE)
                .sentence(sentence)
                .advice("Restore the rest from a backup, with ringkv backup restore --prefix")
                .detail("missing", keys)
                .build();
    }

    private DeletionSteps steps(DeletionsOp.Builder query) {
        return await(DeletionSteps.read(calls, query, timeout));
    }

    static <T> T await(CompletableFuture<T> call) {
        return BlockingRingKvClient.await(call, ErrorCode.UNAVAILABLE);
    }
}
