package io.ringkv.lab.nemesis;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Gives what it was made of in a random order, and all of it before anything comes again. Used by one thread. */
final class ShuffledCycle<T> {
    private final List<T> cards;
    private final List<T> left = new ArrayList<>();

    /** Holds at least one card. */
    ShuffledCycle(List<T> cards) {
        if (cards.isEmpty()) {
            throw new IllegalArgumentException("a deck without cards");
        }
        this.cards = List.copyOf(cards);
    }

    T draw(SplittableRandom random) {
        if (left.isEmpty()) {
            left.addAll(cards);
        }
        return left.remove(random.nextInt(left.size()));
    }
}
