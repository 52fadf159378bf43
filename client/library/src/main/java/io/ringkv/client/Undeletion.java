package io.ringkv.client;

import com.google.common.collect.Lists;
import io.ringkv.client.Deletion.Outcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.rpc.VersionsResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * One run of {@link Deletion#undo}: reads the changes of the shards, and writes back what their deletions have removed.
 *
 * <p>Invariant: a key is written only if that deletion was its newest change, and only on the condition that it is still absent. So no
 * later write is lost, and a repetition does not bring back a key that was deleted again.
 */
final class Undeletion {
    /** Their bytes are bounded by the page that they come from. */
    private static final int KEYS_IN_FLIGHT = 512;

    private record Page(TokenRange tokens, long revision, long shardTimeMillis, long readNanos, ChangesResult result) {}

    private final Calls calls;
    private final RingKvClient client;
    private final Duration timeout;
    private final Duration ageMax;
    private final boolean dryRun;
    private final BiConsumer<Bytes, Outcome> outcomes;
    private final long startNanos;

    Undeletion(Calls calls, Duration timeout, Duration ageMax, boolean dryRun, BiConsumer<Bytes, Outcome> outcomes) {
        this.calls = calls;
        this.client = new ClusterClient(calls, null);
        this.timeout = timeout;
        this.ageMax = ageMax;
        this.dryRun = dryRun;
        this.outcomes = outcomes;
        this.startNanos = calls.nanos();
    }

    /** After a split, both halves continue where their parent stopped. */
    void restore(TokenRange tokens, ChangesOp.Builder changes) {
        Deque<Page> pages =
                new ArrayDeque<>(read(tokens, changes.setWithPrevious(true).build()));
        while (!pages.isEmpty()) {
            Page page = pages.remove();
            restore(page);
            if (page.result.getMore()) {
                pages.addAll(read(
                        page.tokens,
                        changes.setAfterRevision(page.revision)
                                .setSkip(page.result.getSkip())
                                .build()));
            }
        }
    }

    private void restore(Page page) {
        // The age counts at the start, so that a long run does not leave out its last keys.
        long startMillis = page.shardTimeMillis - TimeUnit.NANOSECONDS.toMillis(page.readNanos - startNanos);
        List<Change> deletions = page.result.getChangesList().stream()
                .filter(change -> change.getType() == ChangeType.CHANGE_TYPE_DELETE && change.hasPrevious())
                .filter(change ->
                        Duration.ofMillis(startMillis - change.getTimeMillis()).compareTo(ageMax) <= 0)
                .toList();
        for (List<Change> group : Lists.partition(deletions, KEYS_IN_FLIGHT)) {
            List<Outcome> results = BlockingRingKvClient.await(
                    Calls.all(group.stream()
                            .map(change -> restore(change, page.shardTimeMillis))
                            .toList()),
                    ErrorCode.OUTCOME_UNKNOWN);
            for (int i = 0; i < group.size(); i++) {
                outcomes.accept(Bytes.wrap(group.get(i).getEntry().getKey().toByteArray()), results.get(i));
            }
        }
    }

    private CompletableFuture<Outcome> restore(Change deletion, long shardTimeMillis) {
        KeyValue old = Replies.keyValue(deletion.getPrevious());
        KeyExpiry expiry = Replies.expiry(deletion.getPrevious(), shardTimeMillis);
        return versionsOf(old.key()).thenCompose(newest -> {
            if (newest.getFloor() >= deletion.getEntry().getModRevision()) {
                throw new RingKvException(ErrorCode.HISTORY_GONE, "A shard has dropped its history meanwhile");
            }
            if (newest.getChangesCount() == 0
                    || !newest.getChanges(0).getEntry().equals(deletion.getEntry())) {
                return Calls.done(Outcome.CHANGED);
            }
            if (expiry.remaining().filter(Duration::isZero).isPresent()) {
                return Calls.done(Outcome.EXPIRED);
            }
            return dryRun ? Calls.done(Outcome.RESTORED) : putIfAbsent(old, expiry);
        });
    }

    private CompletableFuture<VersionsResult> versionsOf(Bytes key) {
        return ClusterHistory.versions(
                calls,
                VersionsOp.newBuilder()
                        .setKey(Operations.view(key))
                        .setDeletions(true)
                        .build(),
                timeout);
    }

    private CompletableFuture<Outcome> putIfAbsent(KeyValue old, KeyExpiry expiry) {
        return client.compareAndSet(
                        old.key(),
                        Expectation.absent(),
                        old.value(),
                        new WriteOptions(timeout, Optional.empty(), expiry.toExpiry()))
                .handle((result, failure) -> {
                    ErrorCode code = failure == null ? result.refusal().orElse(ErrorCode.OK) : Calls.codeOf(failure);
                    if (code == ErrorCode.PERMISSION_DENIED && expiry.lease().isPresent()) {
                        return Outcome.DENIED;
                    }
                    return switch (code) {
                        case OK -> Outcome.RESTORED;
                        case KEY_EXISTS -> Outcome.CHANGED;
                        case LEASE_ENDED -> Outcome.EXPIRED;
                        default ->
                            throw failure == null
                                    ? RingKvException.builder(code).build()
                                    : Calls.reasonOf(failure);
                    };
                });
    }

    private List<Page> read(TokenRange tokens, ChangesOp changes) {
        return BlockingRingKvClient.await(
                calls.onShardsOf(
                        tokens,
                        timeout,
                        part -> calls.succeed(
                                OperationType.OPERATION_TYPE_CHANGES,
                                changes.toBuilder()
                                        .setRange(ShardMapMessages.toMessage(part))
                                        .build(),
                                part.endInclusive(),
                                timeout,
                                (reply, shard) -> new Page(
                                        part,
                                        reply.getRevision(),
                                        reply.getNumber(),
                                        calls.nanos(),
                                        ChangesResult.parseFrom(reply.getBody())))),
                ErrorCode.UNAVAILABLE);
    }
}
