package io.ringkv.testing.cluster;

import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.StartSplit;
import java.time.Duration;
import java.util.concurrent.CompletionException;

/** Splits shards as an operator would. */
public final class Splits {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private Splits() {}

    /** Splits a shard, waits for the purge, and returns the child's number. */
    public static int split(RingKvClient client, int shard) {
        int child = start(client, shard).getChildShard();
        ClusterStatus[] last = {ClusterStatus.getDefaultInstance()};
        EmbeddedCluster.await(
                TIMEOUT,
                () -> {
                    last[0] = client.blocking().status(LongTimeouts.READ);
                    return last[0].getShardsCount() >= child
                            && last[0].getOperationsCount() == 0
                            && last[0].getShardsList().stream()
                                    .allMatch(each -> each.getLeader() != 0 && !each.getHoldsSplitHalf());
                },
                () -> "the end of the split of shard " + shard + "; last seen: " + last[0]);
        return child;
    }

    /** Asks again while the managers refuse, as they do during a leader transfer or an earlier purge. */
    public static ChangeReply start(RingKvClient client, int shard) {
        ChangeRequest request = ChangeRequest.newBuilder()
                .setStartSplit(StartSplit.newBuilder().setShard(shard))
                .build();
        ChangeReply[] reply = new ChangeReply[1];
        String[] refusal = {""};
        EmbeddedCluster.await(
                TIMEOUT,
                () -> {
                    try {
                        reply[0] = client.admin().change(request, TIMEOUT).join();
                        return true;
                    } catch (CompletionException e) {
                        refusal[0] = String.valueOf(e.getMessage());
                        return false;
                    }
                },
                () -> refusal[0]);
        return reply[0];
    }
}
