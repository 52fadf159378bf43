package io.ringkv.common.shardmap;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The routing information of one shard.
 *
 * <p>Records of a shard are ordered by incarnation, then range epoch, then replica epoch ({@link #compareEpoch}). Every
 * receiver keeps the greatest, so all copies converge regardless of the order of updates.
 *
 * @param id the number of the shard
 * @param group the Raft group of this incarnation
 * @param incarnation starts at 1 and increases when the shard is restored or recovered with data loss
 * @param range the shard's arc of the ring
 * @param rangeEpoch increases when the range changes: split, merge, restore
 * @param replicaEpoch increases when the replicas change
 * @param replicas the replicas, on distinct servers; the first is the preferred leader. Empty before the initial
 *     placement
 * @param leaderHint the last known leader, or null; it has no epoch and may be wrong
 */
public record ShardRecord(
        ShardId id,
        GroupId group,
        int incarnation,
        TokenRange range,
        long rangeEpoch,
        long replicaEpoch,
        List<ReplicaRecord> replicas,
        @Nullable ServerId leaderHint) {

    /**
     * @throws IllegalArgumentException if the incarnation is below 1, an epoch is negative, or a server occurs twice
     */
    public ShardRecord {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(range, "range");
        RecordChecks.checkAtLeast("incarnation", incarnation, 1);
        RecordChecks.checkAtLeast("rangeEpoch", rangeEpoch, 0);
        RecordChecks.checkAtLeast("replicaEpoch", replicaEpoch, 0);
        replicas = List.copyOf(replicas);
        RecordChecks.checkDistinct("server of a replica", replicas, ReplicaRecord::server);
    }

    /**
     * Compares how new two records of the same shard are, leader hints aside.
     *
     * @return below 0 if this one is older, 0 if neither, above 0 if it is newer
     * @throws IllegalArgumentException if they are records of different shards
     */
    public int compareEpoch(ShardRecord other) {
        if (!id.equals(other.id)) {
            throw new IllegalArgumentException("shard " + other.id + " (expected: " + id + ")");
        }
        int compared = Integer.compare(incarnation, other.incarnation);
        if (compared == 0) {
            compared = Long.compare(rangeEpoch, other.rangeEpoch);
        }
        return compared == 0 ? Long.compare(replicaEpoch, other.replicaEpoch) : compared;
    }

    /**
     * Returns the newer of two records of the same shard. If the epochs are equal, returns this record with the other's
     * leader hint, if it has one, because the hint received last is the better guess.
     */
    public ShardRecord merge(ShardRecord received) {
        int compared = received.compareEpoch(this);
        if (compared != 0) {
            return compared > 0 ? received : this;
        }
        return received.leaderHint == null ? this : withLeaderHint(received.leaderHint);
    }

    /** Returns a copy with the given leader hint. */
    public ShardRecord withLeaderHint(@Nullable ServerId leader) {
        if (Objects.equals(leaderHint, leader)) {
            return this;
        }
        return new ShardRecord(id, group, incarnation, range, rangeEpoch, replicaEpoch, replicas, leader);
    }

    /** The servers whose replicas count for the majority, in the order of {@link #replicas}. */
    public List<ServerId> voters() {
        // A manager asks every shard several times per tick, and a stream would take a tenth of its time.
        List<ServerId> voters = new ArrayList<>(replicas.size());
        for (ReplicaRecord replica : replicas) {
            if (replica.role() == ReplicaRole.VOTER) {
                voters.add(replica.server());
            }
        }
        return Collections.unmodifiableList(voters);
    }
}
