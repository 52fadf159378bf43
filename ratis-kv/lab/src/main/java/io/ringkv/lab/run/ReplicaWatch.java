package io.ringkv.lab.run;

import com.google.protobuf.ByteString;
import io.ringkv.lab.run.ReplicaFindings.Agreement;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Replica;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardRecord;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.testing.lab.check.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects and compares the digests that replicas report during a run. Two different digests at the same index of the
 * same log are a violation, even if the cluster detects and repairs the divergence later. So is a voter change that
 * breaks the rules of {@link VoterWatch}. Has no clock; safe for use by any thread.
 */
final class ReplicaWatch {
    /** Of each shard, so that a run of many hours fits into memory; the oldest are forgotten. */
    private static final int INDEXES_MAX = 10_000;

    private static final int DIFFERENCES_MAX = 20;

    /** By Raft group: each incarnation of a shard has its own log. */
    private final Map<ByteString, Log> logs = new HashMap<>();

    private final List<String> differences = new ArrayList<>();
    private final Set<String> breaches = new LinkedHashSet<>();
    private long managerTerm;
    private ClusterStatus last = ClusterStatus.getDefaultInstance();

    /** What was said of one log: index, then server. */
    private static final class Log {
        private final TreeMap<Long, Map<Long, Said>> digests = new TreeMap<>();
        private final VoterWatch voters = new VoterWatch();
        private long newestIndex;
    }

    private record Said(ByteString digest, long atNanos) {}

    /** Takes over what the managers know. */
    synchronized void see(ClusterStatus status, long nowNanos) {
        last = status;
        managerTerm = Math.max(managerTerm, status.getComplete() ? status.getManagerTerm() : 0);
        Map<Long, String> labels = new HashMap<>();
        for (ServerStatus server : status.getServersList()) {
            labels.put(server.getServer().getServerId(), server.getServer().getLabel());
        }
        for (ShardStatus shard : status.getShardsList()) {
            Log log = logOf(shard.getRecord());
            if (status.getComplete() && status.getManagerTerm() == managerTerm && breaches.size() < DIFFERENCES_MAX) {
                log.voters
                        .see(shard, status.getOperationsList(), server -> name(labels, server), nowNanos)
                        .forEach(breach ->
                                breaches.add("shard " + shard.getRecord().getShard() + ": " + breach));
            }
            for (ReplicaStatus replica : shard.getReplicasList()) {
                log.newestIndex = Math.max(log.newestIndex, replica.getDigestIndex());
                hear(shard, log, replica, replica.getDigestIndex(), replica.getDigest(), labels, nowNanos);
                hear(shard, log, replica, replica.getMarkIndex(), replica.getMarkDigest(), labels, nowNanos);
            }
        }
    }

    private Log logOf(ShardRecord record) {
        return logs.computeIfAbsent(record.getGroupId(), group -> new Log());
    }

    private void hear(
            ShardStatus shard,
            Log log,
            ReplicaStatus replica,
            long index,
            ByteString digest,
            Map<Long, String> labels,
            long nowNanos) {
        if (digest.isEmpty()) {
            return;
        }
        Map<Long, Said> said = log.digests.computeIfAbsent(index, unheard -> new TreeMap<>());
        Said before = said.get(replica.getServerId());
        if (before != null && before.digest().equals(digest)) {
            return;
        }
        said.forEach((server, other) -> {
            if (!other.digest().equals(digest) && differences.size() < DIFFERENCES_MAX) {
                differences.add("shard " + shard.getRecord().getShard() + " after entry " + index + ": "
                        + name(labels, server) + " had " + hex(other.digest()) + ", "
                        + name(labels, replica.getServerId()) + " " + hex(digest));
            }
        });
        said.put(replica.getServerId(), new Said(digest, nowNanos));
        while (log.digests.size() > INDEXES_MAX) {
            log.digests.pollFirstEntry();
        }
    }

    private static String name(Map<Long, String> labels, long server) {
        return labels.getOrDefault(server, Long.toHexString(server));
    }

    private static String hex(ByteString digest) {
        return HexFormat.of().formatHex(digest.toByteArray());
    }

    /**
     * Whether replicas have differed, or voters have changed against the rules. Nothing that follows changes the
     * verdict.
     */
    synchronized boolean hasSeenViolation() {
        return !breaches.isEmpty() || !differences.isEmpty();
    }

    /** The highest index that any replica reported, by Raft group. */
    synchronized Map<ByteString, Long> newestIndexes() {
        Map<ByteString, Long> indexes = new HashMap<>();
        logs.forEach((group, log) -> indexes.put(group, log.newestIndex));
        return indexes;
    }

    /**
     * Returns the result of the comparison.
     *
     * @param floors the index that the common state must include, by Raft group; a group without one is undecided
     * @param quietNanos time of the last fault or write of the load
     */
    synchronized ReplicaFindings findings(Map<ByteString, Long> floors, long quietNanos) {
        List<Agreement> agreements = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (ShardStatus shard : last.getShardsList()) {
            ShardRecord record = shard.getRecord();
            Long floor = floors.get(record.getGroupId());
            Agreement agreement = floor == null ? null : agreement(record, floor, quietNanos);
            if (agreement == null) {
                missing.add(Integer.toString(record.getShard()));
            } else {
                agreements.add(agreement);
            }
        }
        List<String> violations =
                Stream.concat(differences.stream(), breaches.stream()).toList();
        Verdict verdict = !violations.isEmpty()
                ? Verdict.VIOLATED
                : missing.isEmpty() && !agreements.isEmpty() ? Verdict.OK : Verdict.UNKNOWN;
        return new ReplicaFindings(verdict, sentence(verdict, agreements.size(), missing), violations, agreements);
    }

    private String sentence(Verdict verdict, int agreed, List<String> missing) {
        return switch (verdict) {
            case OK -> "the replicas of each of " + agreed + " shards are equal";
            case VIOLATED ->
                differences.isEmpty()
                        ? "a voter change violated the membership rules: "
                                + breaches.iterator().next()
                        : "replicas differ: " + differences.get(0);
            case UNKNOWN ->
                missing.isEmpty()
                        ? "no manager reported the state of the replicas"
                        : "not all replicas reported a digest for a common log index, in shards "
                                + String.join(", ", missing);
        };
    }

    private @Nullable Agreement agreement(ShardRecord record, long floor, long quietNanos) {
        Agreement first = null;
        for (Map.Entry<Long, Map<Long, Said>> entry :
                logOf(record).digests.tailMap(floor, true).entrySet()) {
            long at = quietNanos;
            Said said = null;
            for (Replica replica : record.getReplicasList()) {
                Said next = entry.getValue().get(replica.getServerId());
                boolean differs = said != null && next != null && !next.digest().equals(said.digest());
                said = next;
                if (next == null || differs) {
                    said = null;
                    break;
                }
                at = Math.max(at, next.atNanos());
            }
            double millis = (at - quietNanos) / 1e6;
            if (said != null && (first == null || millis < first.millis())) {
                first = new Agreement(record.getShard(), entry.getKey(), hex(said.digest()), millis);
            }
        }
        return first;
    }
}
