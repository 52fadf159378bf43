package io.ringkv.gateway.net;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.memory.MemoryAccount;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The unanswered calls of one connection. Calls that share a key run in the order of their arrival, a call without keys
 * runs alone, and all others run concurrently. Replies leave in the order of arrival.
 *
 * <p>The size of a read's result is not known in advance. If a result does not fit, it is dropped, and the call is run
 * again when it is the oldest. Later calls on its keys have not started, so the order holds.
 *
 * <p>Used on the connection's event loop.
 */
final class Pipeline {
    /** At this size of its requests and replies, a connection stops reading. */
    static final int CONNECTION_BYTES = 4 << 20;

    /** Charged for the objects of a call. */
    private static final int CALL_BYTES = 1 << 10;

    private final int depth;
    private final Protocol protocol;
    private final MemoryAccount account;
    private final EventExecutor loop;
    private final Runnable wake;
    private final Deque<Slot> slots = new ArrayDeque<>();
    private final Deque<Slot> ready = new ArrayDeque<>();
    private final Map<Bytes, Slot> lastByKey = new HashMap<>();
    private long heldBytes;
    private volatile boolean closed;

    /** @param wake schedules calls of {@link #start} and {@link #poll} */
    Pipeline(int depth, Protocol protocol, MemoryAccount account, EventExecutor loop, Runnable wake) {
        this.depth = depth;
        this.protocol = protocol;
        this.account = account;
        this.loop = loop;
        this.wake = wake;
    }

    boolean isEmpty() {
        return slots.isEmpty();
    }

    boolean hasRoom() {
        Slot last = slots.peekLast();
        return last == null || (slots.size() < depth && heldBytes < CONNECTION_BYTES && !last.keys.isEmpty());
    }

    /** Whether the oldest call waits for memory. */
    boolean isStalled() {
        return !slots.isEmpty() && slots.getFirst().postponed;
    }

    void add(GatewayCall call, long requestBytes) {
        Slot slot = new Slot(call, requestBytes + call.parsedBytes() + CALL_BYTES);
        for (Bytes key : slot.keys) {
            Slot earlier = lastByKey.put(key, slot);
            if (earlier != null && earlier != slot) {
                earlier.followers.add(slot);
                slot.awaited++;
                if (slot.keys.size() == 1 && earlier.keys.size() == 1) {
                    call.follow(earlier.call);
                }
            }
        }
        slot.postponed = slot.keys.isEmpty() && !slots.isEmpty();
        if (slot.awaited == 0 && !slot.postponed) {
            ready.add(slot);
        }
        slots.add(slot);
        slot.hold(slot.requestBytes);
    }

    /** Runs the calls that wait for nothing. */
    void start() {
        Slot first = slots.peekFirst();
        if (first != null && first.postponed && account.allows(first.wantedBytes)) {
            first.postponed = false;
            first.run();
        }
        while (!ready.isEmpty()) {
            ready.removeFirst().run();
        }
    }

    /** Removes the oldest call if it has ended, and returns its reply. */
    byte @Nullable [] poll() {
        if (slots.isEmpty() || slots.getFirst().reply == null) {
            return null;
        }
        Slot first = slots.removeFirst();
        first.hold(0);
        return first.reply;
    }

    /** Answers the oldest call, which {@linkplain #isStalled waits for memory}, with an error. */
    void refuseFirst(RingKvException reason) {
        Slot first = slots.getFirst();
        first.postponed = false;
        first.finish(first.refusal(reason));
    }

    /** Drops the calls that have not started. Running ones keep their memory until they end. */
    void close() {
        closed = true;
        slots.stream().filter(slot -> !slot.running).forEach(slot -> slot.hold(0));
        slots.clear();
        ready.clear();
        lastByKey.clear();
    }

    private final class Slot implements Reservation {
        final GatewayCall call;
        final List<Bytes> keys;
        final long requestBytes;
        final List<Slot> followers = new ArrayList<>(0);
        int awaited;
        long bytes;
        long wantedBytes;
        boolean running;
        boolean refused;
        boolean postponed;
        byte @Nullable [] reply;

        Slot(GatewayCall call, long requestBytes) {
            this.call = call;
            this.keys = call.keys();
            this.requestBytes = requestBytes;
        }

        void hold(long total) {
            heldBytes += total - bytes;
            account.add(total - bytes);
            bytes = total;
        }

        @Override
        public void need(long neededBytes) {
            if (!reserve(neededBytes)) {
                throw new RingKvException(ErrorCode.OVERLOADED, "The gateway has no memory for the reply");
            }
        }

        @Override
        public boolean isAbandoned() {
            return closed;
        }

        @Override
        public boolean tryAdd(long moreBytes) {
            if (closed || !account.allows(moreBytes)) {
                return false;
            }
            if (running) {
                hold(bytes + moreBytes);
            }
            // Between the calls of a stream, the connection charges the bytes a little later.
            return running || moreBytes <= MemoryAccount.ALLOWANCE_BYTES;
        }

        private boolean reserve(long neededBytes) {
            long more = requestBytes + neededBytes - bytes;
            if (more <= 0 || neededBytes <= CALL_BYTES) {
                return true;
            }
            boolean fits = slots.peekFirst() == this || heldBytes + more <= CONNECTION_BYTES;
            if (closed || !fits || !account.allows(more)) {
                refused = true;
                wantedBytes = neededBytes;
                return false;
            }
            hold(bytes + more);
            return true;
        }

        void run() {
            running = true;
            refused = false;
            CompletableFuture<byte[]> result;
            try {
                result = call.run(this);
            } catch (RuntimeException e) {
                result = CompletableFuture.failedFuture(e);
            }
            var unused = result.whenComplete((encoded, failure) -> {
                byte[] answer = failure == null ? encoded : refusal(Failures.of(failure));
                if (loop.inEventLoop()) {
                    ended(answer);
                } else {
                    loop.execute(() -> ended(answer));
                }
            });
        }

        byte[] refusal(RingKvException reason) {
            byte[] one = protocol.refusal(reason);
            ByteBuffer all = ByteBuffer.allocate(call.requests() * one.length);
            while (all.hasRemaining()) {
                all.put(one);
            }
            return all.array();
        }

        private void ended(byte[] answer) {
            running = false;
            if (closed) {
                hold(0);
            } else if (refused || (call.isRead() && !reserve(answer.length))) {
                postponed = true;
                hold(requestBytes);
                wake.run();
            } else {
                finish(answer);
            }
        }

        void finish(byte[] answer) {
            reply = answer;
            hold(requestBytes + answer.length);
            keys.forEach(key -> lastByKey.remove(key, this));
            for (Slot follower : followers) {
                if (--follower.awaited == 0) {
                    ready.add(follower);
                }
            }
            wake.run();
        }
    }
}
