package io.ringkv.bench;

import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Sends puts of 1 KiB and gets in turn. At a fixed rate, a call's latency counts from when it was due, so a stall delays many calls. */
final class OpenLoop {
    private static final int KEYS = 20_000;
    private static final int VALUE_BYTES = 1 << 10;

    /** The limit of RingKV's client. gRPC has none, and would fill the heap during an overload. */
    private static final int UNANSWERED_MAX = 16_384;

    private final Exception notSent =
            new IllegalStateException("not sent: " + UNANSWERED_MAX + " calls are unanswered");

    private final Target target;
    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong unanswered = new AtomicLong();

    /** The keys that gets may ask for. A slot has the first key until its own has been written. */
    private final AtomicReferenceArray<Bytes> written = new AtomicReferenceArray<>(KEYS);

    OpenLoop(Target target) {
        this.target = target;
        Bytes first = Bytes.utf8("key/first");
        target.put(first, first).join();
        IntStream.range(0, KEYS).forEach(slot -> written.set(slot, first));
    }

    /** Sends calls at a fixed rate until the end. Does not wait for their replies. */
    void atRate(double perSecond, Phase phase, Future<?> end) {
        long began = System.nanoTime();
        for (long sent = 0; !end.isDone(); sent++) {
            long due = began + (long) (sent * 1e9 / perSecond);
            while (due - System.nanoTime() > 0) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            send(due, phase, () -> {});
        }
    }

    /** Keeps so many calls in flight until the end, and returns how many it has sent. */
    long saturate(int callers, Phase phase, Future<?> end) {
        long before = calls.get();
        Semaphore idle = new Semaphore(callers);
        while (!end.isDone()) {
            idle.acquireUninterruptibly();
            send(System.nanoTime(), phase, idle::release);
        }
        return calls.get() - before;
    }

    void awaitReplies() {
        while (unanswered.get() > 0) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    private void send(long dueNanos, Phase phase, Runnable ended) {
        if (unanswered.get() >= UNANSWERED_MAX) {
            phase.add(System.nanoTime() - dueNanos, notSent);
            ended.run();
            return;
        }
        unanswered.incrementAndGet();
        // A client whose queue is full throws.
        var unused = CompletableFuture.completedFuture(this)
                .thenCompose(OpenLoop::call)
                .whenComplete((reply, failure) -> {
                    phase.add(System.nanoTime() - dueNanos, failure);
                    unanswered.decrementAndGet();
                    ended.run();
                });
    }

    private CompletableFuture<?> call() {
        int slot = ThreadLocalRandom.current().nextInt(KEYS);
        if (calls.incrementAndGet() % 2 == 0) {
            return target.get(written.get(slot));
        }
        Bytes key = Bytes.utf8("key/" + slot);
        byte[] value = new byte[VALUE_BYTES];
        ThreadLocalRandom.current().nextBytes(value);
        return target.put(key, Bytes.wrap(value)).thenRun(() -> written.set(slot, key));
    }
}
