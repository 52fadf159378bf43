package io.ringkv.server.storage.table;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers key ranges in which a scan found only tombstones, so that later scans jump over them. A queue, whose consumer scans for the
 * first key and deletes it, thus needs no merge to stay fast. Thread-safe.
 *
 * <p>Invariant: no known range has a record, except that of a put which has not returned yet. A scan announces its {@link Probe} before
 * it reads the range, and a put tells this class after it has changed the buffer. So the scan sees the record, or the put sees the probe.
 */
final class EmptyRanges {
    /** Each put is compared with all ranges, and their keys stay on the heap. */
    private static final int RANGES_MAX = 32;

    /** Disjoint; the one that was used last is at the end. */
    private final List<KeyRange> known = new ArrayList<>();

    private final List<Probe> probes = new ArrayList<>();
    private volatile boolean isInUse;

    /** A scan's search for the first record at or after a key. */
    static final class Probe {
        private final byte[] from;

        /** The lowest key that was put since the search began. */
        private byte[] limit = KeyRange.ALL.end();

        private Probe(byte[] from) {
            this.from = from;
        }
    }

    synchronized Probe begin(byte[] from) {
        Probe probe = new Probe(from);
        probes.add(probe);
        isInUse = true;
        return probe;
    }

    /** @param end the key before which the probe has found no record; null if the search was given up */
    synchronized void end(Probe probe, byte @Nullable [] end) {
        probes.remove(probe);
        if (end != null) {
            add(new KeyRange(probe.from, KeyRange.isBelow(end, probe.limit) ? end : probe.limit));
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

    /** The end of the known range that contains a key; null if there is none. */
    synchronized byte @Nullable [] endOfRangeAt(byte[] key) {
        int at = indexOf(key);
        return at < 0 ? null : known.get(at).end();
    }

    private int indexOf(byte[] key) {
        int at = known.size() - 1;
        while (at >= 0 && !known.get(at).contains(key)) {
            at--;
        }
        return at;
    }

    /** Call it after a record has been put into the buffer. */
    void notePut(byte[] key) {
        if (!isInUse) {
            return;
        }
        synchronized (this) {
            for (Probe probe : probes) {
                if (!KeyRange.isBelow(key, probe.from) && KeyRange.isBelow(key, probe.limit)) {
                    probe.limit = key;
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
