package io.ringkv.mirror;

import io.ringkv.client.backup.Waits;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.mirror.plan.PromotionPlan.Step;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs promotions in step, because their clients move together: no source is fenced while another is still compared,
 * and none refuses renewals while another is still drained. Behind the fence, the others do not wait for a keyspace
 * whose shard is lost.
 */
final class Lockstep {
    /** If no keyspace has advanced for so long, it asks which shards still answer. */
    private static final long STALL_MILLIS = 2_000;

    /** How long the keyspaces that have opened wait for the undo of those that were left behind. */
    private static final long UNDO_MILLIS = 1_000;

    private final List<Promotion> all;
    private final Workers workers;
    private final Supplier<Set<String>> unanswered;
    private final Map<Promotion, CompletableFuture<Void>> stages = new LinkedHashMap<>();
    private Set<String> lost = Set.of();

    /** @param unanswered asks both clusters, and names the keyspaces that need a shard which does not answer */
    Lockstep(List<Promotion> all, Workers workers, Supplier<Set<String>> unanswered) {
        this.all = all;
        this.workers = workers;
        this.unanswered = unanswered;
    }

    /** Blocks. Returns false if the thread was interrupted, which undoes the promotions that have not opened. */
    boolean run() {
        try {
            advance(Step.APPROACH);
            awaitAll();
            advance(Step.FENCE);
            awaitAll();
            advance(Step.OPEN);
            awaitAnswering();
            advance(Step.END);
            awaitAnswering();
            if (!stages.values().stream().allMatch(CompletableFuture::isDone)) {
                undo(new RingKvException(ErrorCode.UNAVAILABLE, "A shard of this keyspace has stopped answering"));
                Waits.result(whenAllEnd().completeOnTimeout(null, UNDO_MILLIS, TimeUnit.MILLISECONDS));
            }
            return true;
        } catch (RingKvException interruption) {
            var unused = Thread.interrupted();
            undo(interruption);
            awaitAll();
            return false;
        } finally {
            workers.stop();
        }
    }

    /** Lets each promotion go on to this step when it has ended its present stage. */
    private void advance(Step until) {
        // Those with leases go last, so that their holders are refused for the shortest time.
        all.stream()
                .sorted(Comparator.comparing(Promotion::hasLeases))
                .forEach(promotion -> stages.put(
                        promotion,
                        stages.getOrDefault(promotion, CompletableFuture.allOf())
                                .thenRunAsync(() -> promotion.runUntil(until), workers.quick(promotion.name()))));
    }

    private void undo(RingKvException cause) {
        workers.stop();
        stages.clear();
        all.forEach(promotion -> promotion.interrupt(cause));
        advance(Step.END);
    }

    private CompletableFuture<Void> whenAllEnd() {
        return CompletableFuture.allOf(stages.values().toArray(CompletableFuture<?>[]::new));
    }

    private void awaitAll() {
        Waits.result(whenAllEnd());
        requireNotInterrupted();
    }

    /**
     * Waits for all keyspaces but those of lost shards. If no other has anything to gain by that, it waits for those
     * too.
     */
    private void awaitAnswering() {
        Semaphore ended = new Semaphore(0);
        for (CompletableFuture<Void> stage : stages.values()) {
            var unused = stage.whenComplete((done, failure) -> ended.release());
        }
        try {
            while (stages.entrySet().stream()
                    .anyMatch(each -> !each.getValue().isDone()
                            && !lost.contains(each.getKey().name()))) {
                if (ended.tryAcquire(STALL_MILLIS, TimeUnit.MILLISECONDS)) {
                    ended.drainPermits();
                } else {
                    Set<String> names = unanswered.get();
                    lost = all.stream().allMatch(each -> names.contains(each.name())) ? Set.of() : names;
                }
            }
        } catch (InterruptedException e) {
            throw Futures.interrupted(e);
        }
        stages.values().stream().filter(CompletableFuture::isDone).forEach(Waits::result);
        requireNotInterrupted();
    }

    private static void requireNotInterrupted() {
        if (Thread.currentThread().isInterrupted()) {
            throw new RingKvException(ErrorCode.CLIENT_CLOSED, "The command was interrupted");
        }
    }
}
