package io.ringkv.server.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.Span;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyQueuesTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private final KeyQueues<Integer> queues = new KeyQueues<>();

    @Test
    void sharedLocksThatComeLaterDoNotOvertakeAWrite() {
        LockSet shared = LockSet.of(Map.of(KEY, LockMode.SHARED));
        LockSet write = LockSet.of(Map.of(KEY, LockMode.WRITE));

        assertThat(List.of(queues.add(1, shared), queues.add(2, write), queues.add(3, write), queues.add(4, shared)))
                .containsExactly(true, false, false, false);
        assertThat(queues.remove(1)).containsExactly(2, 3);
        assertThat(queues.remove(2)).isEmpty();
        assertThat(queues.remove(3)).containsExactly(4);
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
                Map<Span, LockMode> spans = new HashMap<>();
                if (random.nextInt(3) == 0) {
                    int start = random.nextInt(6);
                    Span span = new Span(key(start), key(random.nextInt(start + 1, 7)));
                    keys.keySet().removeIf(span::contains);
                    spans.put(span, List.of(LockMode.values()).get(random.nextInt(4)));
                }
                LockSet locks = new LockSet(Map.copyOf(keys), spans, null);
                spans.forEach((span, mode) -> IntStream.range(0, 6)
                        .mapToObj(KeyQueuesTest::key)
                        .filter(span::contains)
                        .forEach(key -> keys.put(key, mode)));
                present.put(request, keys);
                boolean wasFree = queues.isFree(locks);
                assertThat(queues.add(request, locks)).isEqualTo(wasFree);
                admitted.addAll(wasFree ? List.of(request) : List.of());
            } else {
                Integer leaving = List.copyOf(present.keySet()).get(random.nextInt(present.size()));
                admitted.remove(leaving);
                present.remove(leaving);
                assertThat(queues.remove(leaving)).allMatch(admitted::add);
            }
            assertThat(present.isEmpty() || admitted.contains(present.firstKey()))
                    .isTrue();
            admitted.forEach(each -> assertThat(present.headMap(each).values())
                    .noneMatch(earlier -> conflict(earlier, Objects.requireNonNull(present.get(each)))));
        }
    }

    @Test
    void aClaimPassesOnlyThoseThatWaitForItWithKeysThatItDidNotForesee() {
        queues.add(1, LockSet.of(Map.of(key(1), LockMode.EXCLUSIVE)));
        queues.add(2, new LockSet(Map.of(), Map.of(new Span(key(0), key(3)), LockMode.EXCLUSIVE), null));
        queues.add(3, LockSet.of(Map.of(key(5), LockMode.SHARED)));
        LockSet next = LockSet.of(Map.of(key(2), LockMode.WRITE));

        assertThat(queues.isFree(next)).isFalse();
        assertThat(queues.isFreeBehind(1, next)).isTrue();
        assertThat(queues.isFreeBehind(1, LockSet.of(Map.of(key(5), LockMode.WRITE))))
                .isFalse();
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("k" + number);
    }

    private static boolean conflict(Map<ByteString, LockMode> some, Map<ByteString, LockMode> others) {
        return some.entrySet().stream()
                .anyMatch(key ->
                        others.containsKey(key.getKey()) && key.getValue().conflictsWith(others.get(key.getKey())));
    }
}
