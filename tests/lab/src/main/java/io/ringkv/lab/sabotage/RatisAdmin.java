package io.ringkv.lab.sabotage;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.shardmap.ServerRecord;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.util.TimeDuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the voters of a shard with Ratis' own client, bypassing all rules of RingKV. For sabotage only. Thread-safe.
 */
public final class RatisAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(RatisAdmin.class);
    private static final int ATTEMPTS = 10;

    private final AtomicBoolean busy = new AtomicBoolean();

    /** Asks for these voters, of whom one must lead, in the background; does nothing while an earlier request is under way. */
    public void setVoters(GroupId group, List<ServerRecord> voters) {
        List<RaftPeer> peers = voters.stream()
                .map(voter -> RaftPeer.newBuilder()
                        .setId(voter.id().toString())
                        .setAddress(voter.raftAddress())
                        .build())
                .toList();
        if (busy.compareAndSet(false, true)) {
            Thread thread = new Thread(() -> ask(RaftGroupId.valueOf(group.value()), peers), "ratis-admin");
            thread.setDaemon(true);
            thread.start();
        }
    }

    private void ask(RaftGroupId group, List<RaftPeer> peers) {
        try (RaftClient client = RaftClient.newBuilder()
                .setProperties(new RaftProperties())
                .setRaftGroup(RaftGroup.valueOf(group, peers))
                .setRetryPolicy(
                        RetryPolicies.retryUpToMaximumCountWithFixedSleep(ATTEMPTS, TimeDuration.ONE_MILLISECOND))
                .build()) {
            client.admin().setConfiguration(peers);
        } catch (IOException e) {
            LOG.warn("event=voters-not-set group={} why=\"{}\"", group, e.getMessage());
        } finally {
            busy.set(false);
        }
    }
}
