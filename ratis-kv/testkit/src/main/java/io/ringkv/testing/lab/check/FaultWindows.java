package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.FaultEvent;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The times at which a fault was active or the cluster was recovering from one. Immutable. */
public final class FaultWindows {
    /** For each event, when the cluster must have recovered if no further event follows. */
    private final NavigableMap<Long, Long> recoveredNanos = new TreeMap<>();

    /** Each fault counts until this long after it was undone. */
    public FaultWindows(List<FaultEvent> faults, long recoveryNanos) {
        int active = 0;
        for (FaultEvent fault : faults) {
            active += fault.isUndoing() ? -1 : 1;
            recoveredNanos.put(fault.timeNanos(), active > 0 ? Long.MAX_VALUE : fault.timeNanos() + recoveryNanos);
        }
    }

    /** Whether any such time lies between these two. */
    public boolean overlap(long fromNanos, long toNanos) {
        Map.Entry<Long, Long> last = recoveredNanos.floorEntry(toNanos);
        return last != null && fromNanos < last.getValue();
    }
}
