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
 * earlier request conflicts with it or waits before it. Pure; not thread-safe.
 *
 * <p>Invariants: admitted requests never conflict. A request waits only for earlier ones, so the oldest is always admitted.
 */
final class KeyQueues<T> {
    private final Map<ByteString, Line<T>> lines = new HashMap<>();

    /** For each request that waits, the number of its keys at which it does. */
    private final Map<T, Integer> blockedKeys = new HashMap<>();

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
    boolean isFree(Map<ByteString, LockMode> keys) {
        for (Map.Entry<ByteString, LockMode> key : keys.entrySet()) {
            Line<T> line = lines.get(key.getKey());
            if (line != null && !line.isFree(key.getValue())) {
                return false;
            }
        }
        return true;
    }

    /** Adds a request, and returns whether it is admitted. */
    boolean add(T request, Map<ByteString, LockMode> keys) {
        keys.forEach((key, mode) -> {
            Line<T> line = lines.computeIfAbsent(key, first -> new Line<>());
            if (line.isFree(mode)) {
                line.admitted.merge(mode, 1, Integer::sum);
            } else {
                line.waiting.put(request, mode);
                blockedKeys.merge(request, 1, Integer::sum);
            }
        });
        return !blockedKeys.containsKey(request);
    }

    /** Removes a request that was added with these keys, and returns the requests that this admits. */
    List<T> remove(T request, Map<ByteString, LockMode> keys) {
        List<T> admitted = new ArrayList<>();
        blockedKeys.remove(request);
        keys.forEach((key, mode) -> {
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
            decrement(blockedKeys, next.getKey());
            if (!blockedKeys.containsKey(next.getKey())) {
                admitted.add(next.getKey());
            }
            waiting.remove();
        }
    }

    private static <K> void decrement(Map<K, Integer> counts, K key) {
        counts.computeIfPresent(key, (same, count) -> count == 1 ? null : count - 1);
    }
}
