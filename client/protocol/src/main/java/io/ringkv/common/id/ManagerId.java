package io.ringkv.common.id;

import static com.google.common.base.Preconditions.checkArgument;

/**
 * The id of one shard manager process, chosen at random when its data directory is created.
 *
 * <p>Ordered as unsigned, which is also the order of the text form: 16 hexadecimal digits.
 *
 * @param value any 64 bits but zero
 */
public record ManagerId(long value) implements Comparable<ManagerId> {

    /** @throws IllegalArgumentException if the value is zero */
    public ManagerId {
        checkArgument(value != 0, "manager id: 0 (expected: not zero, which means absent)");
    }

    /**
     * Parses the text form.
     *
     * @throws IllegalArgumentException if the text is not 16 hexadecimal digits or is zero
     */
    public static ManagerId parse(String text) {
        return new ManagerId(HexText.parse("manager id", text, 1)[0]);
    }

    @Override
    public int compareTo(ManagerId other) {
        return Long.compareUnsigned(value, other.value);
    }

    @Override
    public String toString() {
        return HexText.of(value);
    }
}
