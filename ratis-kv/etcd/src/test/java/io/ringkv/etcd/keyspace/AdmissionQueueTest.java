package io.ringkv.etcd.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.ringkv.admission.Admission;
import io.ringkv.admission.CpuPressure;
import io.ringkv.admission.WaitReason;
import io.ringkv.common.limit.Limits;
import io.ringkv.etcd.keyspace.AdmissionQueue.Ticket;
import io.ringkv.fairness.Work;
import io.ringkv.fairness.Work.Kind;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.rpc.KeyspacePage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class AdmissionQueueTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(7);

    private final EmbeddedChannel channel = new EmbeddedChannel();

    /** As on a server, its clock has another origin than that of the event loop. */
    private final Admission admission = new Admission(true, Duration.ofHours(1), this::nanos, CpuPressure.NONE);

    private final List<Integer> reservedMicros = new ArrayList<>();
    private int rate;
    private final AdmissionQueue queue = queueOf("noisy");

    /** The replies to the requests that have left the queue, and their tickets. */
    private final List<CompletableFuture<Boolean>> sent = new ArrayList<>();

    private final List<Ticket> admitted = new ArrayList<>();

    @BeforeEach
    void freezeTime() {
        channel.freezeTime();
    }

    private AdmissionQueue queueOf(String keyspace) {
        RatePermits permits = new RatePermits(
                read -> {
                    reservedMicros.add(read.getReserveMicros());
                    return CompletableFuture.completedFuture(
                            KeyspacePage.newBuilder().setWaitMillis(70).build());
                },
                () -> rate,
                channel.eventLoop());
        return new AdmissionQueue(admission, keyspace, permits, channel.eventLoop());
    }

    private long nanos() {
        return channel.eventLoop().ticker().nanoTime() + Duration.ofDays(1).toNanos();
    }

    private void pass(long millis) {
        channel.runPendingTasks();
        channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
        channel.runPendingTasks();
    }

    /** Lets a second pass, in which another keyspace has this latency beside lists of this size. */
    private void share(long tookMillis, long listedBytes) {
        for (int step = 0; step < 50; step++) {
            channel.advanceTimeBy(20, TimeUnit.MILLISECONDS);
            admission.inPorts().finished(work(Kind.OTHER, 0), listedBytes, 0, nanos());
            admission
                    .inPorts()
                    .finished(new Work("quiet", Kind.WRITE, 0), 0, TimeUnit.MILLISECONDS.toNanos(tookMillis), nanos());
        }
    }

    private void slowTheKeyspace() {
        share(1, 0);
        share(10, 1 << 20);
    }

    private static Work work(Kind kind, int bytes) {
        return new Work("noisy", kind, bytes);
    }

    private List<Ticket> send(int count, Kind kind, int bytes) {
        return send(count, () -> queue.enterAtRate(work(kind, bytes), TIMEOUT));
    }

    private List<Ticket> send(int count, Supplier<Ticket> enter) {
        return Stream.generate(enter).limit(count).map(this::sendInTurn).toList();
    }

    private Ticket sendInTurn(Ticket ticket) {
        var unused = ticket.turn().thenCompose(turn -> {
            CompletableFuture<Boolean> reply = new CompletableFuture<>();
            sent.add(reply);
            admitted.add(ticket);
            return ticket.send(ticket.work(), () -> reply, done -> 0);
        });
        return ticket;
    }

    private void answerAll() {
        List.copyOf(sent).forEach(each -> each.complete(true));
        pass(0);
    }

    private static boolean isRefused(Ticket ticket) {
        return ticket.turn().isCompletedExceptionally();
    }

    @Test
    void aKeyspaceThatIsAloneSendsAllWritesAtOnce() {
        send(2_000, Kind.WRITE, 0);

        assertThat(sent).hasSize(2_000);
        assertThat(ProcessMetrics.format(admission::sample)).doesNotContain("noisy");
    }

    @Test
    void besideOthersAKeyspaceLeavesThemMostOfTheSessionWindow() {
        share(1, 0);
        List<Ticket> writes = send(2_000, Kind.WRITE, 0);
        assertThat(sent).hasSize(AdmissionQueue.SENT_MAX);

        sent.get(0).complete(true);
        pass(0);
        assertThat(admitted).isEqualTo(writes.subList(0, AdmissionQueue.SENT_MAX + 1));

        pass(TIMEOUT.toMillis() / 2);
        assertThat(writes.subList(sent.size(), 2_000)).isNotEmpty().allMatch(AdmissionQueueTest::isRefused);
        assertThat(ProcessMetrics.format(admission::sample))
                .contains("ringkv_admission_refusals_total{keyspace=\"noisy\",reason=\"requests\"} 1871.0");
    }

    @Test
    void theCallerAfterAPeakDoesNotWaitForThoseThatHaveLeft() {
        share(1, 0);
        List<Ticket> peak = send(2_000, Kind.WRITE, 0);
        peak.forEach(Ticket::cancel);
        Ticket next = send(1, Kind.WRITE, 0).get(0);

        answerAll();

        assertThat(admitted).hasSize(AdmissionQueue.SENT_MAX + 1).endsWith(next);
    }

    @Test
    void renewalsLeaveTheSessionWindowToANeighbourThatOnlyRenews() {
        send(40_000, Kind.RENEWAL, 0);
        assertThat(sent).as("while it is alone").hasSize(Limits.SESSION_WINDOW);

        pass(100);
        assertThat(queueOf("quiet")
                        .enter(new Work("quiet", Kind.RENEWAL, 0), TIMEOUT)
                        .turn())
                .isCompleted();
        answerAll();

        assertThat(sent).filteredOn(each -> !each.isDone()).hasSize(AdmissionQueue.SENT_MAX);
    }

    @Test
    void aKeyspacesWritesDoNotHoldBackItsRenewals() {
        share(1, 0);
        send(2_000, Kind.WRITE, 0);
        send(1, Kind.RENEWAL, 0);

        assertThat(sent).hasSize(AdmissionQueue.SENT_MAX + 1);
    }

    @Test
    void theWritesOfLocksKeepToTheWindowAndAreNeverRefused() {
        share(1, 0);
        List<Ticket> locks = send(2_000, () -> queue.enterLockWrite(work(Kind.WRITE, 0)));
        assertThat(sent).hasSize(AdmissionQueue.SENT_MAX);

        pass(60_000);
        sent.get(0).complete(true);
        pass(0);

        assertThat(sent).hasSizeGreaterThan(AdmissionQueue.SENT_MAX);
        assertThat(locks).noneMatch(AdmissionQueueTest::isRefused);
    }

    @Test
    void readsOfLeasesKeepToAWindow() {
        share(1, 0);
        send(2_000, Kind.LEASE, 0);

        assertThat(sent).hasSize(AdmissionQueue.SENT_MAX);
    }

    @Test
    void besideOthersAKeyspaceLeavesThemAQuarterOfTheCallsToTheManagers() {
        send(100, Kind.MANAGERS, 0);
        assertThat(sent).as("while it is alone").hasSize(16);

        share(1, 0);
        answerAll();

        assertThat(sent).filteredOn(each -> !each.isDone()).hasSize(12);
    }

    @Test
    void largeWritesGoInTheirOrderAndSmallOnesPassThem() {
        List<Ticket> large = send(3, Kind.WRITE, 1 << 20);
        Ticket small = send(1, Kind.WRITE, 100).get(0);
        assertThat(admitted).containsExactly(large.get(0), small);

        pass(TIMEOUT.toMillis() - 1);
        answerAll();
        pass(1);

        assertThat(admitted).containsExactly(large.get(0), small, large.get(1));
        assertThat(large.get(1).reason()).isEqualTo(WaitReason.BYTES);
        assertThat(large.get(2)).matches(AdmissionQueueTest::isRefused);
    }

    @Test
    void aTurnThatIsNotUsedOrWhoseRequestThrowsLeavesNothingInFlight() {
        queue.enter(work(Kind.WRITE, 1 << 20), TIMEOUT).finish();
        Ticket failing = queue.enter(work(Kind.WRITE, 1 << 20), TIMEOUT);
        assertThat(failing.turn()).isCompleted();
        assertThat(failing.send(
                        failing.work(),
                        () -> {
                            throw new IllegalStateException();
                        },
                        reply -> 0))
                .isCompletedExceptionally();

        assertThat(queue.enter(work(Kind.WRITE, 1 << 20), TIMEOUT).turn()).isCompleted();
    }

    @Test
    void aFloodOfListsHoldsBackNoHealthCheckWatchOrWriteOfItsKeyspace() {
        slowTheKeyspace();
        admission.inPorts().finished(work(Kind.OTHER, 0), 1 << 30, 0, nanos());

        assertThat(send(1, Kind.READ, 0)).allMatch(AdmissionQueueTest::isRefused);
        List.of(Kind.DESCRIPTION, Kind.LEASE, Kind.RENEWAL, Kind.WATCH, Kind.WRITE)
                .forEach(kind -> send(1, kind, 0));
        assertThat(sent).hasSize(5);
    }

    @Test
    void slowedRequestsLeaveInTheirOrderAndTheMetricsSayWhy() {
        slowTheKeyspace();
        List<Ticket> writes = send(1_000, Kind.WRITE, 1_000);
        pass(0);
        assertThat(ProcessMetrics.format(admission::sample))
                .containsPattern("ringkv_admission_limit\\{by=\"port\"} [1-9]")
                .contains("ringkv_admission_limit{by=\"shard\"} 0.0");

        for (int step = 0; step < 100; step++) {
            answerAll();
            pass(20);
        }

        assertThat(admitted).isEqualTo(writes);
        assertThat(writes.get(999).reason()).isEqualTo(WaitReason.SHARE);
        assertThat(writes.get(999).waitedNanos()).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(500));
        assertThat(ProcessMetrics.format(admission::sample))
                .containsPattern("ringkv_admission_wait_seconds_total\\{keyspace=\"noisy\",reason=\"share\"} [1-9]");
    }

    @Test
    void callsWaitForTheirReservedTimeAndThoseBeyondASecondAreRefused() {
        rate = 100;
        List<Ticket> calls = send(100, Kind.READ, 1);
        assertThat(send(1, Kind.READ, 1)).allMatch(AdmissionQueueTest::isRefused);
        assertThat(queue.enter(work(Kind.READ, 0), TIMEOUT).turn())
                .as("a further page")
                .isCompleted();

        pass(69);
        assertThat(admitted).isEmpty();
        calls.get(0).cancel();
        pass(1);
        assertThat(admitted).isEqualTo(calls.subList(1, 6));
        assertThat(calls.get(1).reason()).isEqualTo(WaitReason.RATE);
        assertThat(reservedMicros).containsExactly(50_000, 50_000);

        rate = 0;
        pass(70);
        assertThat(admitted).isEqualTo(calls.subList(1, 100));
    }

    @Test
    void earlyRenewalsWaitForTheShareButAtMostASecondAndDelayNoDueRenewal() {
        slowTheKeyspace();
        List<Ticket> early = send(20_000, () -> queue.enter(work(Kind.DEFERRABLE, 0), TIMEOUT));
        assertThat(sent).hasSizeLessThan(10_000);

        assertThat(queue.enter(work(Kind.RENEWAL, 0), TIMEOUT).turn()).isCompleted();
        pass(1_020);
        assertThat(admitted).isEqualTo(early);
    }
}
