package io.ringkv.support.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SchedulerTest {

    private final Scheduler scheduler = new Scheduler();
    private final Scheduler.Lane lane = scheduler.newLane();

    @AfterEach
    void close() {
        scheduler.close();
    }

    @Test
    void aBlockedLaneDelaysNeitherTheTimerNorAnotherLaneAndQueuesOneRun() throws Exception {
        CompletableFuture<Void> disk = new CompletableFuture<>();
        AtomicInteger runs = new AtomicInteger();
        lane.execute(disk::join);
        lane.repeat(runs::incrementAndGet, 1);
        CountDownLatch others = new CountDownLatch(20);
        CountDownLatch delayed = new CountDownLatch(1);
        scheduler.newLane().repeat(others::countDown, 1);
        scheduler.runAfter(1, delayed::countDown);

        assertThat(others.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(delayed.await(30, TimeUnit.SECONDS)).isTrue();
        CompletableFuture<Integer> afterBacklog = CompletableFuture.supplyAsync(runs::get, lane);
        disk.complete(null);
        assertThat(afterBacklog.get()).isEqualTo(1);
    }

    @Test
    void aFailedRunDoesNotCancelLaterOnes() throws InterruptedException {
        CountDownLatch runs = new CountDownLatch(2);
        lane.repeat(
                () -> {
                    runs.countDown();
                    throw new OutOfMemoryError("Direct buffer memory");
                },
                1);

        assertThat(runs.await(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void closingWaitsForAcceptedTasksInTheirOrderAndRefusesNewOnes() throws Exception {
        List<Integer> done = new ArrayList<>();
        List<Integer> tasks = IntStream.range(0, 1_000).boxed().toList();
        tasks.forEach(task -> lane.execute(() -> done.add(task)));
        lane.close();

        assertThat(done).isEqualTo(tasks);
        assertThatThrownBy(() -> lane.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void noWakeUpIsMissedWhereverTheTaskIsAtThatMoment() throws InterruptedException {
        AtomicInteger work = new AtomicInteger();
        Semaphore done = new Semaphore(0);
        Scheduler.Alarm alarm = lane.alarm(() -> done.release(work.getAndSet(0)));

        for (int round = 0; round < 2_000; round++) {
            for (int call = 0; call <= round % 5; call++) {
                work.incrementAndGet();
                alarm.within(0);
            }
            assertThat(done.tryAcquire(round % 5 + 1, 30, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void callsDuringARunCauseExactlyOneMore() throws Exception {
        Semaphore runs = new Semaphore(0);
        CompletableFuture<Void> disk = new CompletableFuture<>();
        Scheduler.Alarm alarm = lane.alarm(() -> {
            runs.release();
            disk.join();
        });
        alarm.within(0);
        assertThat(runs.tryAcquire(30, TimeUnit.SECONDS)).isTrue();

        IntStream.range(0, 100).forEach(call -> alarm.within(0));
        disk.complete(null);

        assertThat(runs.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
        CountDownLatch later = new CountDownLatch(1);
        lane.alarm(later::countDown).within(1);
        assertThat(later.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(runs.availablePermits()).isZero();
    }

    @Test
    void theEarliestTimeCountsAndAFailedRunIsRepeated() throws InterruptedException {
        CountDownLatch runs = new CountDownLatch(2);
        Scheduler.Alarm alarm = lane.alarm(() -> {
            runs.countDown();
            throw new IllegalStateException("failed");
        });

        alarm.within(3_600_000);
        alarm.within(1);
        alarm.within(3_600_000);

        assertThat(runs.await(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void interruptingEndsTheRunningTaskAndDropsTheOthers() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        List<String> events = new ArrayList<>();
        lane.execute(() -> {
            try {
                begun.countDown();
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                events.add("interrupted");
            }
        });
        lane.execute(() -> events.add("next"));
        assertThat(begun.await(30, TimeUnit.SECONDS)).isTrue();

        lane.interrupt();
        lane.close();

        assertThat(events).containsExactly("interrupted");
    }
}
