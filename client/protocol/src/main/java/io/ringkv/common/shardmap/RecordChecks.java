package io.ringkv.common.shardmap;

import static com.google.common.base.Preconditions.checkArgument;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Checks shared by the records of the shard map. */
final class RecordChecks {

    private RecordChecks() {}

    static void checkNotEmpty(String name, String value) {
        checkArgument(!value.isEmpty(), "%s: \"\" (expected: not empty)", name);
    }

    static void checkAtLeast(String name, long value, long least) {
        if (value < least) {
            throw new IllegalArgumentException(name + ": " + value + " (expected: " + least + " or more)");
        }
    }

    /** Refuses a list in which two elements have the same identity. */
    static <T, I> void checkDistinct(String name, List<T> elements, Function<T, I> identity) {
        Set<I> seen = new HashSet<>();
        for (T element : elements) {
            I id = identity.apply(element);
            checkArgument(seen.add(id), "%s: %s twice (expected: once)", name, id);
        }
    }
}
