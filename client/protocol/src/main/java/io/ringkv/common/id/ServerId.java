package io.ringkv.common.id;

import static com.google.common.base.Preconditions.checkArgument;

/**
 * The id of a KV server. It identifies the data directory, not the address, and is chosen at random when the directory
 * is created. A server that loses its disk therefore comes back as a new server.
 *
 * <p>Ordered as unsigned, which is also the order of the text form: 16 hexadecimal digits.
 *
 * @param value any 64 bits but zero
 */
public record ServerId(long value) implements Comparable<ServerId> {

    /** @throws IllegalArgumentException if the value is zero */
    public ServerId {
        checkArgument(value != 0, "server id: 0 (expected: not zero, which means absent)");
    }

    /**
     * Parses the text form.
     *
     * @throws IllegalArgumentException if the text is not 16 hexadecimal digits or is zero
     */
    public static ServerId parse(String text) {
        return new ServerId(HexText.parse("server id", text, 1)[0]);
    }

    @Override
    public int compareTo(ServerId other) {
        return Long.compareUnsigned(value, other.value);
    }

    @Override
    public String toString() {
        return HexText.of(value);
    }
}
