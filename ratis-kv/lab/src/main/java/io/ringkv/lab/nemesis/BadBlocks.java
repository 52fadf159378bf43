package io.ringkv.lab.nemesis;

import io.ringkv.common.wire.IdMessages;
import io.ringkv.lab.damage.BlockDamage;
import io.ringkv.rpc.ShardRecord;
import io.ringkv.rpc.ShardStatus;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** Kills all servers, and applies a {@link BlockDamage} to every shard. The shards must heal by themselves. */
final class BadBlocks implements FaultAction {
    private final ProcessCluster cluster;
    private final Members members;
    private final Rejoin rejoin;

    BadBlocks(ProcessCluster cluster, Members members, Rejoin rejoin) {
        this.cluster = cluster;
        this.members = members;
        this.rejoin = rejoin;
    }

    @Override
    public List<String> words() {
        return members.servers();
    }

    @Override
    public boolean awaitPermission() throws IOException, InterruptedException {
        return rejoin.awaitHealthy();
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        // This moves the records into tables, and purges the logs from which a replica could rebuild them alone.
        if (!cluster.tryRingKv(List.of("compact", "--endpoints", members.endpoints()))) {
            cluster.note("not all replicas were compacted before the damage");
        }
        List<ShardStatus> shards = members.shards();
        onAllServers("kill");
        for (ShardStatus shard : shards) {
            ShardRecord record = shard.getRecord();
            int damaged = BlockDamage.apply(
                    IdMessages.groupId(record.getGroupId()),
                    members.servers().stream().map(cluster::data).toList());
            cluster.note("damaged a block on " + damaged + " of " + record.getReplicasCount() + " replicas of shard "
                    + record.getShard());
        }
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        onAllServers("start");
        rejoin.awaitHealthy();
    }

    private void onAllServers(String command) throws IOException, InterruptedException {
        cluster.command(
                Stream.concat(Stream.of(command), members.servers().stream()).toList());
    }
}
