package io.ringkv.server.batch;

import io.ringkv.common.time.NanoClock;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the entries of all shards of a server together, in rounds, and releases their replies together. The entries
 * of a round then share one frame to a follower, and its replies one frame to a client, whose next writes again arrive
 * together.
 *
 * <p>A round begins when the previous one has ended and {@link LingerPolicy} allows it. It ends when all its entries
 * are decided, or after a timeout, so that a slow shard delays the others only briefly. An entry that is large enough
 * is proposed at once, outside of any round.
 *
 * <p>Thread-safe. Batchers are called to propose and to reply without this object's lock.
 */
public final class GroupCommit {
    /** A round times out after twice the duration of the previous one, within these bounds. */
    private static final long TIMEOUT_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long TIMEOUT_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final BatchLimits limits;
    private final NanoClock clock;
    private final DelayTimer timer;
    private final Executor loop;

    /** Batchers with queued writes and no entry in flight. */
    private final Set<ShardBatcher> ready = new LinkedHashSet<>();

    private @Nullable Round round;
    private LingerPolicy linger;
    private long timeoutNanos = TIMEOUT_MIN_NANOS;
    private boolean scheduled;
    private boolean timerSet;
    private long timerNanos;

    /** @param loop runs a task after the event loop has handled the requests that have arrived */
    public GroupCommit(BatchLimits limits, NanoClock clock, DelayTimer timer, Executor loop) {
        this.limits = limits;
        this.clock = clock;
        this.timer = timer;
        this.loop = loop;
        this.linger = LingerPolicy.eager(clock.nanos());
    }

    /** The batcher has queued writes and no entry in flight. */
    void ready(ShardBatcher batcher) {
        synchronized (this) {
            ready.add(batcher);
        }
        schedule();
    }

    private void schedule() {
        synchronized (this) {
            if (scheduled) {
                return;
            }
            scheduled = true;
        }
        try {
            loop.execute(this::advance);
        } catch (RejectedExecutionException serverHasStopped) {
            advance();
        }
    }

    /** Ends the current round if it is over, then proposes what is due. */
    private void advance() {
        endRound().forEach(Runnable::run);
        List<ShardBatcher> alone = new ArrayList<>(0);
        Round begun;
        synchronized (this) {
            for (ShardBatcher batcher : ready) {
                if (batcher.hasLargeEntry()) {
                    alone.add(batcher);
                }
            }
            alone.forEach(ready::remove);
            begun = round == null ? beginRound() : null;
        }
        alone.forEach(batcher -> batcher.propose((applied, reply) -> reply.run()));
        if (begun != null) {
            begun.batchers.forEach(batcher -> batcher.propose(begun));
        }
    }

    /** Returns the replies that were held back; none while the round goes on. */
    private synchronized List<Runnable> endRound() {
        scheduled = false;
        Round current = round;
        if (current == null) {
            return List.of();
        }
        long now = clock.nanos();
        long took = now - current.beganNanos;
        if (current.undecided > 0 && took < timeoutNanos) {
            if (!ready.isEmpty() || !current.replies.isEmpty()) {
                wakeAfter(timeoutNanos - took, now);
            }
            return List.of();
        }
        round = null;
        // Counted before any caller sees its result: writes that arrive later belong to the callers' next round.
        int queued = queued(ready) + queued(current.batchers);
        linger = current.applied == 0
                ? LingerPolicy.eager(now)
                : LingerPolicy.afterRound(current.batchers.size(), current.applied, queued, took, limits, now);
        timeoutNanos = Math.max(TIMEOUT_MIN_NANOS, Math.min(TIMEOUT_MAX_NANOS, 2 * took));
        return current.replies;
    }

    private @Nullable Round beginRound() {
        long now = clock.nanos();
        long delay = linger.delayNanos(queued(ready), now);
        if (delay > LingerPolicy.NOW) {
            wakeAfter(delay, now);
            return null;
        }
        round = delay == LingerPolicy.NOTHING ? null : new Round(List.copyOf(ready), now);
        ready.clear();
        return round;
    }

    private static int queued(Iterable<ShardBatcher> batchers) {
        int writes = 0;
        for (ShardBatcher batcher : batchers) {
            writes += batcher.waiting();
        }
        return writes;
    }

    /** Has {@link #advance} run after this time at the latest. */
    private void wakeAfter(long delayNanos, long now) {
        long due = now + delayNanos;
        if (!timerSet || due - timerNanos < 0) {
            timerSet = true;
            timerNanos = due;
            timer.runAfter(delayNanos, () -> {
                synchronized (this) {
                    timerSet &= timerNanos != due;
                }
                schedule();
            });
        }
    }

    private final class Round implements ShardBatcher.Outcomes {
        private final List<ShardBatcher> batchers;
        private final long beganNanos;
        private final List<Runnable> replies = new ArrayList<>();
        private int undecided;
        private int applied;

        Round(List<ShardBatcher> batchers, long beganNanos) {
            this.batchers = batchers;
            this.beganNanos = beganNanos;
            this.undecided = batchers.size();
        }

        @Override
        @SuppressWarnings("ReferenceEquality")
        public void decided(int writes, Runnable reply) {
            boolean held;
            boolean last;
            synchronized (GroupCommit.this) {
                held = round == this;
                last = --undecided == 0;
                if (held) {
                    applied += writes;
                    replies.add(reply);
                    if (!last) {
                        long now = clock.nanos();
                        wakeAfter(Math.max(0, beganNanos + timeoutNanos - now), now);
                    }
                }
            }
            if (!held) {
                reply.run();
            } else if (last) {
                schedule();
            }
        }
    }
}
