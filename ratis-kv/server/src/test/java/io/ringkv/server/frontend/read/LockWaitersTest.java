package io.ringkv.server.frontend.read;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.AwaitLockOp;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class LockWaitersTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("lock");

    private final Deque<Runnable> woken = new ArrayDeque<>();
    private final LockWaiters queues = new LockWaiters(woken::add);
    private final List<String> turns = new ArrayList<>();
    private final Set<String> disconnected = new HashSet<>();
    private boolean isHeld = true;
    private long revision = 1;
    private long nanos;

    /** A request that is executed as the frontend does it. */
    private final class Waiter {
        final LockWaiters.Poll poll;

        Waiter(String ticket, AwaitLockOp.Builder operation) {
            poll = new LockWaiters.Poll(
                    operation.setKey(KEY).build(),
                    ByteString.copyFromUtf8(ticket),
                    () -> !disconnected.contains(ticket),
                    now -> false,
                    this::execute);
        }

        void execute() {
            assertThat(queues.join(poll, nanos)).isTrue();
            poll.hasTurn = poll.isFirst && !isHeld;
            if (!queues.executed(poll, revision, true) && poll.hasTurn) {
                turns.add(poll.ticket.toStringUtf8());
            }
        }
    }

    private static AwaitLockOp.Builder again(String ticket) {
        return AwaitLockOp.newBuilder().setWaitMillis(1000).setTicket(ByteString.copyFromUtf8(ticket));
    }

    private void enqueue(String... tickets) {
        for (String ticket : tickets) {
            new Waiter(ticket, again("")).execute();
            new Waiter(ticket, again(ticket)).execute();
        }
    }

    private int runWoken() {
        int count = 0;
        for (; !woken.isEmpty(); count++) {
            woken.remove().run();
        }
        return count;
    }

    private int setHeld(boolean held) {
        isHeld = held;
        queues.changed(KEY, ++revision);
        return runWoken();
    }

    private void pass(long time) {
        nanos += time;
        queues.sweep(nanos);
        runWoken();
    }

    @Test
    void eachReleaseWakesOneWaiterInOrder() {
        enqueue("a", "b", "c");
        for (int i = 1; i <= 3; i++) {
            assertThat(setHeld(false)).isOne();
            assertThat(turns).hasSize(i);
            setHeld(true);
        }
        assertThat(turns).containsExactly("a", "b", "c");
        pass(LockWaiters.PLACE_NANOS);
        assertThat(queues.isEmpty()).isTrue();
    }

    @Test
    void aWaiterThatLostTheKeyToAnUnqueuedClientStaysFirst() {
        enqueue("a", "b");
        setHeld(false);
        setHeld(true);
        new Waiter("a", again("a")).execute();
        setHeld(false);
        assertThat(turns).containsExactly("a", "a");
    }

    @Test
    void silentWaitersLoseTheirPlacesTogether() {
        enqueue("a", "b", "c");
        pass(LockWaiters.PLACE_NANOS / 2);
        enqueue("d");
        setHeld(false);
        pass(LockWaiters.PLACE_NANOS / 2);
        assertThat(turns).containsExactly("a", "d");
    }

    @Test
    void waitersThatLeftDisconnectedOrTriedOnceDelayNobody() {
        enqueue("a", "b");
        new Waiter("c", AwaitLockOp.newBuilder()).execute();
        enqueue("d");
        new Waiter("a", again("a").setLeave(true)).execute();
        disconnected.add("b");
        setHeld(false);
        assertThat(turns).containsExactly("d");
    }

    @Test
    void aNewLeaderRestoresTheOrderFromTheTickets() {
        isHeld = false;
        List.of("c", "a", "b").forEach(ticket -> new Waiter(ticket, again(ticket)).execute());
        pass(LockWaiters.REBUILD_NANOS);
        assertThat(turns).containsExactly("a");
    }

    @Test
    void aReleaseBetweenReadingAndParkingIsNotMissed() {
        new Waiter("a", again("")).execute();
        Waiter slow = new Waiter("a", again("a"));
        queues.join(slow.poll, nanos);
        setHeld(false);
        assertThat(queues.executed(slow.poll, revision - 1, true)).isTrue();
        runWoken();
        assertThat(turns).containsExactly("a");
    }
}
