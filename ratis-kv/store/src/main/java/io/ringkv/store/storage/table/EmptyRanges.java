package io.ringkv.store.storage.table;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers key ranges in which a scan found only tombstones, so that later scans jump over them. A queue, whose
 * consumer scans for the first key and deletes it, thus needs no merge to stay fast. Thread-safe.
 *
 * <p>Invariant: no known range has a record, except that of a put which has not returned yet. A scan announces its
 * {@link Probe} before it reads the range, and a put tells this class after it has changed the buffer. So the scan sees
 * the record, or the put sees the probe.
 */
final class EmptyRanges {
    /** Each put is compared with all ranges, and their keys stay on the heap. */
    private static final int RANGES_MAX = 32;

    /** Disjoint; the one that was used last is at the end. */
    private final List<KeyRange> known = new ArrayList<>();

    private final List<Probe> probes = new ArrayList<>();
    private volatile boolean isInUse;

    /** A scan's search for the first record of a range. */
    static final class Probe {
        private final boolean reverse;

        /** Ends before the first key that was put since the search began. */
        private KeyRange unchanged;

        private Probe(KeyRange range, boolean reverse) {
            this.unchanged = range;
            this.reverse = reverse;
        }
    }

    synchronized Probe begin(KeyRange range, boolean reverse) {
        Probe probe = new Probe(range, reverse);
        probes.add(probe);
        isInUse = true;
        return probe;
    }

    /** @param searched where the probe has found no record; null if the search was given up */
    synchronized void end(Probe probe, @Nullable KeyRange searched) {
        probes.remove(probe);
        if (searched != null) {
            add(searched.intersection(probe.unchanged));
        }
        isInUse = !known.isEmpty() || !probes.isEmpty();
    }

    private void add(KeyRange range) {
        if (range.isEmpty()) {
            return;
        }
        byte[] from = range.from();
        byte[] end = range.end();
        for (int at = known.size() - 1; at >= 0; at--) {
            KeyRange other = known.get(at);
            if (!range.intersection(other).isEmpty()) {
                from = KeyRange.isBelow(other.from(), from) ? other.from() : from;
                end = KeyRange.isBelow(end, other.end()) ? other.end() : end;
                known.remove(at);
            }
        }
        known.add(new KeyRange(from, end));
        if (known.size() > RANGES_MAX) {
            known.remove(0);
        }
    }

    /** The known range that contains a key; null if there is none. */
    synchronized @Nullable KeyRange rangeAt(byte[] key) {
        int at = indexOf(key);
        return at < 0 ? null : known.get(at);
    }

    private int indexOf(byte[] key) {
        int at = known.size() - 1;
        while (at >= 0 && !known.get(at).contains(key)) {
            at--;
        }
        return at;
    }

    /** Call it after records have been added in any range. */
    synchronized void clear() {
        known.clear();
        probes.forEach(probe -> probe.unchanged = new KeyRange(probe.unchanged.from(), probe.unchanged.from()));
    }

    /** Call it after a record has been put into the buffer. */
    void notePut(byte[] key) {
        if (!isInUse) {
            return;
        }
        synchronized (this) {
            for (Probe probe : probes) {
                if (probe.unchanged.contains(key)) {
                    probe.unchanged = probe.unchanged.before(key, probe.reverse);
                }
            }
            int at = indexOf(key);
            if (at >= 0) {
                KeyRange range = known.remove(at);
                add(new KeyRange(range.from(), key));
                add(new KeyRange(KeyRange.after(key), range.end()));
            }
        }
    }
}
