package io.ringkv.manager.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.RegisterReply;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import java.util.ArrayList;
import java.util.List;

/** What a test does with several {@link FakeServer}s together, and waits for. */
final class FakeServers {
    private FakeServers() {}

    static List<FakeServer> servers(ManagerGroup managers, int count) {
        List<FakeServer> servers = new ArrayList<>();
        for (int number = 1; number <= count; number++) {
            servers.add(FakeServer.of(managers, number));
        }
        return servers;
    }

    static void join(ManagerGroup managers, List<FakeServer> servers) {
        for (int i = 0; i < servers.size(); i++) {
            FakeServer server = servers.get(i);
            int asked = i % managers.size();
            Await.until("server joins", () -> {
                RegisterReply reply = server.register(asked);
                return !reply.hasRefusal() && !reply.hasLeader();
            });
            server.heartbeat();
        }
    }

    /** Heartbeats; leadership goes where an instruction said. */
    static void beat(List<FakeServer> servers) {
        for (FakeServer server : servers) {
            int before = server.received().size();
            server.heartbeat();
            for (Instruction instruction :
                    server.received().subList(before, server.received().size())) {
                if (instruction.hasTransferLeader()) {
                    servers.stream()
                            .filter(target -> target.id()
                                    == instruction.getTransferLeader().getTarget())
                            .forEach(target -> target.lead(instruction.getShard()));
                }
            }
        }
    }

    /** After a failover servers know a dead manager; they ask another where to go. */
    static void beatFollowing(ManagerGroup managers, List<FakeServer> servers, int asked) {
        for (FakeServer server : servers) {
            Await.until("server finds the leader", () -> {
                RegisterReply reply = server.register(asked);
                return !reply.hasRefusal() && !reply.hasLeader();
            });
        }
        assertThat(managers.leader()).isNotNegative();
    }

    static void beatUntilHeard(ManagerGroup managers, List<FakeServer> servers) {
        beatFollowing(managers, servers, 0);
        for (int i = 0; i < 10; i++) {
            beat(servers);
        }
    }

    static void awaitSettled(ManagerGroup managers, List<FakeServer> servers) {
        Await.until("placed, led and settled", () -> {
            beat(servers);
            ClusterStatus status = managers.status(managers.awaitLeader());
            return status.getPlaced()
                    && status.getShardsList().stream()
                            .allMatch(shard -> shard.getHealthyReplicas() == 3
                                    && shard.getLeader()
                                            == shard.getRecord().getReplicas(0).getServerId());
        });
    }

    static void awaitState(ManagerGroup managers, List<FakeServer> beating, FakeServer server, ServerState wanted) {
        Await.until(server.id() + " is " + wanted, () -> {
            beat(beating);
            return state(managers, server) == wanted;
        });
    }

    static ServerState state(ManagerGroup managers, FakeServer server) {
        return managers.status(0).getServersList().stream()
                .map(ServerStatus::getServer)
                .filter(record -> record.getServerId() == server.id())
                .findFirst()
                .orElseThrow()
                .getState();
    }
}
