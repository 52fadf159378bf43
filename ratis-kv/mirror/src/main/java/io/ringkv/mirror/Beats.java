package io.ringkv.mirror;

import com.google.common.base.Ascii;
import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.MirrorStep;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** What a process reports about one mirror: that it lives, the lag, and any problem. Thread-safe. */
final class Beats {
    static final long MILLIS = 1_000;

    private static final int PROBLEM_CHARS = 600;

    private final MirrorTarget target;
    private final MirrorOptions options;
    private long sourceRevision;
    private OptionalLong equalNanos = OptionalLong.empty();
    private long timeline;
    private String problem = "";

    Beats(MirrorTarget target, MirrorOptions options) {
        this.target = target;
        this.options = options;
    }

    /** Notes the revision of the source, and returns whether it has gone back. */
    synchronized boolean see(Head head) {
        boolean hasGoneBack = head.revision() < sourceRevision;
        sourceRevision = head.revision();
        return hasGoneBack;
    }

    /** The mirror has all writes of a head that was read after this time. */
    synchronized void reach(Head head, long nanos) {
        // A source that is a mirror lags behind its own.
        long lagMillis = head.keyspace().hasMirror()
                ? options.wallClock().millis()
                        - KeyspaceMirrors.equalWallMillis(head.keyspace().getMirror())
                : 0;
        long equal = nanos - TimeUnit.MILLISECONDS.toNanos(Math.max(0, lagMillis));
        if (equalNanos.isEmpty() || equal - equalNanos.getAsLong() > 0) {
            equalNanos = OptionalLong.of(equal);
            approach(head);
        }
    }

    /** The mirror is about to apply the revisions up to this head. */
    synchronized void approach(Head head) {
        int count = head.keyspace().getTimelinesCount();
        timeline = count == 0 ? 0 : head.keyspace().getTimelines(count - 1).getId();
    }

    /**
     * Forgets what the mirror has reached, because its state may have been replaced. The shard keeps the last report.
     */
    synchronized void forget() {
        equalNanos = OptionalLong.empty();
    }

    synchronized String problem() {
        return problem;
    }

    /** Returns whether the problem is new. */
    synchronized boolean report(String text) {
        boolean isNew = !problem.equals(text);
        problem = text;
        return isNew;
    }

    static String shortened(String problem) {
        return Ascii.truncate(problem, PROBLEM_CHARS, "...");
    }

    /** @param nextMillis 0 to let any process claim the mirror at once */
    CompletableFuture<?> send(long id, long owner, long nextMillis) {
        return target.calls.mirror(
                id,
                MirrorStep.newBuilder()
                        .setOwner(owner)
                        .setBeat(beat(nextMillis))
                        .build(),
                target.random);
    }

    private synchronized KeyspaceMirror.Beat.Builder beat(long nextMillis) {
        KeyspaceMirror.Beat.Builder beat = KeyspaceMirror.Beat.newBuilder()
                .setSourceRevision(sourceRevision)
                .setNextMillis(nextMillis)
                .setProblem(shortened(problem));
        equalNanos.ifPresent(nanos -> {
            long wallMillis = options.wallClock().millis();
            long lagMillis = TimeUnit.NANOSECONDS.toMillis(options.clock().nanos() - nanos);
            beat.setLagMillis(lagMillis)
                    .setEqualWallMillis(wallMillis - lagMillis)
                    .setTimeline(timeline);
        });
        return beat;
    }
}
