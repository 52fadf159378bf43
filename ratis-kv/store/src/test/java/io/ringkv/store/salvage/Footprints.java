package io.ringkv.store.salvage;

import io.ringkv.shardlog.OperationCursor;
import io.ringkv.store.storage.table.KeyRange;
import java.util.List;
import java.util.stream.Collectors;

/** Shows footprints to the tests of other packages. */
public final class Footprints {

    private Footprints() {}

    /** Empty if no loss can affect the operation. */
    public static String describe(OperationCursor operation) {
        return Footprint.of(operation).stream()
                .map(Footprints::describe)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining(" and "));
    }

    private static String describe(Footprint footprint) {
        return (ranges(" reads ", footprint.reads)
                        + ranges(" writes ", footprint.writes)
                        + (footprint.keyspace == null ? "" : " in '" + footprint.keyspaceName + "'")
                        + (footprint.revision == 0
                                ? ""
                                : " revision " + (footprint.revision == Long.MAX_VALUE ? "any" : footprint.revision))
                        + (footprint.hasParts ? " has parts" : "")
                        + (footprint.endsLease ? " ends a lease" : ""))
                .strip();
    }

    private static String ranges(String verb, List<KeyRange> ranges) {
        return ranges.isEmpty()
                ? ""
                : verb
                        + ranges.stream()
                                .map(KeyRange::describe)
                                .sorted()
                                .distinct()
                                .toList();
    }
}
