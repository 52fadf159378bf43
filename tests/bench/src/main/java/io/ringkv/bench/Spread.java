package io.ringkv.bench;

import java.util.Locale;
import java.util.stream.DoubleStream;

/** The median and the range of a figure over the rounds. */
record Spread(double median, double lowest, double highest) {
    /** Summarizes one value or more. */
    static Spread of(DoubleStream values) {
        double[] sorted = values.sorted().toArray();
        int last = sorted.length - 1;
        return new Spread((sorted[last / 2] + sorted[(last + 1) / 2]) / 2, sorted[0], sorted[last]);
    }

    String format(int decimals) {
        String number = "%." + decimals + "f";
        return String.format(Locale.ROOT, number + " (" + number + "-" + number + ")", median, lowest, highest);
    }
}
