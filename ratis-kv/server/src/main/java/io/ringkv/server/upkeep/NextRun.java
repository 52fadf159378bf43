package io.ringkv.server.upkeep;

import java.util.concurrent.CompletableFuture;

/** When a task of {@link ShardUpkeep} is to run again. */
enum NextRun {
    /** More work may be due. */
    AT_ONCE,
    /** With the next tick. */
    LATER;

    static NextRun atOnceIf(boolean hasMore) {
        return hasMore ? AT_ONCE : LATER;
    }

    /** The result of a run that has found nothing to do. */
    static CompletableFuture<NextRun> nothingDue() {
        return CompletableFuture.completedFuture(LATER);
    }
}
