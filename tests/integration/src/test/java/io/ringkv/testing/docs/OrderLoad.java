package io.ringkv.testing.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import io.ringkv.common.error.RingKvException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/** Callers of the {@link OrderStore} that race for a few customers and addresses, and check its invariants. */
public final class OrderLoad implements AutoCloseable {
    private static final long CENTS = 7;

    private final OrderStore store;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<CompletableFuture<Void>> callers = new ArrayList<>();
    private final Set<String> buyers = ConcurrentHashMap.newKeySet();
    private final Set<String> shipped = ConcurrentHashMap.newKeySet();
    private final Queue<RingKvException> failures = new ConcurrentLinkedQueue<>();
    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong placed = new AtomicLong();
    private final AtomicLong reports = new AtomicLong();
    private volatile boolean stopped;

    public OrderLoad(OrderStore store, int count) {
        this.store = store;
        for (int i = 0; i < count; i++) {
            Random random = new Random(Long.getLong("ringkv.seed", 1) * count + i);
            callers.add(CompletableFuture.runAsync(
                    () -> {
                        while (!stopped) {
                            try {
                                call(random);
                            } catch (RingKvException e) {
                                failures.add(e);
                            }
                        }
                    },
                    threads));
        }
    }

    private void call(Random random) {
        long number = calls.incrementAndGet();
        // The ids move on, so that there are always customers without orders.
        String id = "c" + (number / 10 + random.nextInt(20));
        if (number % 200 == 0) {
            checkReport();
        }
        switch (random.nextInt(7)) {
            case 0, 1 -> store.register(id, number / 10 + random.nextInt(20) + "@example.com");
            case 2 -> store.unregister(id);
            case 3 ->
                store.shipNext(random.nextInt(OrderStore.LANES))
                        .ifPresent(order -> assertThat(shipped.add(order))
                                .as("%s is shipped once", order)
                                .isTrue());
            case 4 -> {
                List<Long> page = store.newest(id, Long.MAX_VALUE, 1_000).stream()
                        .map(OrderStore.Order::number)
                        .toList();
                assertThat(page)
                        .isEqualTo(LongStream.range(0, page.size())
                                .mapToObj(i -> page.size() - i)
                                .toList());
            }
            default -> {
                if (store.place(id, CENTS, Instant.now())) {
                    buyers.add(id);
                    placed.incrementAndGet();
                }
            }
        }
    }

    private OrderStore.Report checkReport() {
        long before = placed.get();
        OrderStore.Report report = store.report();
        assertThat(report.emails()).isEqualTo(report.customers());
        assertThat(report.queued()).isEqualTo(report.unshipped());
        assertThat(report.cents()).isEqualTo(CENTS * report.orders()).isGreaterThanOrEqualTo(CENTS * before);
        reports.incrementAndGet();
        return report;
    }

    public void awaitCalls(long more) {
        long goal = calls.get() + more;
        Await.until(
                more + " calls", () -> calls.get() >= goal || callers.stream().anyMatch(CompletableFuture::isDone));
    }

    /** Stops the callers, checks the final state, and returns the failures of all calls. */
    public List<RingKvException> finish() {
        close();
        OrderStore.Report report = checkReport();
        System.out.println(calls + " calls, " + failures.size() + " failed, " + reports + " reports; " + report);
        assertThat(report.orders()).isPositive().isBetween(placed.get(), placed.get() + failures.size());
        assertThat(report.orders() - report.unshipped())
                .isBetween((long) shipped.size(), (long) shipped.size() + failures.size());
        assertThat(buyers).as("no order has lost its customer").noneMatch(id -> store.register(id, id));
        return List.copyOf(failures);
    }

    @Override
    public void close() {
        stopped = true;
        threads.shutdown();
        callers.forEach(CompletableFuture::join);
    }
}
