package io.ringkv.testing.lab.history;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * An operation on a group of eight keys, its slots: a scan, a write, or a write that depends on a scan.
 *
 * @param limit how many entries it scans, from the last if negative; 0 for no scan
 * @param slot the slot that it writes, moved on by one for each entry found; or {@link #NONE} or {@link #ALL}
 * @param value what it writes; 0 deletes the slot, and so does any value if the scan has found that slot
 */
public record RangeStep(int limit, int slot, long value) {
    /** The number of keys in a group. */
    public static final int SLOTS = 8;

    /** In place of a slot: it writes nothing. */
    public static final int NONE = -1;

    /** In place of a slot: it deletes what the scan has found, or without a scan the whole group. */
    public static final int ALL = SLOTS;

    /** Rejects a limit or slot outside the group. */
    public RangeStep {
        if (limit < -SLOTS || limit > SLOTS || slot < NONE || slot > ALL) {
            throw new IllegalArgumentException(
                    "limit " + limit + " and slot " + slot + " (expected: -8 to 8, and -1 to 8)");
        }
    }

    /**
     * Reads the input of an operation.
     *
     * @throws IllegalArgumentException if it is not a step
     */
    public static RangeStep of(Datum input) {
        List<String> words = input.items().stream().map(Datum::toString).toList();
        if (words.size() != 3) {
            throw new IllegalArgumentException("step on a range: " + input + " (expected: limit, slot and value)");
        }
        return new RangeStep(
                Integer.parseInt(words.get(0)), Integer.parseInt(words.get(1)), Long.parseLong(words.get(2)));
    }

    /** Returns it as the input of an operation. */
    public Datum toDatum() {
        return Datum.of(List.of(Datum.of(limit), Datum.of(slot), Datum.of(value)));
    }

    /** Returns the slots and values that a scan has found, in their order, as the output of an operation. */
    public static Datum output(Map<Integer, Long> found) {
        return Datum.ofTexts(found.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .toList());
    }

    /** Returns what it writes after finding these slots, with 0 for a deletion. */
    public Map<Integer, Long> writes(Set<Integer> found) {
        Map<Integer, Long> writes = new TreeMap<>();
        if (slot == ALL) {
            IntStream.range(0, SLOTS)
                    .filter(each -> limit == 0 || found.contains(each))
                    .forEach(each -> writes.put(each, 0L));
        } else if (slot != NONE) {
            int target = (slot + found.size()) % SLOTS;
            writes.put(target, found.contains(target) ? 0 : value);
        }
        return writes;
    }
}
