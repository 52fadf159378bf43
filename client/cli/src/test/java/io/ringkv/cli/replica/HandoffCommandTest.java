package io.ringkv.cli.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.CommandRun;
import io.ringkv.cli.MemoryClient;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardRecord;
import io.ringkv.rpc.ShardStatus;
import org.junit.jupiter.api.Test;

final class HandoffCommandTest {
    private final MemoryClient client = new MemoryClient();

    @Test
    void listsEachReplicaThatDoesNotKeepUpWithItsCause() {
        describe(ShardStatus.newBuilder()
                .addReplicas(replica(1, 900).setCaughtUp(true))
                .addReplicas(replica(2, 899).setCaughtUp(true).setLaggingMillis(100))
                .addReplicas(replica(3, 400).setLaggingMillis(90_000))
                .addReplicas(replica(4, 0).setFailure("checksum"))
                .addReplicas(ReplicaStatus.newBuilder().setServerId(5))
                .addReplicas(replica(7, 880).setCaughtUp(true).setLaggingMillis(1_500))
                .setJoining(replica(6, 0)));

        assertThat(CommandRun.of(client, "handoff").out().replaceAll(" +", " ").replaceAll("\\S+Z", "TIME"))
                .isEqualTo("""
                        SHARD SERVER ENTRIES BEHIND SINCE FOR CAUSE
                         4 s3 500 TIME 1 min 30 s catching up
                         4 s4 900 - - failed: checksum
                         4 s5 - - - not reported
                         4 s7 20 TIME 1.5 s server is SUSPECT
                         4 s6 900 - - joining
                        """);
        assertThat(CommandRun.of(client, "handoff", "-o", "jsonl").out())
                .contains("{\"shard\":4,\"server\":\"s3\",\"entriesBehind\":500,\"since\":\"")
                .contains("\"entriesBehind\":null,\"since\":null,\"laggingMillis\":null,\"cause\":\"not reported\"}");
    }

    @Test
    void saysThatNothingLagsOnlyIfTheManagerLeaderKnowsIt() {
        assertThat(CommandRun.of(client, "handoff").exitCode()).isEqualTo(5);

        describe(ShardStatus.newBuilder().addReplicas(replica(1, 900).setCaughtUp(true)));

        assertThat(CommandRun.of(client, "handoff").out()).isEqualTo("No replica lags.\n");
    }

    private void describe(ShardStatus.Builder shard) {
        ClusterStatus.Builder status = ClusterStatus.newBuilder()
                .setComplete(true)
                .addShards(shard.setRecord(ShardRecord.newBuilder().setShard(4)));
        for (int id = 1; id <= 7; id++) {
            status.addServers(ServerStatus.newBuilder()
                    .setServer(ServerRecord.newBuilder()
                            .setServerId(id)
                            .setLabel("s" + id)
                            .setState(id == 7 ? ServerState.SERVER_STATE_SUSPECT : ServerState.SERVER_STATE_ACTIVE)));
        }
        client.status = status.build();
    }

    private static ReplicaStatus.Builder replica(long server, long index) {
        return ReplicaStatus.newBuilder()
                .setServerId(server)
                .setReported(true)
                .setAppliedIndex(index)
                .setCommitIndex(index);
    }
}
