package io.ringkv.cli;

import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses integer arguments, with a readable error message for invalid ones. */
final class WholeNumberConverter {
    private WholeNumberConverter() {}

    static void registerWith(CommandLine line) {
        ITypeConverter<Integer> ints =
                text -> parse(text, Integer.MIN_VALUE, Integer.MAX_VALUE).intValue();
        ITypeConverter<Long> longs = text -> parse(text, Long.MIN_VALUE, Long.MAX_VALUE);
        line.registerConverter(int.class, ints);
        line.registerConverter(Integer.class, ints);
        line.registerConverter(long.class, longs);
        line.registerConverter(Long.class, longs);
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
