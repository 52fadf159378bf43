package io.ringkv.manager.node;

import static io.ringkv.manager.state.Clusters.server;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.command.SetReplicationFactor;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RegisterServer;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class NodePolicyTest {

    private final Clusters.Log log = new Clusters.Log();

    @Test
    void oneNodeGrowsWithTheThirdAndOnlyOnce() {
        log.placed(new BootstrapRecord(
                Clusters.CLUSTER,
                new GroupId(new UUID(8, 8)),
                List.of(Clusters.manager(1)),
                new ClusterSettings(1, 1, 1).withGrowth(true)));
        join(2);
        assertThat(NodePolicy.growth(log.state())).isNull();

        join(3);
        log.apply(requireNonNull(NodePolicy.growth(log.state())));
        assertThat(log.state().replicationFactor()).isEqualTo(3);
        assertThat(log.state().managers().wanted()).isEqualTo(3);

        log.apply(new SetReplicationFactor(1));
        assertThat(NodePolicy.growth(log.state())).isNull();
    }

    @Test
    void aChosenReplicationFactorStays() {
        log.placed(Clusters.bootstrapRecord(3, 1, 1));

        assertThat(NodePolicy.growth(log.state())).isNull();
    }

    @Test
    void onlyANewIdAtTheSameAddressWithoutAnotherLabelHasAPredecessor() {
        log.placed(Clusters.bootstrapRecord(3, 1, 3));

        assertThat(predecessor(9, "", 1))
                .isEqualTo(predecessor(9, "s1", 1))
                .isEqualTo(log.registered(1).record());
        assertThat(predecessor(1, "s1", 1)).isNull();
        assertThat(predecessor(9, "other", 1)).isNull();
        assertThat(predecessor(9, "s1", 9)).isNull();
    }

    @Test
    void aPredecessorIsRemovedOnlyWhileItsShardsHaveAHealthyMajorityWithoutIt() {
        log.placed(Clusters.bootstrapRecord(3, 1, 3));
        ManagerRecord itsManager =
                new ManagerRecord(new ManagerId(7), "m7", Clusters.addresses(1).client(), "h:6", "h:7");
        log.apply(requireNonNull(retire(Set.of())));

        assertThat(retire(Set.of(server(1), server(3)))).isNull();
        assertThat(NodePolicy.isOfRemovedNode(log.state(), itsManager)).isFalse();

        log.apply(requireNonNull(retire(Set.of(server(2), server(3)))));
        assertThat(predecessor(9, "s1", 1)).isNull();
        assertThat(NodePolicy.isOfRemovedNode(log.state(), itsManager)).isTrue();
        assertThat(NodePolicy.isOfRemovedNode(log.state(), Clusters.manager(1))).isFalse();
    }

    @Test
    void aNewNodeTakesTheNameOfItsManagerOrElseAFreeOneOfItsHost() {
        log.placed(Clusters.bootstrapRecord(3, 1, 3));
        log.apply(new RegisterStandby(new ManagerId(5), "kv-2", Clusters.addresses(5)));
        log.apply(NodePolicy.named(log.state(), Clusters.register(4), "kv"));
        log.apply(NodePolicy.named(log.state(), Clusters.register(6), "kv"));
        log.apply(NodePolicy.named(log.state(), Clusters.register(5), "kv"));
        log.apply(NodePolicy.named(log.state(), Clusters.register(1), "kv"));

        assertThat(Stream.of(1, 4, 5, 6).map(number -> log.state().labelOf(server(number))))
                .containsExactly("s1", "kv", "kv-2", "kv-3");
    }

    @Test
    void anEmptiedNodeKeepsItsNameAlthoughItsManagerIsLoggedWithANumber() {
        log.placed(Clusters.bootstrapRecord(3, 1, 3));
        log.apply(new RegisterStandby(new ManagerId(5), "s1-2", Clusters.addresses(1)));
        log.apply(requireNonNull(retire(Set.of())));
        log.apply(requireNonNull(retire(Set.of(server(2), server(3)))));
        log.apply(NodePolicy.named(
                log.state(), new RegisterServer(server(9), "", Clusters.addresses(1), "", "1.0", 1), "kv"));

        assertThat(log.state().labelOf(server(9))).isEqualTo("s1");
        assertThat(NodePolicy.nameOf(
                        log.state(), log.state().managers().standbys().get(0)))
                .isEqualTo("s1");
    }

    private @Nullable ClusterCommand retire(Set<ServerId> healthy) {
        return NodePolicy.retire(log.state(), log.registered(1).record(), (voter, shard) -> healthy.contains(voter));
    }

    private @Nullable ServerRecord predecessor(int id, String label, int place) {
        return NodePolicy.predecessor(
                log.state(), new RegisterServer(server(id), label, Clusters.addresses(place), "", "1.0", 1));
    }

    private void join(int number) {
        log.apply(Clusters.register(number));
        log.apply(new MarkServer(server(number), ServerState.JOINING, ServerState.ACTIVE));
    }
}
