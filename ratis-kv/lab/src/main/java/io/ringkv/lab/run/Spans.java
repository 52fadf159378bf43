package io.ringkv.lab.run;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** The union of possibly overlapping time intervals. Immutable. */
final class Spans {
    private final long[] begins;
    private final long[] ends;
    /** How long all before are together. */
    private final long[] lengths;

    /**
     * One of them.
     *
     * @param fromNanos its begin
     * @param toNanos its end
     */
    record Span(long fromNanos, long toNanos) {}

    Spans(List<Span> spans) {
        List<Span> byBegin =
                spans.stream().sorted(Comparator.comparingLong(Span::fromNanos)).toList();
        long[] from = new long[byBegin.size()];
        long[] to = new long[byBegin.size()];
        long[] before = new long[byBegin.size()];
        int count = 0;
        for (Span span : byBegin) {
            if (count > 0 && span.fromNanos() <= to[count - 1]) {
                to[count - 1] = Math.max(to[count - 1], span.toNanos());
            } else {
                before[count] = count == 0 ? 0 : before[count - 1] + to[count - 1] - from[count - 1];
                from[count] = span.fromNanos();
                to[count++] = span.toNanos();
            }
        }
        begins = Arrays.copyOf(from, count);
        ends = Arrays.copyOf(to, count);
        lengths = Arrays.copyOf(before, count);
    }

    /** How much of the time before this one they take. */
    long lengthUntil(long nanos) {
        int last = lastBegunBy(nanos);
        return last < 0 ? 0 : lengths[last] + Math.min(nanos, ends[last]) - begins[last];
    }

    /** The first moment of any of them that is not before this one; the end of time if there is none. */
    long firstFrom(long nanos) {
        int last = lastBegunBy(nanos);
        if (last >= 0 && nanos < ends[last]) {
            return nanos;
        }
        return last + 1 < begins.length ? begins[last + 1] : Long.MAX_VALUE;
    }

    private int lastBegunBy(long nanos) {
        int found = Arrays.binarySearch(begins, nanos);
        return found < 0 ? -found - 2 : found;
    }
}
