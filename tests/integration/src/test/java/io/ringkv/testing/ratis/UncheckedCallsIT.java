package io.ringkv.testing.ratis;

import static io.ringkv.testing.ratis.ScriptedMember.awaitResult;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The port of bare Ratis 3.3.1 checks neither for whom a request is meant nor who may send it. These tests use gRPC,
 * because Ratis could fix both defects in its transport.
 */
class UncheckedCallsIT {
    @TempDir
    private Path directory;

    private RatisCluster cluster;
    private RatisServer a;
    private RatisServer b;

    @BeforeEach
    void createGroupOfOneAndOneEmptyReplica() throws Exception {
        cluster = RatisCluster.of(2, directory)
                .properties(properties -> RaftServerConfigKeys.LeaderElection.setMemberMajorityAdd(properties, true))
                .keepsLeading(1)
                .start();
        a = cluster.server(1);
        b = cluster.server(2);
        cluster.createGroup(a);
        b.addGroup(true, List.of());
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    @RatisDefect(item = 18, workaround = "the check of the addressee in CallAdmission")
    void serverAcknowledgesInPlaceOfTheVoterAtWhoseAddressItListens() throws Exception {
        RaftPeer absent =
                RaftPeer.newBuilder(b.peer()).setId(b.id() + "-predecessor").build();

        // Each commit from now on needs both voters.
        RaftClientReply change = awaitResult(a.division()
                .getRaftServer()
                .setConfigurationAsync(new SetConfigurationRequest(
                        ClientId.randomId(), a.id(), cluster.groupId(), 1, List.of(a.peer(), absent))));

        assertThat(change.isSuccess()).isTrue();
        assertThat(a.voters().current()).containsExactlyInAnyOrder(a.id(), absent.getId());
        assertThat(awaitResult(a.write("x", "on one voter")).isSuccess()).isTrue();
    }

    @Test
    @RatisDefect(item = 59, workaround = "the filter of methods in RaftPort")
    void clientOfTheRaftPortChangesTheVotersAndDeletesAGroup() throws Exception {
        Path files = b.division().getRaftStorage().getStorageDir().getRoot().toPath();

        try (RaftClient client = RaftClient.newBuilder()
                .setRaftGroup(RaftGroup.valueOf(cluster.groupId(), a.peer(), b.peer()))
                .setLeaderId(a.id())
                .setProperties(patientClient())
                .setRetryPolicy(RetryPolicies.noRetry())
                .build()) {
            client.admin().setConfiguration(List.of(a.peer(), b.peer()));
            assertThat(a.voters().current()).containsExactlyInAnyOrder(a.id(), b.id());

            assertThat(files).isDirectory();
            client.getGroupManagementApi(b.id()).remove(cluster.groupId(), true, false);
            assertThat(files).doesNotExist();
        }
    }

    /** The default timeout of 3 s is too short for a loaded machine. */
    private static RaftProperties patientClient() {
        RaftProperties properties = new RaftProperties();
        RaftClientConfigKeys.Rpc.setRequestTimeout(
                properties, TimeDuration.valueOf(Await.DEADLINE.toMillis(), TimeUnit.MILLISECONDS));
        return properties;
    }
}
