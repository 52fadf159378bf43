package io.ringkv.support.text;

import static com.google.common.base.Preconditions.checkArgument;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A number of bytes, written with a binary unit: {@code 512B}, {@code 64KiB}, {@code 4MiB}, {@code 1GiB}, {@code 2TiB}.
 * A fraction, any letter case and the short units of Kubernetes are read too: {@code 1.5Gi}.
 *
 * @param bytes 0 or more
 */
public record ByteSize(long bytes) implements Comparable<ByteSize> {

    private static final Pattern TEXT = Pattern.compile("(?i)(\\d{1,18}(?:\\.\\d{1,9})?)\\s*(?:B|([KMGT])iB?)");
    private static final Pattern AMBIGUOUS = Pattern.compile("(?i)[\\d.]+\\s*[KMGT]B?");
    private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");
    private static final int SHIFT_PER_UNIT = 10;

    /** @throws IllegalArgumentException if the number is negative */
    public ByteSize {
        checkArgument(bytes >= 0, "size: %s bytes (expected: 0 or more)", bytes);
    }

    /** A size in bytes. */
    public static ByteSize ofBytes(long bytes) {
        return new ByteSize(bytes);
    }

    /** A size in KiB. */
    public static ByteSize ofKibibytes(long kibibytes) {
        return new ByteSize(Math.multiplyExact(kibibytes, 1L << SHIFT_PER_UNIT));
    }

    /** A size in MiB. */
    public static ByteSize ofMebibytes(long mebibytes) {
        return new ByteSize(Math.multiplyExact(mebibytes, 1L << (2 * SHIFT_PER_UNIT)));
    }

    /**
     * Reads a number with its unit, rounded down to whole bytes. {@code MB} and {@code M} are refused: people disagree
     * about what they mean.
     *
     * @throws IllegalArgumentException if the text has another form or the size does not fit 63 bits
     */
    public static ByteSize parse(String text) {
        if (text.equals("0")) {
            return new ByteSize(0);
        }
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("\"" + text + "\" "
                    + (AMBIGUOUS.matcher(text).matches()
                            ? "may be a multiple of 1000 or of 1024: write KiB, MiB, GiB or TiB"
                            : "is not a size such as 64KiB, 4MiB or 1GiB"));
        }
        String prefix = matcher.group(2);
        int unit = prefix == null ? 0 : UNITS.indexOf(prefix.toUpperCase(Locale.ROOT) + "iB");
        BigInteger bytes = new BigDecimal(matcher.group(1))
                .multiply(BigDecimal.valueOf(1L << (unit * SHIFT_PER_UNIT)))
                .toBigInteger();
        checkArgument(bytes.bitLength() < Long.SIZE, "\"%s\" is too large (limit: 2^63 - 1 bytes)", text);
        return new ByteSize(bytes.longValue());
    }

    @Override
    public int compareTo(ByteSize other) {
        return Long.compare(bytes, other.bytes);
    }

    /** The exact size in the largest unit that divides it. */
    @Override
    public String toString() {
        int unit = bytes == 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / SHIFT_PER_UNIT, UNITS.size() - 1);
        return (bytes >> (unit * SHIFT_PER_UNIT)) + UNITS.get(unit);
    }
}
