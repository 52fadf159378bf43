package io.ringkv.cli;

import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses integer arguments, with a readable error message for invalid ones. It is no lambda, because the class data
 * archive cannot hold one that implements an interface of Picocli.
 */
final class WholeNumberConverter<N> implements ITypeConverter<N> {
    private final Class<N> type;

    private WholeNumberConverter(Class<N> type) {
        this.type = type;
    }

    static void registerWith(CommandLine line) {
        ITypeConverter<Integer> ints = new WholeNumberConverter<>(Integer.class);
        ITypeConverter<Long> longs = new WholeNumberConverter<>(Long.class);
        line.registerConverter(int.class, ints);
        line.registerConverter(Integer.class, ints);
        line.registerConverter(long.class, longs);
        line.registerConverter(Long.class, longs);
    }

    @Override
    public N convert(String text) {
        if (type == Integer.class) {
            return type.cast(parse(text, Integer.MIN_VALUE, Integer.MAX_VALUE).intValue());
        }
        return type.cast(parse(text, Long.MIN_VALUE, Long.MAX_VALUE));
    }

    private static Long parse(String text, long smallest, long greatest) {
        try {
            long number = Long.parseLong(text);
            if (number >= smallest && number <= greatest) {
                return number;
            }
        } catch (NumberFormatException e) {
            // Reported below, like a number that is out of range.
        }
        throw new TypeConversionException("'" + text + "' is not an integer between " + smallest + " and " + greatest);
    }
}
