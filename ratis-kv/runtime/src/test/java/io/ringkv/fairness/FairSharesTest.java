package io.ringkv.fairness;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceWriteOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Closed loops of callers in virtual time, on a server whose latency depends on the number of requests in it. */
class FairSharesTest {
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;

    private record Event(long nanos, Runnable action) {}

    private static final class Tenant {
        long requests;
        long tookNanos;
        long waitedNanos;
        boolean stops;

        double millis() {
            return (double) tookNanos / requests / MILLI;
        }
    }

    private final List<String> notices = new ArrayList<>();
    private FairShares shares = new FairShares(true, 0, notice -> notices.add(notice.keyspace()));
    private final PriorityQueue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::nanos));
    private final Map<String, Tenant> tenants = new HashMap<>();
    private LongUnaryOperator latency = running -> 2 * MILLI + running * 150_000;
    private long now;
    private long running;

    private Tenant start(String name, int callers, long pauseNanos) {
        Tenant tenant = new Tenant();
        tenants.put(name, tenant);
        for (int caller = 0; caller < callers; caller++) {
            call(tenant, new Work(name, Work.Kind.WRITE, 0), pauseNanos);
        }
        return tenant;
    }

    private void call(Tenant tenant, Work work, long pauseNanos) {
        if (tenant.stops) {
            return;
        }
        long wait = shares.admit(work, 10 * SECOND, now);
        assertThat(wait).isNotNegative();
        tenant.waitedNanos += wait;
        after(wait, () -> {
            long took = latency.applyAsLong(running++);
            after(took, () -> {
                running--;
                tenant.requests++;
                tenant.tookNanos += took;
                shares.finished(work, 0, took, now);
                after(pauseNanos, () -> call(tenant, work, pauseNanos));
            });
        });
    }

    private void after(long nanos, Runnable action) {
        events.add(new Event(now + nanos, action));
    }

    /** Afterwards, the tenants have the figures of only this time. */
    private void run(int seconds) {
        tenants.values().forEach(tenant -> tenant.requests = tenant.tookNanos = tenant.waitedNanos = 0);
        long end = now + seconds * SECOND;
        while (events.element().nanos() < end) {
            Event next = events.remove();
            now = next.nanos();
            next.action().run();
        }
        now = end;
    }

    @Test
    void aLoneFloodNeverWaits() {
        Tenant flood = start("flood", 256, 0);

        run(20);

        assertThat(flood.waitedNanos).isZero();
        assertThat(notices).isEmpty();
    }

    @Test
    void aFloodSlowsOnlyItselfAndOnlyWhileOthersAreThere() {
        Tenant rare = start("rare", 1, 50 * MILLI);
        run(1);
        Tenant quiet = start("quiet", 4, 0);
        run(5);
        double usual = rare.millis();
        Tenant flood = start("flood", 256, 0);
        run(5);

        run(30);

        assertThat(quiet.millis()).isLessThan(2 * usual);
        assertThat(rare.millis()).isLessThan(2 * usual);
        assertThat(quiet.waitedNanos + rare.waitedNanos).isZero();
        assertThat(flood.requests).isGreaterThan(quiet.requests * 9 / 10);
        assertThat(notices).containsExactly("flood");

        quiet.stops = true;
        rare.stops = true;
        run(3);
        run(5);
        assertThat(flood.waitedNanos).isZero();
    }

    @Test
    void twoFloodsGetEqualSharesBesideAKeyspaceWithFewRequests() {
        Tenant rare = start("rare", 1, 100 * MILLI);
        run(5);
        double usual = rare.millis();
        Tenant small = start("small", 32, 0);
        Tenant large = start("large", 256, 0);
        run(10);

        run(30);

        assertThat(rare.millis()).isLessThan(2 * usual);
        assertThat(small.requests).isBetween(large.requests * 9 / 10, large.requests * 11 / 10);
    }

    @Test
    void aKeyspaceWithFewCallersIsSparedEvenIfItWasSlowedBeforeTheFlood() {
        Tenant quiet = start("quiet", 4, 0);
        start("rare", 1, 50 * MILLI);
        run(2);
        assertThat(quiet.waitedNanos).isPositive();
        start("flood", 256, 0);
        run(3);

        run(10);

        assertThat(quiet.waitedNanos).isZero();
    }

    @Test
    void aKeyspaceThatArrivesDuringAFloodIsProtectedToo() {
        start("flood", 256, 0);
        run(30);
        Tenant late = start("late", 1, 10 * MILLI);
        run(5);

        run(30);

        assertThat(late.millis()).isLessThan(4);
    }

    @Test
    void aBusyKeyspaceThatHarmsNoOtherIsNotSlowedByASlowDiskForLong() {
        latency = running -> 2 * MILLI;
        start("rare", 1, 10 * MILLI);
        run(5);
        Tenant busy = start("busy", 32, 0);
        run(10);
        assertThat(busy.waitedNanos).isZero();

        latency = running -> 10 * MILLI;
        run(15);
        run(10);

        assertThat(busy.waitedNanos).isZero();
    }

    @Test
    void largeRepliesAndEventsCountAndTooLongAWaitIsRefused() {
        start("rare", 1, 10 * MILLI);
        run(5);
        start("flood", 256, 0);
        run(3);
        Work list = new Work("lists", Work.Kind.OTHER, 0);
        assertThat(shares.admit(list, SECOND, now)).isZero();

        shares.finished(list, 100 << 20, MILLI, now);

        assertThat(shares.admit(list, SECOND, now)).isEqualTo(FairShares.REFUSED);
        assertThat(shares.sent("flood", Work.REQUEST, now)).isBetween(1L, 3 * MILLI);
        assertThat(shares.sent("watches", Work.REQUEST, now)).isZero();
        assertThat(shares.sent("watches", 100 << 20, now)).isGreaterThan(SECOND);
    }

    @Test
    void switchedOffItSlowsNoFlood() {
        shares = new FairShares(false, 0, notice -> notices.add(notice.keyspace()));
        start("rare", 1, 10 * MILLI);
        run(5);
        Tenant flood = start("flood", 256, 0);

        run(10);

        assertThat(flood.waitedNanos).isZero();
        assertThat(notices).isEmpty();
        assertThat(shares.isShared(now)).isTrue();
    }

    @Test
    void onlyWhatLeasesAndHealthChecksNeedIsExempt() {
        assertThat(Stream.of(
                        KeyspaceWriteOp.newBuilder().setRenew(1).build(),
                        KeyspaceReadOp.newBuilder()
                                .setLease(KeyspaceReadOp.Lease.getDefaultInstance())
                                .build(),
                        KeyspaceReadOp.newBuilder().setDescribe(true).build(),
                        KeyspaceReadOp.getDefaultInstance(),
                        KeyspaceWriteOp.newBuilder().setRevoke(1).build(),
                        KeyspaceReadOp.newBuilder().setLeases(ByteString.EMPTY).build()))
                .map(operation ->
                        Objects.requireNonNull(Work.of(operation)).kind().isExempt())
                .containsExactly(true, true, true, true, false, false);
    }
}
