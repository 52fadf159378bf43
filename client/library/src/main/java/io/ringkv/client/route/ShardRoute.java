package io.ringkv.client.route;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ShardRecord;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The routing state of one shard: its latest known record and its presumed leader. The leader is learned from replies
 * or, failing that, from hints in the shard map, and may always be wrong.
 */
public final class ShardRoute {

    private ShardRecord record;
    private List<ServerId> voters;
    private @Nullable ServerId leader;
    private long leaderTerm;
    private int rotation;
    private boolean wasLed;

    /**
     * The incarnation that {@link #revisionSeen} belongs to: the record's, or a later one from a joined session token.
     */
    private int incarnationSeen;

    private long revisionSeen;

    ShardRoute(ShardRecord record) {
        this.record = record;
        this.voters = votersOf(record);
        this.leader = record.leaderHint();
        this.incarnationSeen = record.incarnation();
    }

    private static List<ServerId> votersOf(ShardRecord record) {
        return record.replicas().stream()
                .filter(replica -> replica.role() == ReplicaRole.VOTER)
                .map(ReplicaRecord::server)
                .toList();
    }

    /** Number of the shard. */
    public ShardId id() {
        return record.id();
    }

    /** The newest record. */
    public ShardRecord record() {
        return record;
    }

    /** Servers that may lead or answer reads. */
    public List<ServerId> voters() {
        return voters;
    }

    /** The server believed to lead; null if none is. */
    public @Nullable ServerId leader() {
        return leader;
    }

    void update(ShardRecord newer) {
        seen(newer.incarnation(), 0);
        record = newer;
        voters = votersOf(newer);
        if (leader != null && !voters.contains(leader)) {
            leader = null;
        }
        if (leader == null) {
            leader = newer.leaderHint();
        }
    }

    /** The latest incarnation known to this client. Its record may not have arrived yet. */
    public int incarnationSeen() {
        return incarnationSeen;
    }

    /**
     * Highest revision of that incarnation that this client, or one whose session it has joined, has written or seen; 0
     * = none.
     */
    public long revisionSeen() {
        return revisionSeen;
    }

    /**
     * Returns the minimum revision for a session read. No revision of a superseded incarnation is sufficient.
     *
     * @param incarnation the incarnation that the request is sent to; the route may have a newer one by now
     */
    public long revisionWanted(int incarnation) {
        return incarnationSeen == incarnation ? revisionSeen : Long.MAX_VALUE;
    }

    /** A state of an incarnation of the shard was written or seen. */
    public void seen(int incarnation, long revision) {
        if (incarnation > incarnationSeen) {
            incarnationSeen = incarnation;
            revisionSeen = revision;
        } else if (incarnation == incarnationSeen) {
            revisionSeen = Math.max(revisionSeen, revision);
        }
    }

    /** Applies a published leader hint. A hint from a known term does not override what servers have replied since. */
    void leaderPublished(ServerId server, long term) {
        wasLed = true;
        if (term > leaderTerm || (leader == null && term == leaderTerm)) {
            leaderTerm = term;
            leader = server;
        }
    }

    /** Whether it may be the child of a split that has not elected its first leader. */
    public boolean mayBeUnborn() {
        return !wasLed && record.rangeEpoch() > 1;
    }

    /** A server answered as the leader. */
    public void leaderAnswered(ServerId server) {
        wasLed = true;
        leader = server;
    }

    /** A server named the leader. */
    public void leaderLearned(ServerId server) {
        leader = server;
    }

    /** This server does not lead, or is not reachable. */
    public void notLeading(ServerId server) {
        if (server.equals(leader)) {
            leader = null;
        }
    }

    /**
     * Chooses the server for a request that needs the leader: the presumed leader, unless it is unusable or was tried;
     * otherwise the next voter in rotation.
     *
     * @param usable whether a server can be sent to now
     * @param tried the servers to exclude
     * @return null if none is left
     */
    public @Nullable ServerId chooseLeader(Predicate<ServerId> usable, List<ServerId> tried) {
        ServerId believed = leader;
        if (believed != null && !tried.contains(believed) && usable.test(believed)) {
            return believed;
        }
        return chooseAny(usable, tried);
    }

    /** The next replica in rotation that is usable and was not tried; null if none is left. */
    public @Nullable ServerId chooseAny(Predicate<ServerId> usable, List<ServerId> tried) {
        int count = voters.size();
        for (int i = 0; i < count; i++) {
            ServerId candidate = voters.get((rotation + i) % count);
            if (!tried.contains(candidate) && usable.test(candidate)) {
                rotation = (rotation + i + 1) % count;
                return candidate;
            }
        }
        return null;
    }
}
