package io.ringkv.client.archive;

import io.ringkv.client.operation.KeyspaceLives;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.DeletedKeyspace;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells a cluster that is restored to a point which keyspaces were deleted after it. Pure.
 *
 * <p>Invariant: if the archive knows that a name has changed hands, the certificates of its other owners do not open the restored keyspace,
 * or one that is created later.
 */
final class LaterDeletions {
    private LaterDeletions() {}

    /** Returns the rules of a point, with what a later point knows of deletions. */
    static AccessRules addTo(
            AccessRules rules, ArchiveRecord.Point point, AccessRules laterRules, ArchiveRecord.Point later) {
        Map<String, List<Long>> restored = idsByName(point);
        Map<String, List<Long>> remaining = idsByName(later);
        SortedMap<String, List<DeletedKeyspace>> lives = livesByName(rules);
        livesByName(laterRules).forEach((name, known) -> {
            List<Long> ids = restored.get(name);
            if (ids == null) {
                lives.put(name, known);
                return;
            }
            List<DeletedKeyspace> ended = KeyspaceLives.ofRemainingCopy(known, ids);
            if (ended.isEmpty()) {
                return;
            }
            // A keyspace that was only deleted has no other owner to keep out.
            boolean isUsedAgain = (remaining.containsKey(name) && Collections.disjoint(remaining.get(name), ids))
                    || known.get(known.size() - 1).getWallMillis()
                            > ended.get(ended.size() - 1).getWallMillis();
            if (isUsedAgain) {
                long firstMillis = ended.get(0).getWallMillis();
                Stream<DeletedKeyspace> earlier = known.stream().filter(life -> life.getWallMillis() < firstMillis);
                lives.put(name, Stream.concat(earlier, ended.stream()).toList());
            }
        });
        return rules.toBuilder()
                .clearDeletedKeyspaces()
                .addAllDeletedKeyspaces(
                        lives.values().stream().flatMap(List::stream).toList())
                .build();
    }

    private static SortedMap<String, List<DeletedKeyspace>> livesByName(AccessRules rules) {
        return rules.getDeletedKeyspacesList().stream()
                .collect(Collectors.groupingBy(DeletedKeyspace::getName, TreeMap::new, Collectors.toList()));
    }

    private static Map<String, List<Long>> idsByName(ArchiveRecord.Point point) {
        return point.getPartsList().stream()
                .filter(part -> !part.getSource().getKeyspace().isEmpty())
                .collect(Collectors.toMap(
                        part -> part.getSource().getKeyspace(),
                        part -> Stream.concat(
                                        Stream.of(part.getSource().getKeyspaceId()),
                                        KeyspaceLives.idsOf(part.getSaved().getLineage()).stream())
                                .toList()));
    }
}
