package io.ringkv.client.operation;

import io.ringkv.client.connection.ClientLoop;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.session.Sessions;
import io.ringkv.client.session.ShardSession;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Gives each write its place in the session of its shard, in the order in which they came. A session has a bounded number of
 * unanswered writes; the others wait here. On the client's loop.
 *
 * <p>When more is asked than the shard can do, the oldest write is always one whose time is nearly over. Sent, it would cost the
 * shard as much as any other and end with an unknown outcome, and so would every one after it. So it is passed over, and fails as
 * OVERLOADED: not at once, but when its time is over, so that callers who ask again without a pause cannot take all of the loop.
 */
final class SequenceAllocator {

    /** A write that has waited is sent only if there is time for so many answers like the last. */
    private static final int ANSWERS_IN_TIME = 3;

    private static final Set<ErrorFamily> ANSWERS =
            Set.of(ErrorFamily.OK, ErrorFamily.NOT_FOUND, ErrorFamily.CONDITION_FAILED);

    private final ClientLoop loop;
    private final Sessions<PendingOperation> sessions;
    private final Consumer<PendingOperation> goOn;

    /** Sessions in which writes that wait are about to get their place. */
    private final Set<ShardSession<PendingOperation>> withRoom = new HashSet<>();

    private boolean isLettingIn;
    private boolean closed;

    /** @param goOn told of each write that waited and need not any more */
    SequenceAllocator(ClientLoop loop, Sessions<PendingOperation> sessions, Consumer<PendingOperation> goOn) {
        this.loop = loop;
        this.sessions = sessions;
        this.goOn = goOn;
    }

    /** Gives a write its place, if it has none; false if it has to wait for one. Reads need none. */
    boolean enter(PendingOperation operation, ShardRoute route) {
        if (!operation.request.isWrite()) {
            return true;
        }
        ShardSession<PendingOperation> session =
                sessions.of(route.id(), route.record().incarnation());
        if (operation.session != null) {
            return true;
        }
        boolean areOthersFirst = !isLettingIn && !session.waiting().isEmpty();
        if (session.window().isFull() || areOthersFirst) {
            operation.lastMessage = "As many writes to shard " + route.id() + " are unanswered as a session may have";
            session.waiting().add(operation);
            operation.waitingIn = session.waiting();
            return false;
        }
        operation.session = session;
        operation.sequence = session.window().take();
        operation.placedAtNanos = loop.clock().nanos();
        return true;
    }

    /** A write has ended like this, and gives its place back. */
    void leave(PendingOperation operation, ErrorCode code) {
        ShardSession<PendingOperation> session = operation.session;
        if (session == null) {
            return;
        }
        if (code.family() == ErrorFamily.OUTCOME_UNKNOWN) {
            session.leaveInDoubt();
        }
        if (ANSWERS.contains(code.family()) && operation.attempts == 1) {
            // One that was sent again may have waited for an election, which says nothing of the next.
            session.answeredAfter(loop.clock().nanos() - operation.placedAtNanos);
        }
        session.window().release(operation.sequence);
        if (!closed && !session.waiting().isEmpty() && withRoom.add(session)) {
            // Not at once: each of those that wait may end on the spot, and let the next one go on.
            loop.later(() -> letIn(session));
        }
    }

    private void letIn(ShardSession<PendingOperation> session) {
        withRoom.remove(session);
        isLettingIn = true;
        long now = loop.clock().nanos();
        for (PendingOperation next = session.pollReady(); next != null; next = session.pollReady()) {
            if (next.hasWaitedTooLong(now, ANSWERS_IN_TIME * session.answerNanos())) {
                passOver(next, session);
            } else {
                goOn.accept(next);
            }
        }
        isLettingIn = false;
    }

    private static void passOver(PendingOperation operation, ShardSession<PendingOperation> session) {
        session.passedOver().add(operation);
        operation.waitingIn = session.passedOver();
        operation.lastCode = ErrorCode.OVERLOADED;
        operation.lastRetryAfterMillis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(session.backlogNanos()));
    }

    /** Lets nobody in any more. */
    void close() {
        closed = true;
    }
}
