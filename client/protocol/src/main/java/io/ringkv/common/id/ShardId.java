package io.ringkv.common.id;

import static com.google.common.base.Preconditions.checkArgument;

/**
 * The number of a shard. It is never reused within a cluster, even after the shard is merged into another.
 *
 * @param value 1 or more
 */
public record ShardId(int value) implements Comparable<ShardId> {

    /** @throws IllegalArgumentException if the value is below 1 */
    public ShardId {
        checkArgument(value >= 1, "shard id: %s (expected: 1 or more)", value);
    }

    /**
     * Parses the text form, a decimal number.
     *
     * @throws IllegalArgumentException if the text is not a decimal number from 1 to 2147483647
     */
    public static ShardId parse(String text) {
        boolean digitsOnly = !text.isEmpty() && text.chars().allMatch(c -> c >= '0' && c <= '9');
        if (digitsOnly && text.length() <= 10) {
            long value = Long.parseLong(text);
            if (value >= 1 && value <= Integer.MAX_VALUE) {
                return new ShardId((int) value);
            }
        }
        throw new IllegalArgumentException(
                "shard id: \"" + text + "\" (expected: a number from 1 to " + Integer.MAX_VALUE + ")");
    }

    @Override
    public int compareTo(ShardId other) {
        return Integer.compare(value, other.value);
    }

    @Override
    public String toString() {
        return Integer.toString(value);
    }
}
