package io.ringkv.lab.schedule;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Returns its elements in random order, each once before any is repeated. Used by one thread. */
final class ShuffledCycle<T> {
    private final List<T> elements;
    private final List<T> left = new ArrayList<>();

    /** Needs at least one element. */
    ShuffledCycle(List<T> elements) {
        if (elements.isEmpty()) {
            throw new IllegalArgumentException("a cycle needs at least one element");
        }
        this.elements = List.copyOf(elements);
    }

    T draw(SplittableRandom random) {
        if (left.isEmpty()) {
            left.addAll(elements);
        }
        return left.remove(random.nextInt(left.size()));
    }
}
