package io.ringkv.client.operation;

import io.ringkv.client.connection.ClientLoop;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.session.Sessions;
import io.ringkv.client.session.ShardSession;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.wire.Opcode;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Assigns each write a sequence number in the session of its shard, in arrival order. A session has a bounded number of
 * outstanding writes; the others wait here. Runs on the client's event loop.
 *
 * <p>Under overload, the oldest queued write is always close to its deadline. Sending it would cost the shard as much
 * as any other write and end with an unknown outcome, and so would every write after it. Such a write is shed instead
 * and fails with OVERLOADED. It fails at its deadline, not immediately, so that callers that retry without a pause
 * cannot monopolize the event loop.
 */
final class SequenceAllocator {

    /** A queued write is sent only if its remaining time is at least this many times the latency of the last reply. */
    private static final int LATENCY_FACTOR = 3;

    /** A shard has room for a whole window of smaller writes. */
    private static final int LARGE_BYTES_MIN = 2 << 10;

    private static final Set<Opcode> PLAIN_WRITES =
            Set.of(Opcode.PUT, Opcode.COMPARE_AND_SET, Opcode.BATCH, Opcode.IDEMPOTENT);

    private static final Set<ErrorFamily> ANSWERS =
            Set.of(ErrorFamily.OK, ErrorFamily.NOT_FOUND, ErrorFamily.CONDITION_FAILED);

    private final ClientLoop loop;
    private final Sessions<PendingOperation> sessions;
    private final Consumer<PendingOperation> resume;

    /** Sessions whose waiting writes are about to be admitted. */
    private final Set<ShardSession<PendingOperation>> withRoom = new HashSet<>();

    private boolean isAdmitting;
    private boolean closed;

    /** @param resume called for each write that no longer has to wait */
    SequenceAllocator(ClientLoop loop, Sessions<PendingOperation> sessions, Consumer<PendingOperation> resume) {
        this.loop = loop;
        this.sessions = sessions;
        this.resume = resume;
    }

    /** Assigns a sequence number to a write that needs one. Returns false if the write must wait. Reads need none. */
    boolean enter(PendingOperation operation, ShardRoute route) {
        if (!operation.request.isWrite()) {
            return true;
        }
        ShardSession<PendingOperation> session =
                sessionOf(route, operation.request.claim() > OperationRequest.UNCLAIMED);
        ShardSession<PendingOperation> former = operation.session;
        if (former != null && (former == session || operation.doubtful || operation.reserved)) {
            return true;
        }
        withdraw(operation);
        int largeBytes = largeBytesOf(operation);
        Set<PendingOperation> queue = largeBytes > 0 ? session.waitingLarge() : session.waiting();
        boolean areOthersFirst = !isAdmitting && !queue.isEmpty();
        if (session.window().isFull() || areOthersFirst || (largeBytes > 0 && !session.hasRoomForLarge())) {
            operation.lastMessage =
                    "The session on shard " + route.id() + " has reached its limit of outstanding writes";
            queue.add(operation);
            operation.waitingIn = queue;
            return false;
        }
        operation.session = session;
        session.addLargeBytes(largeBytes);
        operation.sequence = session.window().take();
        operation.placedAtNanos = loop.clock().nanos();
        return true;
    }

    /**
     * The size of a write that must wait for other large ones; otherwise 0. A transaction must not, because they may
     * wait for its locks. The etcd port has a window for each keyspace.
     */
    private static int largeBytesOf(PendingOperation operation) {
        int bytes = operation.request.body().size();
        return bytes >= LARGE_BYTES_MIN
                        && !operation.reserved
                        && PLAIN_WRITES.contains(Opcode.of(operation.request.type()))
                ? bytes
                : 0;
    }

    /**
     * Takes back the sequence number of a write whose key a split has moved, because it would hold back the session's
     * window, and so the writes to the half that stays. A write in doubt keeps its number, which the child has
     * inherited.
     */
    void withdraw(PendingOperation operation) {
        ShardSession<PendingOperation> session = operation.session;
        if (session != null && !operation.doubtful && !operation.reserved) {
            operation.session = null;
            session.addLargeBytes(-largeBytesOf(operation));
            release(session, operation.sequence);
        }
    }

    /** Releases the sequence number of a write that completed with the given code. */
    void leave(PendingOperation operation, ErrorCode code) {
        ShardSession<PendingOperation> session = operation.session;
        if (session == null) {
            return;
        }
        if (code.family() == ErrorFamily.OUTCOME_UNKNOWN) {
            session.leaveInDoubt();
        }
        if (ANSWERS.contains(code.family()) && operation.attempts == 1) {
            // A retried write may have waited for an election, so its latency does not predict the next one.
            session.answeredAfter(loop.clock().nanos() - operation.placedAtNanos);
        }
        session.addLargeBytes(-largeBytesOf(operation));
        release(session, operation.sequence);
    }

    ShardSession<PendingOperation> sessionOf(ShardRoute route, boolean claimed) {
        return sessions.of(route.id(), route.record().incarnation(), claimed);
    }

    void release(ShardSession<PendingOperation> session, long sequence) {
        session.window().release(sequence);
        if (!closed && !(session.waiting().isEmpty() && session.waitingLarge().isEmpty()) && withRoom.add(session)) {
            // Deferred to avoid deep recursion: each waiting write may complete immediately and resume the next.
            loop.later(() -> admitWaiting(session));
        }
    }

    private void admitWaiting(ShardSession<PendingOperation> session) {
        withRoom.remove(session);
        isAdmitting = true;
        long now = loop.clock().nanos();
        for (PendingOperation next = session.pollReady(); next != null; next = session.pollReady()) {
            if (next.hasWaitedTooLong(now, LATENCY_FACTOR * session.answerNanos())) {
                shed(next, session);
            } else {
                resume.accept(next);
            }
        }
        isAdmitting = false;
    }

    private static void shed(PendingOperation operation, ShardSession<PendingOperation> session) {
        session.shedWrites().add(operation);
        operation.waitingIn = session.shedWrites();
        operation.lastCode = ErrorCode.OVERLOADED;
        operation.lastRetryAfterMillis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(session.backlogNanos()));
    }

    /** Stops admitting writes. */
    void close() {
        closed = true;
    }
}
