package io.ringkv.testing.lab.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A set of configurations of the linearizability search. A configuration is one possible linearization of the past: the
 * register's state, the open operations that have already taken effect, and the operations of unknown outcome that were
 * used up. If two differ only in what they used up, the one that used less replaces the other, because it can explain
 * everything that the other can. Used by one thread.
 */
final class Configurations {
    private final Map<Place, List<Consumed>> byPlace = new LinkedHashMap<>();
    private int size;

    /**
     * State of the register, and which of the open operations have taken effect: one bit each.
     *
     * @param state the state
     * @param effective the bits
     */
    record Place(long state, long effective) {}

    /**
     * One possible linearization of the past.
     *
     * @param state the state
     * @param effective open operations that have taken effect
     * @param consumed unknown operations that have
     */
    record Configuration(long state, long effective, Consumed consumed) {}

    /** Adds a configuration unless an equal or better one is present; returns whether it was added. */
    boolean add(Configuration added) {
        List<Consumed> known =
                byPlace.computeIfAbsent(new Place(added.state(), added.effective()), place -> new ArrayList<>(1));
        for (Consumed other : known) {
            if (other.isAtMost(added.consumed())) {
                return false;
            }
        }
        int before = known.size();
        known.removeIf(other -> added.consumed().isAtMost(other));
        known.add(added.consumed());
        size += known.size() - before;
        return true;
    }

    boolean isEmpty() {
        return size == 0;
    }

    int size() {
        return size;
    }

    void forEach(Consumer<Configuration> action) {
        byPlace.forEach((place, all) -> {
            for (Consumed consumed : all) {
                action.accept(new Configuration(place.state(), place.effective(), consumed));
            }
        });
    }

    /**
     * Returns up to {@code most} configurations, preferring those that used up least: first one of each place, then a
     * second, and so on. The right place shows only later, and a search that has dropped it must start again.
     */
    Configurations best(int most) {
        List<Ranked> all = new ArrayList<>();
        byPlace.forEach((place, known) -> {
            List<Consumed> sorted = new ArrayList<>(known);
            sorted.sort(Comparator.comparingInt(Consumed::total));
            for (int rank = 0; rank < sorted.size(); rank++) {
                all.add(new Ranked(rank, new Configuration(place.state(), place.effective(), sorted.get(rank))));
            }
        });
        all.sort(Comparator.comparingInt(Ranked::rank)
                .thenComparingInt(ranked -> ranked.way().consumed().total()));
        Configurations best = new Configurations();
        all.subList(0, Math.min(most, all.size())).forEach(ranked -> best.add(ranked.way()));
        return best;
    }

    /** A configuration, and how many of the same place used up less. */
    private record Ranked(int rank, Configuration way) {}

    /** The states that occur. */
    Set<Long> states() {
        return byPlace.keySet().stream().map(Place::state).collect(Collectors.toSet());
    }
}
