package io.ringkv.client;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.ringkv.client.Deletion.Outcome;
import io.ringkv.client.operation.ChangeCursor;
import io.ringkv.client.operation.KeyReturn;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.rpc.VersionsOp;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * One run of {@link Deletion#undo}: reads changes of the shards, and writes back what their deletions have removed.
 *
 * <p>Invariant: a key is written only if that deletion is the last thing that any request did to it. So no later write
 * is lost, and a repetition does not bring back a key that was deleted again. The shard checks that as it applies the
 * write.
 */
final class Undeletion {
    /** Their bytes are bounded by the page that they come from. */
    private static final int KEYS_IN_FLIGHT = 512;

    private record Page(
            TokenRange tokens, ChangeCursor end, long shardTimeMillis, long readNanos, ChangesResult result) {
        long ageOf(Change change) {
            return ExpiryTime.age(
                    shardTimeMillis - change.getTimeMillis(),
                    change.getWallTimeMillis() == 0 ? 0 : result.getWallTimeMillis() - change.getWallTimeMillis());
        }
    }

    private final Calls calls;
    private final Duration timeout;
    private final long ageMaxMillis;
    private final boolean dryRun;
    private final BiConsumer<Bytes, Outcome> outcomes;
    private final long startNanos;
    private long earlierMillis;
    private long seenKeys;
    private volatile boolean hasWritten;

    Undeletion(Calls calls, Duration timeout, Duration ageMax, boolean dryRun, BiConsumer<Bytes, Outcome> outcomes) {
        this.calls = calls;
        this.timeout = timeout;
        this.ageMaxMillis = TimeUnit.MILLISECONDS.convert(ageMax);
        this.dryRun = dryRun;
        this.outcomes = outcomes;
        this.startNanos = calls.nanos();
    }

    boolean isDryRun() {
        return dryRun;
    }

    long ageMaxMillis() {
        return ageMaxMillis;
    }

    /** Whether it has sent a write. */
    boolean hasWritten() {
        return hasWritten;
    }

    /** Notes that it continues a run which began so long ago. */
    void continueFrom(long millis) {
        earlierMillis = millis;
    }

    /** How long the undo has been running at this time, with the runs that it continues. */
    long runMillis(long nanos) {
        return earlierMillis + TimeUnit.NANOSECONDS.toMillis(nanos - startNanos);
    }

    /** The deleted keys that have an outcome, or were deleted too long ago. */
    long seenKeys() {
        return seenKeys;
    }

    /** Restores the keys of one step. Those that the history drops meanwhile do not count as seen. */
    void restore(TokenRange tokens, DeletionStep step) {
        try {
            restore(
                    tokens,
                    ChangesOp.newBuilder().setPrefix(true).setDeletions(true).setStep(step),
                    step.getRevision() - 1,
                    step.getRevision());
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.HISTORY_GONE) {
                throw e;
            }
        }
    }

    /**
     * Restores the keys that were deleted between two revisions. After a split, both halves continue where their parent
     * stopped.
     */
    void restore(TokenRange tokens, ChangesOp.Builder changes, long after, long through) {
        changes.setWithPrevious(true).setThroughRevision(through);
        Deque<Page> pages =
                new ArrayDeque<>(read(tokens, ChangeCursor.after(after).read(changes)));
        while (!pages.isEmpty()) {
            Page page = pages.remove();
            restore(page);
            if (page.result.getMore()) {
                pages.addAll(read(page.tokens, page.end.read(changes)));
            }
        }
    }

    private void restore(Page page) {
        // The age counts at the start, so that a long run does not leave out its last keys.
        long runMillis = runMillis(page.readNanos);
        List<Change> deletions = new ArrayList<>();
        Map<ByteString, Long> lastDeletions = new HashMap<>();
        for (Change change : page.result.getChangesList()) {
            if (change.getType() == ChangeType.CHANGE_TYPE_DELETE && change.hasPrevious()) {
                lastDeletions.put(change.getEntry().getKey(), change.getEntry().getModRevision());
                if (page.ageOf(change) - runMillis <= ageMaxMillis) {
                    deletions.add(change);
                } else {
                    seenKeys++;
                }
            }
        }
        for (List<Change> group : Lists.partition(deletions, KEYS_IN_FLIGHT)) {
            List<CompletableFuture<Outcome>> results = group.stream()
                    .map(change -> Objects.equals(
                                    lastDeletions.get(change.getEntry().getKey()),
                                    change.getEntry().getModRevision())
                            ? restore(change, page)
                            : Calls.done(Outcome.CHANGED))
                    .toList();
            try {
                BlockingRingKvClient.await(Calls.all(results), ErrorCode.OUTCOME_UNKNOWN);
            } finally {
                report(group, results);
            }
        }
    }

    /** Also after one write of a group has failed, the others may have been applied. */
    private void report(List<Change> group, List<CompletableFuture<Outcome>> results) {
        for (int i = 0; i < group.size(); i++) {
            if (results.get(i).isDone() && !results.get(i).isCompletedExceptionally()) {
                seenKeys++;
                outcomes.accept(
                        Bytes.wrap(group.get(i).getEntry().getKey().toByteArray()),
                        results.get(i).join());
            }
        }
    }

    private CompletableFuture<Outcome> restore(Change deletion, Page page) {
        KeyReturn rule = KeyReturn.of(
                deletion.getPrevious(),
                deletion.getTimeMillis() + page.ageOf(deletion),
                page.result.getWallTimeMillis());
        if (!dryRun && rule.verdict() == KeyReturn.Verdict.RETURNS) {
            return write(deletion, rule.expiry());
        }
        return isLastChange(deletion).thenCompose(isLast -> {
            if (!isLast) {
                return Calls.done(Outcome.CHANGED);
            }
            return switch (rule.verdict()) {
                case EXPIRED -> Calls.done(Outcome.EXPIRED);
                // A holder releases its lock by deleting the key on its own.
                case LOCK ->
                    deletion.getBulk() ? unlessLeaseEnded(deletion, Outcome.LOCK) : Calls.done(Outcome.CHANGED);
                case RETURNS -> unlessLeaseEnded(deletion, Outcome.RESTORED); // a dry run
            };
        });
    }

    private CompletableFuture<Outcome> unlessLeaseEnded(Change deletion, Outcome outcome) {
        ByteString lease = deletion.getPrevious().getLease();
        return lease.isEmpty()
                ? Calls.done(outcome)
                : new Leases(calls, timeout)
                        .find(LeaseId.of(lease))
                        .thenApply(found -> found.isPresent() ? outcome : Outcome.EXPIRED);
    }

    private CompletableFuture<Boolean> isLastChange(Change deletion) {
        VersionsOp newest = VersionsOp.newBuilder()
                .setNewestOnly(true)
                .setKey(deletion.getEntry().getKey())
                .setDeletions(true)
                .build();
        return ClusterHistory.versions(calls, newest, timeout).thenApply(versions -> {
            if (versions.getFloor() >= deletion.getEntry().getModRevision()) {
                throw new RingKvException(ErrorCode.HISTORY_GONE, "A shard has dropped its history meanwhile");
            }
            return versions.getChangesCount() > 0
                    && versions.getChanges(0).getEntry().equals(deletion.getEntry())
                    && !versions.getDeletedAgain();
        });
    }

    private CompletableFuture<Outcome> write(Change deletion, Optional<Expiry> expiry) {
        hasWritten = true;
        Entry old = deletion.getPrevious();
        TxnWrite.Builder put = TxnWrite.newBuilder()
                .setUndoesRevision(deletion.getEntry().getModRevision())
                .setItem(Operations.create(old.getKey(), old.getValue()));
        TxnWrite write = expiry.map(given -> Operations.expiring(put, given)).orElseGet(put::build);
        return Commit.run(calls, List.of(), List.of(), List.of(write), null, timeout, new KeyClaim(calls, false))
                .thenApply(outcome -> {
                    RingKvException refusal = outcome.failure();
                    if (refusal == null) {
                        return Outcome.RESTORED;
                    }
                    if (refusal.code() == ErrorCode.PERMISSION_DENIED
                            && !old.getLease().isEmpty()) {
                        return Outcome.DENIED;
                    }
                    return switch (refusal.code()) {
                        case KEY_EXISTS -> Outcome.CHANGED;
                        case LEASE_ENDED -> Outcome.EXPIRED;
                        default -> throw refusal;
                    };
                });
    }

    private List<Page> read(TokenRange tokens, ChangesOp changes) {
        return Deletion.await(calls.onShardsOf(
                tokens,
                timeout,
                part -> calls.succeed(
                        OperationType.OPERATION_TYPE_CHANGES,
                        changes.toBuilder()
                                .setRange(ShardMapMessages.toMessage(part))
                                .build(),
                        part.endInclusive(),
                        timeout,
                        (reply, shard) -> {
                            ChangesResult page = ChangesResult.parseFrom(reply.getBody());
                            return new Page(
                                    part, ChangeCursor.after(reply, page), reply.getNumber(), calls.nanos(), page);
                        })));
    }
}
