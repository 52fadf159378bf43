package io.ringkv.server.lock;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A first-in, first-out queue for each key. A request joins the queues of all its keys at once, and is admitted when no
 * earlier request conflicts with it or waits before it. A span has no queue of its own: a request also waits for each
 * earlier one with which it conflicts through a span. Pure; not thread-safe.
 *
 * <p>Invariants: admitted requests never conflict. A request waits only for earlier ones, so the oldest is always
 * admitted.
 */
final class KeyQueues<T> {
    private final Map<ByteString, Line<T>> lines = new HashMap<>();

    private final Map<T, Arrival<T>> requests = new LinkedHashMap<>();
    private final Map<T, Arrival<T>> withSpans = new LinkedHashMap<>();
    private long arrivals;

    /**
     * For each request that waits, the number of keys at which it does, and of requests for which it does because of a
     * span.
     */
    private final Map<T, Integer> obstacles = new HashMap<>();

    private record Arrival<T>(T request, LockSet locks, long number) {}

    private static final class Line<T> {
        final Map<LockMode, Integer> admitted = new EnumMap<>(LockMode.class);
        final Map<T, LockMode> waiting = new LinkedHashMap<>();

        boolean allows(LockMode mode) {
            return admitted.isEmpty() || admitted.keySet().stream().noneMatch(mode::conflictsWith);
        }

        boolean isFree(LockMode mode) {
            return waiting.isEmpty() && allows(mode);
        }
    }

    /** Whether a request for these keys would be admitted at once. */
    boolean isFree(LockSet locks) {
        for (Map.Entry<ByteString, LockMode> key : locks.keys().entrySet()) {
            Line<T> line = lines.get(key.getKey());
            if (line != null && !line.isFree(key.getValue())) {
                return false;
            }
        }
        return rivalsBySpan(locks).isEmpty();
    }

    /**
     * Whether only requests that wait for an admitted claim stand in the way. The claim's transaction may pass those
     * with keys that it could not foresee, such as the next number of a sequence. Otherwise it would lose to its
     * successors in every attempt.
     */
    boolean isFreeBehind(T claim, LockSet locks) {
        LockSet claimed = Objects.requireNonNull(requests.get(claim)).locks;
        return requests.values().stream()
                .allMatch(other -> other.request.equals(claim)
                        || !locks.conflictsWith(other.locks)
                        || claimed.conflictsWith(other.locks));
    }

    /** Whether a span stands in the way of a request. */
    boolean meetsSpan(LockSet locks) {
        return !rivalsBySpan(locks).isEmpty();
    }

    private List<Arrival<T>> rivalsBySpan(LockSet locks) {
        Map<T, Arrival<T>> candidates = locks.spans().isEmpty() ? withSpans : requests;
        return candidates.isEmpty()
                ? List.of()
                : candidates.values().stream()
                        .filter(other -> locks.conflictsBySpan(other.locks))
                        .toList();
    }

    /** Adds a request, and returns whether it is admitted. */
    boolean add(T request, LockSet locks) {
        rivalsBySpan(locks).forEach(earlier -> obstacles.merge(request, 1, Integer::sum));
        Arrival<T> arrival = new Arrival<>(request, locks, arrivals++);
        requests.put(request, arrival);
        if (!locks.spans().isEmpty()) {
            withSpans.put(request, arrival);
        }
        locks.keys().forEach((key, mode) -> {
            Line<T> line = lines.computeIfAbsent(key, first -> new Line<>());
            if (line.isFree(mode)) {
                line.admitted.merge(mode, 1, Integer::sum);
            } else {
                line.waiting.put(request, mode);
                obstacles.merge(request, 1, Integer::sum);
            }
        });
        return !obstacles.containsKey(request);
    }

    /** Removes a request, and returns the requests that this admits. */
    List<T> remove(T request) {
        List<T> admitted = new ArrayList<>();
        obstacles.remove(request);
        withSpans.remove(request);
        Arrival<T> leaving = Objects.requireNonNull(requests.remove(request));
        for (Arrival<T> rival : rivalsBySpan(leaving.locks)) {
            if (rival.number > leaving.number) {
                unblock(rival.request, admitted);
            }
        }
        leaving.locks.keys().forEach((key, mode) -> {
            Line<T> line = Objects.requireNonNull(lines.get(key));
            if (line.waiting.remove(request) == null) {
                decrement(line.admitted, mode);
            }
            advance(line, admitted);
            if (line.admitted.isEmpty()) {
                lines.remove(key);
            }
        });
        return admitted;
    }

    private void advance(Line<T> line, List<T> admitted) {
        for (Iterator<Map.Entry<T, LockMode>> waiting = line.waiting.entrySet().iterator(); waiting.hasNext(); ) {
            Map.Entry<T, LockMode> next = waiting.next();
            if (!line.allows(next.getValue())) {
                return;
            }
            line.admitted.merge(next.getValue(), 1, Integer::sum);
            unblock(next.getKey(), admitted);
            waiting.remove();
        }
    }

    private void unblock(T request, List<T> admitted) {
        decrement(obstacles, request);
        if (!obstacles.containsKey(request)) {
            admitted.add(request);
        }
    }

    private static <K> void decrement(Map<K, Integer> counts, K key) {
        counts.computeIfPresent(key, (same, count) -> count == 1 ? null : count - 1);
    }
}
