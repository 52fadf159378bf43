package io.ringkv.client;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.Span;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * The bounds and options of a scan. A key must satisfy all three bounds; an empty bound is ignored. Immutable; each
 * {@code with} method returns a modified copy.
 *
 * @param start the lower bound, inclusive
 * @param end the upper bound, exclusive
 * @param prefix the prefix that keys must have
 * @param limit maximum total number of entries; 0 for no limit
 * @param keysOnly whether to omit values; default false
 * @param pageEntries maximum number of entries in one {@link ScanPage}; 1 to 1000, default 1000
 * @param consistency the consistency level of each page; default {@link Consistency#LINEARIZABLE}
 * @param timeout the timeout of each page; 1 ms to 5 min, default 5 s
 * @param reverse whether the keys come from the highest down; default false. The bounds keep their meaning
 */
public record ScanRequest(
        Bytes start,
        Bytes end,
        Bytes prefix,
        long limit,
        boolean keysOnly,
        int pageEntries,
        Consistency consistency,
        Duration timeout,
        boolean reverse) {

    private static final ScanRequest ALL = new ScanRequest(
            Bytes.empty(),
            Bytes.empty(),
            Bytes.empty(),
            0,
            false,
            Limits.MAX_SCAN_PAGE_ENTRIES,
            Consistency.LINEARIZABLE,
            Duration.ofMillis(Limits.DEFAULT_REQUEST_TIMEOUT_MILLIS),
            false);

    /**
     * Checks the bounds.
     *
     * @throws io.ringkv.common.error.RingKvException KEY_TOO_LARGE, SCAN_LIMIT_INVALID or TIMEOUT_INVALID
     * @throws IllegalArgumentException if the limit is negative
     */
    public ScanRequest {
        Objects.requireNonNull(consistency, "consistency");
        checkBound(start);
        checkBound(end);
        checkBound(prefix);
        LimitChecks.checkScanPageEntries(pageEntries);
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        checkArgument(limit >= 0, "scan limit: %s (expected: 0 or more)", limit);
    }

    /** The keys that satisfy all three bounds. */
    Span span() {
        return new Span(Operations.view(start), Operations.view(end))
                .intersection(Span.ofPrefix(Operations.view(prefix)));
    }

    /** Like {@link #span}, but refuses swapped bounds. A plain forward scan accepts them, as it always has. */
    Span checkedSpan() {
        if (hasSwappedBounds()) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The start " + start + " is above the end " + end)
                    .advice("Give the lower bound as the start, also in a reverse scan")
                    .build();
        }
        return span();
    }

    /** Whether the start is above the end. */
    public boolean hasSwappedBounds() {
        return !end.isEmpty() && start.compareTo(end) > 0;
    }

    /**
     * Prefixes that together have all keys within the bounds, and may have others. A snapshot of them can answer this
     * request.
     */
    public List<Bytes> coveringPrefixes() {
        return checkedSpan().coveringPrefixes().stream()
                .map(each -> Bytes.wrap(each.toByteArray()))
                .toList();
    }

    /** A bound may be one byte longer than a key, to allow the successor of the longest key. */
    private static void checkBound(Bytes bound) {
        if (bound.size() > 1) {
            LimitChecks.checkKeyLength(bound.size() - 1);
        }
    }

    /** Returns a request for all keys. */
    public static ScanRequest all() {
        return ALL;
    }

    /** Returns a request for the keys that start with the prefix. */
    public static ScanRequest prefix(Bytes prefix) {
        return new ScanRequest(
                ALL.start, ALL.end, prefix, 0, false, ALL.pageEntries, ALL.consistency, ALL.timeout, false);
    }

    /** See {@link #prefix(Bytes)}. */
    public static ScanRequest prefix(String prefix) {
        return prefix(Bytes.ofText(prefix));
    }

    /** See {@link #prefix(Bytes)}. */
    public static ScanRequest prefix(byte[] prefix) {
        return prefix(Bytes.copyOf(prefix));
    }

    /**
     * Returns a request for the keys from {@code start}, inclusive, to {@code end}, exclusive. An empty bound is
     * ignored.
     */
    public static ScanRequest range(Bytes start, Bytes end) {
        return new ScanRequest(start, end, ALL.prefix, 0, false, ALL.pageEntries, ALL.consistency, ALL.timeout, false);
    }

    /** See {@link #range(Bytes, Bytes)}. */
    public static ScanRequest range(String start, String end) {
        return range(Bytes.ofText(start), Bytes.ofText(end));
    }

    /** See {@link #range(Bytes, Bytes)}. */
    public static ScanRequest range(byte[] start, byte[] end) {
        return range(Bytes.copyOf(start), Bytes.copyOf(end));
    }

    /** Returns a copy with the given lower bound, for example to resume an earlier scan. */
    public ScanRequest withStart(Bytes changed) {
        return new ScanRequest(changed, end, prefix, limit, keysOnly, pageEntries, consistency, timeout, reverse);
    }

    /** Returns a copy with the given upper bound, which is exclusive. */
    public ScanRequest withEnd(Bytes changed) {
        return new ScanRequest(start, changed, prefix, limit, keysOnly, pageEntries, consistency, timeout, reverse);
    }

    /** Returns a copy that begins with the highest key if the argument is true. */
    public ScanRequest withReverse(boolean changed) {
        return new ScanRequest(start, end, prefix, limit, keysOnly, pageEntries, consistency, timeout, changed);
    }

    /** Returns a copy that continues after a key that this request has returned, in its direction. */
    public ScanRequest after(Bytes lastKey) {
        LimitChecks.checkKeyLength(lastKey.size());
        return reverse ? withEnd(lastKey) : withStart(lastKey.successor());
    }

    Comparator<Bytes> order() {
        return reverse ? Comparator.reverseOrder() : Comparator.naturalOrder();
    }

    /** Returns a copy with the given limit; 0 for no limit. */
    public ScanRequest withLimit(long changed) {
        return new ScanRequest(start, end, prefix, changed, keysOnly, pageEntries, consistency, timeout, reverse);
    }

    /** Returns a copy that omits values if the argument is true. */
    public ScanRequest withKeysOnly(boolean changed) {
        return new ScanRequest(start, end, prefix, limit, changed, pageEntries, consistency, timeout, reverse);
    }

    /** Returns a copy with the given page size. */
    public ScanRequest withPageEntries(int changed) {
        return new ScanRequest(start, end, prefix, limit, keysOnly, changed, consistency, timeout, reverse);
    }

    /** Returns a copy with the given consistency level. */
    public ScanRequest withConsistency(Consistency changed) {
        return new ScanRequest(start, end, prefix, limit, keysOnly, pageEntries, changed, timeout, reverse);
    }

    /** Returns a copy with the given timeout per page. */
    public ScanRequest withTimeout(Duration changed) {
        return new ScanRequest(start, end, prefix, limit, keysOnly, pageEntries, consistency, changed, reverse);
    }
}
