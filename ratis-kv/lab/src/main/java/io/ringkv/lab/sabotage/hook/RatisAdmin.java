package io.ringkv.lab.sabotage.hook;

import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RatisRequests;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.ShardReplica;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the voters of a shard directly in the Ratis server of this process, bypassing all rules of RingKV. For
 * sabotage only. Thread-safe.
 */
public final class RatisAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(RatisAdmin.class);

    private final AtomicBoolean busy = new AtomicBoolean();

    /** Asks the replica, which must lead, for these voters; does nothing while an earlier request is under way. */
    public void setVoters(@Nullable ShardReplica replica, List<ServerRecord> voters) {
        RaftDivision division = replica instanceof HostedReplica hosted ? hosted.raftDivision() : null;
        if (division == null || !busy.compareAndSet(false, true)) {
            return;
        }
        List<RaftPeer> peers = voters.stream()
                .map(voter -> RaftPeer.newBuilder()
                        .setId(RaftIds.peer(voter.id().value()))
                        .setAddress(voter.raftAddress())
                        .build())
                .toList();
        RaftServer server = division.ratis().getRaftServer();
        SetConfigurationRequest request = new SetConfigurationRequest(
                ClientId.randomId(), server.getId(), RaftIds.group(division.group()), 0, peers);
        var unused = RatisRequests.outcome(() -> server.setConfigurationAsync(request))
                .whenComplete((done, failure) -> {
                    busy.set(false);
                    if (failure != null) {
                        LOG.warn("event=voters-not-set group={} why=\"{}\"", division.group(), failure.getMessage());
                    }
                });
    }
}
