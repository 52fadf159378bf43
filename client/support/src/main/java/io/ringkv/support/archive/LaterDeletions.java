package io.ringkv.support.archive;

import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.DeletedKeyspace;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells a cluster that is restored to a point which keyspaces were deleted after it. Pure.
 *
 * <p>Invariant: a certificate that the point refuses stays refused. If the archive knows that a name has changed hands
 * since, the certificates of its other owners open neither the restored keyspace nor one that is created later.
 */
final class LaterDeletions {
    private LaterDeletions() {}

    /** Returns the rules of a point, with what a later point knows of deletions. */
    static AccessRules addTo(
            AccessRules rules, ArchiveRecord.Point point, AccessRules laterRules, ArchiveRecord.Point later) {
        Map<String, List<Long>> restored = idsByName(point);
        Map<String, List<Long>> remaining = idsByName(later);
        SortedMap<String, List<DeletedKeyspace>> lives = livesByName(rules);
        livesByName(laterRules)
                .forEach((name, known) -> lives.put(
                        name,
                        extended(
                                lives.getOrDefault(name, List.of()),
                                known,
                                restored.getOrDefault(name, List.of()),
                                remaining.getOrDefault(name, List.of()))));
        return rules.toBuilder()
                .clearDeletedKeyspaces()
                .addAllDeletedKeyspaces(
                        lives.values().stream().flatMap(List::stream).toList())
                .build();
    }

    /**
     * Takes only ids and times from the later lives of a name, because what those accept is meant for the later
     * keyspace.
     *
     * @param restored the ids of the keyspace at the point, if there is one
     * @param remaining those of the keyspace at the later point
     */
    private static List<DeletedKeyspace> extended(
            List<DeletedKeyspace> own, List<DeletedKeyspace> known, List<Long> restored, List<Long> remaining) {
        long lastMillis = own.isEmpty() ? 0 : own.get(own.size() - 1).getWallMillis();
        List<DeletedKeyspace> lives = new ArrayList<>(own);
        Set<Long> ofOwner = new HashSet<>(restored);
        boolean isHandedOver = false;
        int lastOfOwner = -1;
        for (DeletedKeyspace life : known) {
            if (life.getWallMillis() > lastMillis) {
                boolean isOwners = isHandedOver || !Collections.disjoint(life.getIdsList(), ofOwner);
                if (isOwners) {
                    ofOwner.addAll(life.getIdsList());
                    lastOfOwner = lives.size();
                }
                isHandedOver = isOwners && life.getUsersKept();
                lives.add(life.toBuilder().setAccepted(isOwners).build());
            }
        }
        if (lastOfOwner >= 0 && !remaining.isEmpty()) {
            DeletedKeyspace.Builder last = lives.get(lastOfOwner).toBuilder();
            if (isHandedOver || !Collections.disjoint(remaining, ofOwner)) {
                // The owner may have got certificates with the id of its later keyspace.
                remaining.stream().filter(ofOwner::add).forEach(last::addIds);
            } else {
                last.setCopyRemains(true);
            }
            lives.set(lastOfOwner, last.build());
        }
        return lives;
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
