package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.FaultEvent;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that calls succeed at normal latency under one slow disk, cut link or far server, once the cluster has had
 * time to adapt.
 *
 * <p>Under a {@linkplain FaultEvent#TOLERATED tolerated} restart or crash, calls may wait, but none may fail.
 *
 * <p>A leader that has the fault delays every write to its keys, whereas a busy machine or a stall delays only some. So
 * latency is abnormal if all writes to one key take as long as the fault would delay them, and several times the median
 * of all calls. Used once, by one thread.
 */
public final class ServiceChecker implements Checker {

    /** The time in which leaders must move and clients must find another route. */
    public static final long ADAPT_MILLIS = 15_000;

    /** What the fault {@code degraded-disk} adds to each fsync. */
    public static final long FSYNC_MILLIS = 500;

    /** What the fault {@code far-node} adds to each round trip. */
    public static final long FAR_MILLIS = 200;

    /** How long each fault delays a call that it hits. A client gives up a cut connection after a second. */
    private static final Map<String, Long> DELAY_MILLIS =
            Map.of("degraded-disk", FSYNC_MILLIS, "far-node", FAR_MILLIS, "cut-link", 1_000L);

    /** The calls of other subjects wait for each other, or fail because they conflict. */
    private static final Set<Subject> PLAIN = Set.of(Subject.REGISTER, Subject.COUNTER, Subject.SET, Subject.BATCH);

    private static final int TIMES_THE_MEDIAN = 5;

    /** Fewer writes to a key may all be slow by chance. */
    private static final int WRITES_MIN = 6;

    private static final long CHECKED_MIN_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** @param settledNanos from when no earlier fault may fail a call */
    private record Window(FaultEvent fault, long settledNanos, long fromNanos, long toNanos) {}

    private final Findings findings = new Findings();

    /** Whether the history has calls to check. */
    static boolean appliesTo(History history) {
        return windows(history).stream()
                .anyMatch(window ->
                        !calls(history, window.fromNanos(), window.toNanos()).isEmpty());
    }

    private static List<Window> windows(History history) {
        List<Window> windows = new ArrayList<>();
        List<FaultEvent> events = history.faults();
        long recoveredNanos = Long.MIN_VALUE;
        long settledNanos = Long.MIN_VALUE;
        for (int i = 0; i + 1 < events.size(); i++) {
            FaultEvent fault = events.get(i);
            long from = fault.timeNanos() + TimeUnit.MILLISECONDS.toNanos(ADAPT_MILLIS);
            long to = events.get(i + 1).timeNanos();
            // A rolling restart goes on stopping servers until its end.
            long lastStopNanos = fault.function().equals("restart") ? to : fault.timeNanos();
            if (!isTolerated(fault)) {
                recoveredNanos = from;
                if (!DELAY_MILLIS.containsKey(fault.function().replace(FaultEvent.UNDONE, ""))) {
                    settledNanos = from;
                }
            } else if (!fault.isUndoing() && lastStopNanos >= recoveredNanos) {
                // The server's return counts too, so the window lasts until the next fault.
                windows.add(new Window(
                        fault,
                        settledNanos,
                        Math.max(fault.timeNanos(), recoveredNanos),
                        i + 2 < events.size() ? events.get(i + 2).timeNanos() : Long.MAX_VALUE));
            }
            if (DELAY_MILLIS.containsKey(fault.function()) && to - from >= CHECKED_MIN_NANOS) {
                windows.add(new Window(fault, settledNanos, from, to));
            }
        }
        return windows;
    }

    private static boolean isTolerated(FaultEvent fault) {
        return fault.value().items().contains(Datum.of(FaultEvent.TOLERATED));
    }

    /** By their ends, so that the next fault cannot have hit them. */
    private static List<Operation> calls(History history, long fromNanos, long toNanos) {
        return history.operations().stream()
                .filter(call -> PLAIN.contains(call.function().subject()) && call.function() != Function.MEMBERS)
                .filter(call -> call.endNanos() >= fromNanos && call.endNanos() < toNanos)
                .toList();
    }

    @Override
    public CheckResult check(History history) {
        List<Window> windows = windows(history);
        List<Operation> checked = new ArrayList<>();
        for (Window window : windows) {
            List<Operation> calls = calls(history, window.fromNanos(), window.toNanos());
            checked.addAll(calls);
            String under =
                    "under " + window.fault().function() + " " + window.fault().value() + ", ";
            failures(history, window)
                    .min(Comparator.comparingLong(ServiceChecker::millis))
                    .ifPresent(call -> findings.report(
                            call.key(),
                            under + "a call failed: " + call.error() + " after " + millis(call) + " ms",
                            call));
            if (!isTolerated(window.fault())) {
                checkLatency(window, calls, under);
            }
        }
        String counts = checked.size() + " calls under " + windows.size() + " faults, median "
                + percentileMillis(checked, 50) + " ms, p99 " + percentileMillis(checked, 99) + " ms";
        return findings.result(
                Subject.SERVICE,
                checked,
                windows.stream().map(Window::fault).anyMatch(ServiceChecker::isTolerated)
                        ? "calls succeed"
                        : "calls succeed at normal latency",
                "",
                counts);
    }

    /**
     * A cut between servers may fail no call at all. A caller of etcd's API that is cut off has to fail once to move
     * on.
     */
    private static Stream<Operation> failures(History history, Window window) {
        FaultEvent fault = window.fault();
        boolean isBetweenServers =
                fault.function().equals("cut-link") && !fault.value().toString().contains("client");
        long from = isBetweenServers ? Math.max(fault.timeNanos(), window.settledNanos()) : window.fromNanos();
        return calls(history, from, window.toNanos()).stream()
                .filter(call -> !call.succeeded() && mayHaveFailed(window, call));
    }

    /** A crash also hits the calls in flight, but is not the cause if one had spent most of its time before. */
    private static boolean mayHaveFailed(Window window, Operation call) {
        return isTolerated(window.fault())
                ? window.fromNanos() - call.startNanos() <= call.endNanos() - window.fromNanos()
                : call.startNanos() >= window.fault().timeNanos();
    }

    private void checkLatency(Window window, List<Operation> calls, String under) {
        long slowMillis = Math.max(
                DELAY_MILLIS.getOrDefault(window.fault().function(), 0L),
                TIMES_THE_MEDIAN * percentileMillis(calls, 50));
        Map<String, List<Operation>> writesByKey = calls.stream()
                .filter(call -> call.isOk() && !call.function().isRead())
                .collect(Collectors.groupingBy(
                        call -> call.function().subject().text() + " " + call.key(),
                        TreeMap::new,
                        Collectors.toList()));
        writesByKey.forEach((key, writes) -> {
            Operation first = writes.get(0);
            boolean outlastsAStall = writes.get(writes.size() - 1).startNanos() > first.endNanos();
            if (writes.size() >= WRITES_MIN && outlastsAStall && percentileMillis(writes, 0) >= slowMillis) {
                findings.report(
                        first.key(),
                        under + "each of " + writes.size() + " writes to " + key + " took " + slowMillis
                                + " ms or more",
                        first);
            }
        });
    }

    private static long percentileMillis(List<Operation> calls, int percent) {
        return calls.stream()
                .mapToLong(ServiceChecker::millis)
                .sorted()
                .skip((long) calls.size() * percent / 100)
                .findFirst()
                .orElse(0);
    }

    private static long millis(Operation call) {
        return TimeUnit.NANOSECONDS.toMillis(call.endNanos() - call.startNanos());
    }
}
