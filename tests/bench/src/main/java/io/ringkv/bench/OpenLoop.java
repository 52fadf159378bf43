package io.ringkv.bench;

import io.ringkv.cli.bench.BenchData;
import io.ringkv.cli.bench.Target;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends calls at a fixed rate in the background, in named phases. A call's latency counts from when it was due, so a
 * stall delays many calls. Controlled by one thread.
 */
final class OpenLoop {
    private static final int PEAK_CALLERS = 1_024;

    /** The limit of RingKV's client. gRPC has none, and would fill the heap during an overload. */
    private static final int UNANSWERED_MAX = 16_384;

    private final Exception notSent =
            new IllegalStateException("not sent: " + UNANSWERED_MAX + " calls are unanswered");

    private final Target target;
    private final BenchData data;
    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong unanswered = new AtomicLong();
    private final Map<String, Phase> phases = new LinkedHashMap<>();

    /** The numbers of the keys that gets may ask for. A slot has the first key until its own has been written. */
    private final AtomicIntegerArray written;

    private Runnable endPhase = () -> {};

    /** @param target a client that has written the first key */
    OpenLoop(Target target, BenchData data) {
        this.target = target;
        this.data = data;
        written = new AtomicIntegerArray(data.keys());
    }

    /** Ends the current phase and begins another, in which puts and gets take turns or there are only puts. */
    void begin(String name, double perSecond, boolean withGets) {
        Phase phase = nextPhase(name);
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        CompletableFuture<?> sender = CompletableFuture.runAsync(
                () -> atRate(perSecond, withGets, phase, end), task -> new Thread(task).start());
        endPhase = () -> {
            end.complete(true);
            sender.join();
        };
    }

    /** Runs a phase with many calls in flight, and returns the rate at which it has sent them. */
    Figures saturate(String name, Duration length) {
        Phase phase = nextPhase(name);
        long before = calls.get();
        long began = System.nanoTime();
        Semaphore idle = new Semaphore(PEAK_CALLERS);
        while (System.nanoTime() - began < length.toNanos()) {
            idle.acquireUninterruptibly();
            send(System.nanoTime(), true, phase, idle::release);
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        phase.end(seconds);
        return new Figures().with("rate", (calls.get() - before) / seconds);
    }

    /**
     * Stops sending, waits for all replies, and returns the figures of the phases since the last report as
     * {@code PHASE.NAME}.
     */
    Figures report() {
        endPhase.run();
        while (unanswered.get() > 0) {
            LockSupport.parkNanos(1_000_000);
        }
        Figures figures = new Figures();
        phases.forEach((name, phase) -> {
            figures.with(name + ".", phase.figures());
            System.err.println("errors in the phase " + name + ": " + phase.errors());
        });
        phases.clear();
        return figures;
    }

    private Phase nextPhase(String name) {
        endPhase.run();
        return phases.computeIfAbsent(name, unused -> new Phase());
    }

    private void atRate(double perSecond, boolean withGets, Phase phase, Future<?> end) {
        long began = System.nanoTime();
        for (long sent = 0; !end.isDone(); sent++) {
            long due = began + (long) (sent * 1e9 / perSecond);
            while (due - System.nanoTime() > 0) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            send(due, withGets, phase, () -> {});
        }
        phase.end((System.nanoTime() - began) / 1e9);
    }

    private void send(long dueNanos, boolean withGets, Phase phase, Runnable ended) {
        if (unanswered.get() >= UNANSWERED_MAX) {
            phase.add(System.nanoTime() - dueNanos, notSent);
            ended.run();
            return;
        }
        unanswered.incrementAndGet();
        // A client whose queue is full throws.
        var unused = CompletableFuture.completedFuture(withGets)
                .thenCompose(this::call)
                .whenComplete((reply, failure) -> {
                    phase.add(System.nanoTime() - dueNanos, failure);
                    unanswered.decrementAndGet();
                    ended.run();
                });
    }

    private CompletableFuture<?> call(boolean withGets) {
        int slot = ThreadLocalRandom.current().nextInt(data.keys());
        if (calls.incrementAndGet() % 2 == 0 && withGets) {
            return target.get(data.keyNumber(written.get(slot)));
        }
        return target.put(
                        data.keyNumber(slot),
                        data.value(ThreadLocalRandom.current().nextLong()))
                .thenRun(() -> written.set(slot, slot));
    }
}
