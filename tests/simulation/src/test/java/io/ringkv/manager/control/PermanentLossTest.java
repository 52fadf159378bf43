package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.command.operation.StartOperation;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.RemoveServer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/**
 * A server that is removed never comes back. While voters change, the published ones do not say whom their shard needs:
 * the leader may have written the new set already, and then it can commit nothing without a majority of that one too.
 */
class PermanentLossTest {

    private static final ShardId SHARD = new ShardId(1);
    private static final long TIMEOUT_MILLIS = 120_000;

    private SimulatedCluster cluster = settled(1);

    @Test
    void theSecondVoterOfAShardIsNotLetGoWhileItIsBeingAdded() {
        int only = shard().voters().first();
        int second = only == 1 ? 2 : 1;
        start(OperationKind.MOVE_REPLICA, only, second);
        await(() -> leader().configuration().isTransitional());

        assertRefused(second);
        server(second).crash();
        await(() -> cluster.managers.state().stateOf(Clusters.server(second)) == ServerState.DOWN);
        assertRefused(second);

        server(second).start();
        cluster.settle();
    }

    @Test
    void oneOfTheLastTwoIsNotLetGoWhileTheThirdIsBeingRemoved() {
        cluster = settled(3);
        int leader = leader().server.number;
        int leaving = shard().voters().stream()
                .filter(voter -> voter != leader)
                .findFirst()
                .orElseThrow();
        int staying = shard().voters().stream()
                .filter(voter -> voter != leader && voter != leaving)
                .findFirst()
                .orElseThrow();
        start(OperationKind.REMOVE_REPLICA, leaving, 0);
        await(() -> leader().configuration().isTransitional());

        server(staying).crash();
        await(() -> cluster.managers.state().stateOf(Clusters.server(staying)) == ServerState.DOWN);
        assertRefused(staying);

        server(staying).start();
        cluster.settle();
    }

    private static SimulatedCluster settled(int replicationFactor) {
        SimulatedCluster cluster = new SimulatedCluster(1, Sabotage.NONE, 4, 1, replicationFactor);
        cluster.place();
        cluster.settle();
        return cluster;
    }

    private ShardModel shard() {
        return Objects.requireNonNull(cluster.shards.get(SHARD.value()));
    }

    private ReplicaModel leader() {
        return Objects.requireNonNull(shard().leader());
    }

    private ServerModel server(int number) {
        return Objects.requireNonNull(cluster.servers.get(number));
    }

    private void start(OperationKind kind, int source, int target) {
        Object unused = cluster.managers.request(new StartOperation(new OperationOrder(
                kind,
                SHARD,
                Clusters.server(source),
                target == 0 ? null : Clusters.server(target),
                "",
                Requester.OPERATOR)));
    }

    private void assertRefused(int server) {
        CompletableFuture<?> answer = Objects.requireNonNull(cluster.managers.change(ChangeRequest.newBuilder()
                .setRemoveServer(RemoveServer.newBuilder()
                        .setServer(Clusters.server(server).toString())
                        .setForce(true))));
        await(answer::isDone);

        assertThatThrownBy(answer::join).hasMessageContaining("would have no majority");
        assertThat(cluster.managers.state().stateOf(Clusters.server(server))).isNotEqualTo(ServerState.REMOVED);
    }

    private void await(BooleanSupplier condition) {
        long until = cluster.queue.now() + TIMEOUT_MILLIS;
        while (!condition.getAsBoolean()) {
            assertThat(cluster.queue.now()).as(cluster.describe()).isLessThan(until);
            cluster.queue.step();
        }
    }
}
