package io.ringkv.client;

import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.DeletionIds;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.DeletionsOp;
import io.ringkv.rpc.DeletionsResult;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the shards have recorded of bulk deletions, as DELETIONS returns it. Both halves of a split have the steps of
 * their parent.
 */
record DeletionSteps(List<Shard> shards) {
    /** Covers the time between a step's entry and the start of the clock with which its client measures its age. */
    private static final long AGE_SLACK_MILLIS = 2_000;

    /** The pages of one shard together. */
    record Shard(TokenRange tokens, DeletionsResult result) {}

    /** Identifies a step among those of all shards. */
    private record Origin(int shard, long revision, int range) {
        static Origin of(DeletionStep step) {
            return new Origin(step.getShard(), step.getRevision(), step.getRange());
        }
    }

    /** Asks for the steps of one deletion, or with 0 of all, in a span. */
    static DeletionsOp.Builder query(Span span, long id) {
        return DeletionsOp.newBuilder().setSpan(span.toMessage(span.tokens())).setId(id);
    }

    /** The same for a deletion that this client has begun at this time. */
    static DeletionsOp.Builder query(Calls calls, Span span, long id, long sinceNanos) {
        return query(span, id)
                .setMaxAgeMillis(TimeUnit.NANOSECONDS.toMillis(calls.nanos() - sinceNanos) + AGE_SLACK_MILLIS);
    }

    static CompletableFuture<DeletionSteps> read(Calls calls, DeletionsOp.Builder query, Duration timeout) {
        return read(
                        calls,
                        query.build(),
                        ShardMapMessages.fromMessage(query.getSpan().getTokens()),
                        timeout)
                .thenApply(DeletionSteps::new);
    }

    static CompletableFuture<List<Shard>> read(Calls calls, DeletionsOp query, TokenRange tokens, Duration timeout) {
        return calls.onShardsOf(tokens, timeout, part -> {
            DeletionsOp.Builder own = query.toBuilder();
            own.getSpanBuilder().setTokens(ShardMapMessages.toMessage(part));
            return readPages(calls, own, part, DeletionsResult.newBuilder(), timeout);
        });
    }

    private static CompletableFuture<Shard> readPages(
            Calls calls,
            DeletionsOp.Builder query,
            TokenRange tokens,
            DeletionsResult.Builder earlier,
            Duration timeout) {
        return calls.succeed(
                        OperationType.OPERATION_TYPE_DELETIONS,
                        query.build(),
                        tokens.endInclusive(),
                        timeout,
                        (reply, shard) -> DeletionsResult.parseFrom(reply.getBody()))
                .thenCompose(page -> page.getNextRevision() == 0
                        ? Calls.done(new Shard(tokens, earlier.mergeFrom(page).build()))
                        : readPages(
                                calls,
                                query.setBeforeRevision(page.getNextRevision()),
                                tokens,
                                earlier.mergeFrom(page),
                                timeout));
    }

    /** Each step once. If one half of a split has dropped its values, that is the copy which counts. */
    Collection<DeletionStep> distinct() {
        Map<Origin, DeletionStep> steps = new LinkedHashMap<>();
        for (Shard shard : shards) {
            shard.result
                    .getStepsList()
                    .forEach(step -> steps.merge(Origin.of(step), step, (one, other) -> isKept(one) ? other : one));
        }
        return steps.values();
    }

    /** Only the steps that pass a test, which is given the tokens of their shard. */
    DeletionSteps filter(BiPredicate<TokenRange, DeletionStep> test) {
        return new DeletionSteps(shards.stream()
                .map(shard -> new Shard(
                        shard.tokens,
                        shard.result.toBuilder()
                                .clearSteps()
                                .addAllSteps(shard.result.getStepsList().stream()
                                        .filter(step -> test.test(shard.tokens, step))
                                        .toList())
                                .build()))
                .toList());
    }

    static boolean isKept(DeletionStep step) {
        return step.getValues() == DeletionStep.Values.VALUES_KEPT;
    }

    static long keysOf(Stream<DeletionStep> steps) {
        return steps.mapToLong(DeletionStep::getKeys).sum();
    }

    /** The shortest time for which one of the shards keeps a change. */
    long keepMillis() {
        return shards.stream()
                .mapToLong(shard -> shard.result.getKeepMillis())
                .min()
                .orElse(0);
    }

    /** Whether a shard with some of these tokens has removed a step that is at most this old. */
    boolean hasForgotten(TokenRange tokens, long ageMillis) {
        return shards.stream()
                .anyMatch(shard -> shard.tokens.intersects(tokens)
                        && shard.result.hasForgottenAgeMillis()
                        && shard.result.getForgottenAgeMillis() <= ageMillis);
    }

    /** The deletions, oldest first. */
    List<DeletionRecord> records() {
        Map<List<Object>, List<DeletionStep>> deletions = distinct().stream()
                .collect(Collectors.groupingBy(step -> List.<Object>of(step.getId(), Span.of(step))));
        return deletions.values().stream()
                .map(this::recordOf)
                .sorted(Comparator.comparing(DeletionRecord::time)
                        .thenComparing(DeletionRecord::id)
                        .thenComparing(DeletionRecord::start))
                .toList();
    }

    private DeletionRecord recordOf(List<DeletionStep> steps) {
        DeletionStep first = Collections.max(steps, Comparator.comparingLong(DeletionStep::getAgeMillis));
        boolean isCounted = first.getKeys() > 0;
        long missing = isCounted || isKept(first) ? keysOf(steps.stream().filter(step -> !isKept(step))) : -1;
        return new DeletionRecord(
                DeletionIds.format(first.getId()),
                first.getUser(),
                first.getKeyspace(),
                Bytes.wrap(first.getStart().toByteArray()),
                Bytes.wrap(first.getEnd().toByteArray()),
                isCounted ? keysOf(steps.stream()) : -1,
                Instant.ofEpochMilli(first.getWallTimeMillis()),
                missing,
                Duration.ofMillis(
                        missing != 0 || !first.getKeyspace().isEmpty()
                                ? 0
                                : Math.max(0, keepMillis() - first.getAgeMillis())));
    }

    /** Whether the deletion whose steps these are, and which has just deleted this many keys, can be undone. */
    UndoOffer offer(long id, long keys) {
        for (Shard shard : shards) {
            List<DeletionStep> steps = shard.result.getStepsList();
            if (!steps.stream().allMatch(DeletionSteps::isKept)
                    || steps.stream().mapToLong(DeletionStep::getBytes).sum() > shard.result.getRoomBytes()) {
                return UndoOffer.refused(
                        id,
                        "the deleted values exceed the " + shard.result.getRoomBytes()
                                + " bytes of history for which a shard's disk has room");
            }
        }
        Collection<DeletionStep> steps = distinct();
        long leftMillis = keepMillis()
                - steps.stream().mapToLong(DeletionStep::getAgeMillis).max().orElse(0);
        if (keysOf(steps.stream()) < keys || leftMillis <= 0) {
            return UndoOffer.refused(id, "the shards' history no longer has its beginning");
        }
        return new UndoOffer(Optional.of(DeletionIds.format(id)), Duration.ofMillis(leftMillis), Optional.empty());
    }

    /** The answer if the shards cannot be asked after a deletion. */
    static UndoOffer unknownOffer(long id, Throwable failure) {
        return UndoOffer.refused(
                id, "a shard has not said whether it keeps the deleted values (" + Calls.codeOf(failure) + ")");
    }

    /** A random id for a deletion. Call it on the event loop. */
    static long newId(Calls calls) {
        return calls.core().random().nextLong() | 1;
    }
}
