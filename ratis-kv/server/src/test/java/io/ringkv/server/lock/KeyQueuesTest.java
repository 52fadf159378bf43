package io.ringkv.server.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KeyQueuesTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private final KeyQueues<Integer> queues = new KeyQueues<>();

    @Test
    void sharedLocksThatComeLaterDoNotOvertakeAWrite() {
        Map<ByteString, LockMode> shared = Map.of(KEY, LockMode.SHARED);
        Map<ByteString, LockMode> write = Map.of(KEY, LockMode.WRITE);

        assertThat(List.of(queues.add(1, shared), queues.add(2, write), queues.add(3, write), queues.add(4, shared)))
                .containsExactly(true, false, false, false);
        assertThat(queues.remove(1, shared)).containsExactly(2, 3);
        assertThat(queues.remove(2, write)).isEmpty();
        assertThat(queues.remove(3, write)).containsExactly(4);
    }

    @Test
    void theOldestRequestIsAlwaysAdmittedAndNoneOvertakesOneThatItConflictsWith() {
        Random random = new Random(Long.getLong("ringkv.seed", 1));
        NavigableMap<Integer, Map<ByteString, LockMode>> present = new TreeMap<>();
        Set<Integer> admitted = new HashSet<>();
        for (int request = 0; request < 20_000; request++) {
            if (present.size() <= random.nextInt(24)) {
                Map<ByteString, LockMode> keys = new HashMap<>();
                random.ints(1 + random.nextInt(3), 0, 6)
                        .forEach(key -> keys.put(
                                ByteString.copyFromUtf8("k" + key),
                                List.of(LockMode.values()).get(random.nextInt(4))));
                present.put(request, keys);
                boolean wasFree = queues.isFree(keys);
                assertThat(queues.add(request, keys)).isEqualTo(wasFree);
                admitted.addAll(wasFree ? List.of(request) : List.of());
            } else {
                Integer leaving = List.copyOf(present.keySet()).get(random.nextInt(present.size()));
                admitted.remove(leaving);
                assertThat(queues.remove(leaving, Objects.requireNonNull(present.remove(leaving))))
                        .allMatch(admitted::add);
            }
            assertThat(present.isEmpty() || admitted.contains(present.firstKey()))
                    .isTrue();
            admitted.forEach(each -> assertThat(present.headMap(each).values())
                    .noneMatch(earlier -> conflict(earlier, Objects.requireNonNull(present.get(each)))));
        }
    }

    private static boolean conflict(Map<ByteString, LockMode> some, Map<ByteString, LockMode> others) {
        return some.entrySet().stream()
                .anyMatch(key ->
                        others.containsKey(key.getKey()) && key.getValue().conflictsWith(others.get(key.getKey())));
    }
}
