package io.ringkv.common.collect;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class PersistentMapTest {
    @Test
    void everyVersionKeepsItsEntriesAndNamesItsDifferencesFromAnyOther() {
        SplittableRandom random = new SplittableRandom(1);
        List<PersistentMap<Integer, Integer>> versions =
                new ArrayList<>(List.of(new PersistentMap<>(Integer::compare)));
        List<TreeMap<Integer, Integer>> models = new ArrayList<>(List.of(new TreeMap<>()));
        for (int step = 0; step < 2_000; step++) {
            int key = random.nextInt(200);
            Integer value = random.nextInt(3) == 0 ? null : random.nextInt(3);
            versions.add(versions.get(step).with(key, value));
            models.add(new TreeMap<>(models.get(step)));
            models.get(step + 1).compute(key, (same, old) -> value);

            int other = Math.max(0, step - random.nextInt(50));
            TreeMap<Integer, Integer> patched = new TreeMap<>(models.get(other));
            versions.get(step + 1).changesSince(versions.get(other), (changed, before, after) -> {
                assertThat(before).isEqualTo(patched.get(changed)).isNotEqualTo(after);
                patched.compute(changed, (same, old) -> after);
            });
            assertThat(patched).isEqualTo(models.get(step + 1));
            assertThat(List.copyOf(versions.get(other).entrySet()))
                    .isEqualTo(List.copyOf(models.get(other).entrySet()));
        }
    }

    @Test
    void aChangeAndItsComparisonVisitFewEntriesOfALargeMap() {
        int[] comparisons = {0};
        PersistentMap<Integer, Integer> map = new PersistentMap<>((one, other) -> {
            comparisons[0]++;
            return Integer.compare(one, other);
        });
        for (int key = 0; key < 50_000; key++) {
            map = map.with(key, key);
        }
        comparisons[0] = 0;
        List<Integer> changed = new ArrayList<>();

        map.with(50_000, 1).with(16_383, null).changesSince(map, (key, before, after) -> changed.add(key));

        assertThat(changed).containsExactly(16_383, 50_000);
        assertThat(comparisons[0]).isLessThan(2_000);
    }
}
