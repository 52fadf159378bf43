package io.ringkv.etcd.keyspace;

import io.grpc.Status;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.admission.Admission;
import io.ringkv.admission.WaitReason;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.fairness.FairShares;
import io.ringkv.fairness.Work;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The one place where the requests of a keyspace wait in a thread of the port. A request leaves when the keyspace's
 * rate, its share, its requests in flight and its bytes in flight allow. Waiting is better than a refusal, after which
 * the client would try again at once. Confined to the port's event loop.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The requests of one {@link Line} leave in their order, and no line waits behind another.
 *   <li>A request that is refused or cancelled has left the queue at once, and is never sent.
 *   <li>The waiting requests are bounded by the port's memory, which their calls hold.
 * </ul>
 */
public final class AdmissionQueue {
    /**
     * All keyspaces of a shard share the session of the port's client. Writes that the shard holds back would fill its
     * window, and stop those of the others. So beside other keyspaces, one has this many of a kind in flight.
     */
    static final int SENT_MAX = Limits.SESSION_WINDOW / 8;

    /** The client has 16 calls to the managers in flight, and its queue for further ones cannot drop a caller. */
    private static final int MANAGER_CALLS_MAX = 16;

    /** From this size, a write counts towards the bytes in flight. A shard queues only a few MiB for one client. */
    private static final int LARGE_BYTES = 1 << 10;

    /** The calls that wait for the rate hold memory that other keyspaces need. */
    private static final long RATE_BYTES_MAX = 4 << 20;

    private static final int CALL_BYTES = 1 << 10;

    /** Beside other keyspaces, the refusals of a flood of small calls leave this far apart. */
    private static final long REFUSAL_NANOS = 4_000_000;

    private static final long REFUSAL_WAIT_NANOS_MAX = 500_000_000;

    private enum Line {
        /** Calls that need a permit. With one, they join the line of their kind. */
        RATE(WaitReason.RATE),
        READS(WaitReason.SHARE),
        WATCHES(WaitReason.SHARE),
        WRITES(WaitReason.REQUESTS),
        LARGE_WRITES(WaitReason.BYTES),
        /**
         * The further writes of an admitted lock call. They are never refused, because a waiter must withdraw its key.
         */
        LOCK_WRITES(WaitReason.REQUESTS),
        MANAGER_CALLS(WaitReason.REQUESTS),
        RENEWALS(WaitReason.REQUESTS),
        DEFERRABLE(WaitReason.SHARE),
        REFUSALS(WaitReason.SHARE),
        LEASE_READS(WaitReason.REQUESTS),
        DESCRIPTIONS(WaitReason.REQUESTS);

        /** Why a request that its share does not hold back waits here. */
        final WaitReason reason;

        Line(WaitReason reason) {
            this.reason = reason;
        }

        static Line of(Work work) {
            return switch (work.kind()) {
                case READ, OTHER -> READS;
                case WATCH -> WATCHES;
                case WRITE -> isLarge(work) ? LARGE_WRITES : WRITES;
                case MANAGERS -> MANAGER_CALLS;
                case RENEWAL -> RENEWALS;
                case DEFERRABLE -> DEFERRABLE;
                case LEASE -> LEASE_READS;
                case DESCRIPTION -> DESCRIPTIONS;
            };
        }
    }

    /** The requests that wait in one line. */
    private static final class Waiting {
        final Set<Ticket> tickets = new LinkedHashSet<>();
        long bytes;

        /**
         * The number of the last ticket that its share let pass at once. Those before it need wait no longer either.
         */
        long paidNumber;

        Ticket first() {
            return tickets.iterator().next();
        }
    }

    private final Admission admission;
    private final FairShares shares;
    private final String keyspace;
    private final RatePermits permits;
    private final EventExecutor loop;

    /** Has only the lines in which a request waits. */
    private final Map<Line, Waiting> lines = new EnumMap<>(Line.class);

    private final Map<Work.Kind, Integer> inFlight = new EnumMap<>(Work.Kind.class);
    private long bytesInFlight;
    private long lastNumber;
    private long nextRefusalNanos;
    private boolean isAdvanceDue;
    private @Nullable Future<?> shareTimer;
    private long shareTimerNanos;

    AdmissionQueue(Admission admission, String keyspace, RatePermits permits, EventExecutor loop) {
        this.admission = admission;
        this.shares = admission.inPorts();
        this.keyspace = keyspace;
        this.permits = permits;
        this.loop = loop;
        this.nextRefusalNanos = nanos();
    }

    /** Queues a request to which the keyspace's rate does not apply. */
    public Ticket enter(Work work, Duration timeout) {
        Ticket ticket = new Ticket(work, timeout);
        queueForShare(ticket);
        return ticket;
    }

    /** Queues a call that needs a permit of the rate. It is refused if the calls of a whole second are waiting. */
    public Ticket enterAtRate(Work work, Duration timeout) {
        int rate = permits.perSecond();
        Waiting earlier = lines.get(Line.RATE);
        if (rate == 0 || (earlier == null && permits.tryTake(this::advance))) {
            return enter(work, timeout);
        }
        Ticket ticket = new Ticket(work, timeout);
        if (earlier != null && (earlier.tickets.size() >= rate || earlier.bytes >= RATE_BYTES_MAX)) {
            ticket.refuse(WaitReason.RATE);
        } else {
            ticket.join(Line.RATE, WaitReason.RATE);
        }
        return ticket;
    }

    /** Queues a further write of a lock call, which waits only for room in flight. */
    public Ticket enterLockWrite(Work work) {
        Ticket ticket = new Ticket(work, Duration.ZERO);
        queue(ticket, Line.LOCK_WRITES, 0);
        return ticket;
    }

    /**
     * Queues the answer to a refused call. Beside other keyspaces, such answers are paced even without a limit, because
     * the callers would try again at once, and gain nothing by it. The turn is decided within half of the timeout.
     */
    public Ticket enterRefusal(int bytes, Duration timeout) {
        Ticket ticket = new Ticket(new Work(keyspace, Work.Kind.DEFERRABLE, bytes), timeout);
        long now = nanos();
        long waitNanos = 0;
        if (shares.protectsOthers(now)) {
            long shareNanos = shares.admit(ticket.work, Long.MAX_VALUE, now);
            waitNanos = Math.min(Math.max(shareNanos, nextRefusalNanos - now), REFUSAL_WAIT_NANOS_MAX);
            nextRefusalNanos = now + waitNanos + REFUSAL_NANOS * ticket.work.cost() / Work.REQUEST;
        }
        queue(ticket, Line.REFUSALS, waitNanos);
        return ticket;
    }

    /**
     * Counts watch events that were sent. Returns true if more may follow now, and otherwise runs the callback when
     * they may.
     */
    boolean sent(long cost, Runnable resume) {
        long waitNanos = shares.sent(keyspace, cost, nanos());
        if (waitNanos > 0) {
            admission.waited(keyspace, WaitReason.SHARE, waitNanos);
            var unused = loop.schedule(resume, waitNanos, TimeUnit.NANOSECONDS);
        }
        return waitNanos == 0;
    }

    private void queueForShare(Ticket ticket) {
        long now = nanos();
        if (ticket.work.kind().isExempt()) {
            shares.noteActive(keyspace, now);
        }
        long waitNanos = shares.admit(ticket.work, ticket.timeoutNanos - ticket.waitedNanos, now);
        if (waitNanos == FairShares.REFUSED) {
            ticket.refuse(WaitReason.SHARE);
        } else {
            queue(ticket, Line.of(ticket.work), waitNanos);
        }
    }

    private void queue(Ticket ticket, Line line, long shareNanos) {
        if (shareNanos == 0 && !lines.containsKey(line) && hasRoom(ticket.work)) {
            ticket.admit();
            return;
        }
        Waiting waiting = ticket.join(line, shareNanos > 0 ? WaitReason.SHARE : line.reason);
        ticket.paidNanos = ticket.joinedNanos + shareNanos;
        if (shareNanos == 0) {
            waiting.paidNumber = ticket.number;
        }
        advanceSoon();
    }

    private static boolean isLarge(Work work) {
        return work.kind() == Work.Kind.WRITE && work.bytes() >= LARGE_BYTES;
    }

    private boolean hasRoom(Work work) {
        if (isLarge(work) && bytesInFlight > 0 && bytesInFlight + work.bytes() > KeyspaceMessages.MAX_REQUEST_BYTES) {
            return false;
        }
        int sent = inFlight.getOrDefault(work.kind(), 0);
        return switch (work.kind()) {
            case READ, OTHER, WATCH, DEFERRABLE -> true;
            case WRITE -> isBelow(sent, SENT_MAX, Integer.MAX_VALUE);
            case MANAGERS -> isBelow(sent, MANAGER_CALLS_MAX * 3 / 4, MANAGER_CALLS_MAX);
            // One stream can keep any number of these coming, and a newcomer must not find them all queued before it.
            case RENEWAL, LEASE, DESCRIPTION -> isBelow(sent, SENT_MAX, Limits.SESSION_WINDOW);
        };
    }

    private boolean isBelow(int sent, int besideOthersMax, int aloneMax) {
        return sent < besideOthersMax || (sent < aloneMax && !shares.isShared(nanos()));
    }

    private void count(Work work, int change) {
        inFlight.merge(work.kind(), change, Integer::sum);
        bytesInFlight += isLarge(work) ? (long) change * work.bytes() : 0;
    }

    /** In a later task, so that requests that fail at once do not send each other recursively. */
    private void advanceSoon() {
        if (!lines.isEmpty() && !isAdvanceDue) {
            isAdvanceDue = true;
            loop.execute(() -> {
                isAdvanceDue = false;
                advance();
            });
        }
    }

    private void advance() {
        for (Waiting calls = lines.get(Line.RATE);
                calls != null && permits.tryTake(this::advance);
                calls = lines.get(Line.RATE)) {
            Ticket permitted = calls.first();
            permitted.leave();
            queueForShare(permitted);
        }
        for (Ticket next = next(); next != null; next = next()) {
            next.leave();
            next.admit();
        }
    }

    /** The oldest request that may leave now. Sets the timer for those that their share holds back. */
    private @Nullable Ticket next() {
        long now = nanos();
        Ticket oldest = null;
        for (Waiting waiting : lines.values()) {
            Ticket first = waiting.first();
            if (first.line == Line.RATE) {
                continue;
            }
            if (first.number > waiting.paidNumber && first.paidNanos - now > 0) {
                advanceAt(first.paidNanos, now);
            } else if (hasRoom(first.work) && (oldest == null || first.number < oldest.number)) {
                oldest = first;
            }
        }
        return oldest;
    }

    private void advanceAt(long atNanos, long nowNanos) {
        if (shareTimer != null) {
            if (atNanos - shareTimerNanos >= 0) {
                return;
            }
            shareTimer.cancel(false);
        }
        Runnable due = () -> {
            shareTimer = null;
            advance();
        };
        shareTimerNanos = atNanos;
        shareTimer = loop.schedule(due, atNanos - nowNanos, TimeUnit.NANOSECONDS);
    }

    private long nanos() {
        return admission.clock().nanos();
    }

    /** The place of one request. Once it has its turn, it must end with {@link #send} or {@link #finish}. */
    public final class Ticket {
        private final Work work;
        private final long timeoutNanos;
        private final CompletableFuture<Boolean> turn = new CompletableFuture<>();

        /** Null unless it is waiting. */
        private @Nullable Line line;

        private @Nullable Future<?> expiry;
        private WaitReason reason = WaitReason.SHARE;
        private WaitReason longestReason = WaitReason.SHARE;
        private long number;
        private long joinedNanos;
        private long paidNanos;
        private long waitedNanos;
        private boolean isInFlight;

        private Ticket(Work work, Duration timeout) {
            this.work = work;
            this.timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
        }

        public Work work() {
            return work;
        }

        /** Completes when the request may go on. Fails with OVERLOADED if that would be too late. */
        public CompletableFuture<?> turn() {
            return turn;
        }

        /** How long it has waited, once its turn is decided. */
        public long waitedNanos() {
            return waitedNanos;
        }

        /** The reason of its longest wait. */
        public WaitReason reason() {
            return longestReason;
        }

        /** Takes the request out of the queue, if it is still waiting. */
        public void cancel() {
            if (line != null) {
                leave();
                turn.completeExceptionally(Status.CANCELLED.asRuntimeException());
                advanceSoon();
            }
        }

        /**
         * Uses the turn for a request to the shard or the managers, and charges the keyspace when that has ended.
         *
         * @param sent may differ from the ticket's work, which was estimated before the call was parsed
         * @param laterCost finds the cost that a reply reveals; it gets null after a failure
         */
        public <T> CompletableFuture<T> send(
                Work sent, Supplier<CompletableFuture<T>> request, ToLongFunction<@Nullable T> laterCost) {
            long sentNanos = nanos();
            CompletableFuture<T> result;
            try {
                result = request.get();
            } catch (RuntimeException e) {
                result = CompletableFuture.failedFuture(e);
            }
            return result.whenComplete((reply, failure) -> {
                long now = nanos();
                release();
                shares.finished(sent, laterCost.applyAsLong(reply), now - sentNanos, now);
            });
        }

        /** Ends a turn in which nothing was sent to the shard. Does nothing if the request never had its turn. */
        public void finish() {
            if (isInFlight) {
                release();
                shares.finished(new Work(keyspace, Work.Kind.OTHER, work.bytes()), 0, 0, nanos());
            }
        }

        private void admit() {
            isInFlight = true;
            count(work, 1);
            turn.complete(true);
        }

        private void release() {
            isInFlight = false;
            count(work, -1);
            advanceSoon();
        }

        private void refuse(WaitReason why) {
            admission.refused(keyspace, why);
            turn.completeExceptionally(new RingKvException(ErrorCode.OVERLOADED, why.refusal()));
        }

        private Waiting join(Line joined, WaitReason why) {
            line = joined;
            reason = why;
            number = ++lastNumber;
            joinedNanos = nanos();
            Waiting waiting = lines.computeIfAbsent(joined, first -> new Waiting());
            waiting.tickets.add(this);
            waiting.bytes += CALL_BYTES + work.bytes();
            if (joined != Line.LOCK_WRITES) {
                // Under a lasting overload, a line that used the whole timeout would send each request too late. The
                // rate's line is short, and a burst of large writes or of new users is allowed to take long.
                long leftNanos = timeoutNanos - waitedNanos;
                boolean isPatient = joined == Line.RATE || joined == Line.LARGE_WRITES || joined == Line.MANAGER_CALLS;
                expiry = loop.schedule(this::expire, isPatient ? leftNanos : leftNanos / 2, TimeUnit.NANOSECONDS);
            }
            return waiting;
        }

        private void expire() {
            leave();
            refuse(reason);
            advanceSoon();
        }

        private void leave() {
            lines.computeIfPresent(line, (left, waiting) -> {
                waiting.tickets.remove(this);
                waiting.bytes -= CALL_BYTES + work.bytes();
                return waiting.tickets.isEmpty() ? null : waiting;
            });
            line = null;
            if (expiry != null) {
                expiry.cancel(false);
            }
            long nanos = nanos() - joinedNanos;
            longestReason = nanos > waitedNanos ? reason : longestReason;
            waitedNanos += nanos;
            admission.waited(keyspace, reason, nanos);
        }
    }
}
