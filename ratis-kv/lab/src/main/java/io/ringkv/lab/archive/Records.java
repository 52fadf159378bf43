package io.ringkv.lab.archive;

import com.google.common.collect.MapDifference;
import com.google.common.collect.Maps;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanResult;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The revision and digest of each key, from a point or a cluster. It scans with its own code, so it shares no bug with
 * a backup's scan.
 */
final class Records {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Map<String, String> byKey = new TreeMap<>();
    private final Predicate<Entry> isCompared;

    private Records(Predicate<Entry> isCompared) {
        this.isCompared = isCompared;
    }

    /**
     * Compares a point with the cluster at the point's revisions. Returns the difference in words; empty if there is
     * none.
     */
    static String compareWithCut(Backup point, Shards cluster) {
        Records found = new Records(entry -> true);
        point.manifest()
                .shards()
                .forEach(shard -> found.scan(
                        cluster,
                        new Shards.Point(shard.id(), shard.range(), shard.revision(), shard.shardTimeMillis())));
        point.manifest()
                .keyspaces()
                .forEach(keyspace -> found.scan(cluster.keyspace(keyspace.name(), TIMEOUT), keyspace.revision()));
        return found.differenceFrom(point);
    }

    /** Likewise with a cluster that was restored from the point, without the keys that may have expired since. */
    static String compareWithRestored(Backup point, Shards cluster) {
        Records found = new Records(
                entry -> entry.getExpiresAt() == 0 && entry.getLease().isEmpty());
        try (Cut cut = Cut.take(cluster, TIMEOUT)) {
            cut.points().forEach(shard -> found.scan(cluster, shard));
        }
        KeyspaceCopy.list(cluster, TIMEOUT)
                .forEach(keyspace -> found.scan(cluster.keyspace(keyspace.getName(), TIMEOUT), keyspace.getRevision()));
        return found.differenceFrom(point);
    }

    private void scan(Shards cluster, Shards.Point shard) {
        ScanAtOp.Builder scan = ScanAtOp.newBuilder()
                .setRange(ShardMapMessages.toMessage(shard.range()))
                .setRevision(shard.revision());
        ScanResult page;
        do {
            page = KeyspaceCalls.body(
                    ScanResult.parser(),
                    Waits.result(
                            cluster.call(shard.shard(), OperationType.OPERATION_TYPE_SCAN_AT, scan.build(), TIMEOUT)));
            page.getEntriesList().stream()
                    .filter(entry -> entry.getLease().isEmpty())
                    .forEach(entry -> add("", DataFile.withRemainingTtl(entry, shard.shardTimeMillis())));
            scan.getScanBuilder().setStart(page.getNextStart());
        } while (page.getMore());
    }

    private void scan(KeyspaceCalls keyspace, long revision) {
        long id = Waits.result(keyspace.describe()).getId();
        Waits.result(KeyspacePager.ofKeys(keyspace::read, id, revision, KeyspaceMessages.ZERO)
                .forEach(page -> page.getEntriesList().forEach(entry -> add(keyspace.name() + ":", entry))));
    }

    /** The leases of a keyspace have no key, and no history to compare them with. */
    private void add(String keyspace, Entry entry) {
        if (!entry.getKey().isEmpty() && isCompared.test(entry)) {
            byKey.put(
                    keyspace + entry.getKey().toString(StandardCharsets.ISO_8859_1),
                    "revision " + entry.getModRevision() + " with the digest "
                            + RecordDigest.EMPTY.plus(entry).hex());
        }
    }

    private String differenceFrom(Backup point) {
        Records saved = new Records(isCompared);
        point.manifest().shards().forEach(shard -> point.read(List.of(shard), entry -> saved.add("", entry)));
        point.manifest()
                .keyspaces()
                .forEach(keyspace -> point.read(List.of(keyspace), entry -> saved.add(keyspace.name() + ":", entry)));
        MapDifference<String, String> difference = Maps.difference(saved.byKey, byKey);
        List<String> keys = Stream.of(
                        difference.entriesDiffering(), difference.entriesOnlyOnLeft(), difference.entriesOnlyOnRight())
                .flatMap(entries -> entries.keySet().stream())
                .toList();
        return keys.isEmpty()
                ? ""
                : keys.size() + " keys differ; the point has " + saved.byKey.getOrDefault(keys.get(0), "nothing")
                        + " for " + keys.get(0) + ", and the cluster has " + byKey.getOrDefault(keys.get(0), "nothing");
    }
}
