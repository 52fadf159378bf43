package io.ringkv.manager.control;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.operation.StartOperation;
import io.ringkv.rpc.CancelOperation;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.MaintainServer;
import io.ringkv.rpc.PauseOperations;
import io.ringkv.rpc.RemoveServer;
import io.ringkv.rpc.SetReplicationFactor;
import io.ringkv.rpc.StartSplit;
import java.util.ArrayList;
import java.util.List;

/**
 * Injects faults and operator actions into a {@link SimulatedCluster}, a few at a time and often over a lossy network,
 * and then heals everything that can be healed.
 */
final class SimulatedFaults {

    private static final long QUIET_MILLIS = 6 * 3_600_000;
    private static final int AT_ONCE_MOST = 8;
    private static final int WINDOW_MILLIS = 90_000;
    private static final int LONG_MILLIS = 60_000;
    private static final int SHORT_MILLIS = 5_000;
    private static final int SHARDS_MOST = 6;
    private static final int FIRST_OPERATOR_CHOICE = 11;
    private static final int LAST_OPERATOR_CHOICE = 20;

    private final SimulatedCluster cluster;
    private long faults;
    private long operatorActions;

    SimulatedFaults(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /** The mean idle time between bursts of faults. */
    long quietMillis() {
        return QUIET_MILLIS;
    }

    /** How many faults were drawn. Some have no effect, such as the crash of a server that is already down. */
    long faults() {
        return faults;
    }

    /** How many operator actions were drawn, including those that the manager refused. */
    long operatorActions() {
        return operatorActions;
    }

    private int random(int bound) {
        return cluster.random.nextInt(bound);
    }

    /** Injects several faults and operator actions within a short time, then heals all faults. */
    void strike() {
        cluster.network.setLossy(random(3) > 0);
        int window = SHORT_MILLIS + random(WINDOW_MILLIS);
        int count = 1 + random(AT_ONCE_MOST);
        for (int fault = 0; fault < count; fault++) {
            cluster.queue.in(random(window), this::any);
        }
        cluster.queue.runFor(window + random(SHORT_MILLIS));
        heal();
        // By now every delayed recovery has run; heal once more.
        cluster.queue.runFor(2 * LONG_MILLIS);
        heal();
    }

    private void any() {
        ServerModel server = anyServer();
        int choice = random(26);
        if (choice >= FIRST_OPERATOR_CHOICE && choice <= LAST_OPERATOR_CHOICE) {
            operatorActions++;
        } else {
            faults++;
        }
        switch (choice) {
            case 0, 1, 2, 3 -> crash(server);
            case 4, 5 -> pause(server);
            case 6 -> {
                server.isCutFromServers = true;
                later(() -> server.isCutFromServers = false);
            }
            case 7 -> {
                server.isCutFromManagers = true;
                later(() -> server.isCutFromManagers = false);
            }
            case 8 -> cluster.network.cut(server.number, anyServer().number);
            case 9 -> loseFiles(server);
            case 10 -> vanish(server);
            case 11 -> join();
            case 12 -> drain(server, random(3) > 0);
            case 13 -> remove(server);
            case 14 ->
                cluster.ask(ChangeRequest.newBuilder()
                        .setMaintainServer(MaintainServer.newBuilder()
                                .setServer(server.id.toString())
                                .setMillis(random(2) * (1L + random(LONG_MILLIS)))
                                .setForce(true)));
            case 15, 16 ->
                cluster.ask(ChangeRequest.newBuilder()
                        .setSetReplicationFactor(
                                SetReplicationFactor.newBuilder().setReplicationFactor(1 + random(5))));
            case 17 ->
                cluster.ask(ChangeRequest.newBuilder()
                        .setPauseOperations(PauseOperations.newBuilder().setPaused(random(2) == 0)));
            case 18 -> cancel();
            case 19 -> move();
            case 20 -> splitOrMove();
            case 21, 22 -> fault(cluster.managers);
            case 23 -> allManagersFail();
            case 24 -> cluster.shards.values().forEach(this::deposeLeader);
            default -> severalCrash();
        }
    }

    private ServerModel anyServer() {
        List<ServerModel> present = cluster.present();
        return present.get(random(present.size()));
    }

    private void later(Runnable healed) {
        cluster.queue.in(1 + random(random(3) == 0 ? SHORT_MILLIS : LONG_MILLIS), healed);
    }

    private void crash(ServerModel server) {
        server.crash();
        later(server::start);
    }

    private void severalCrash() {
        for (ServerModel server : cluster.present()) {
            if (random(2) == 0) {
                crash(server);
            }
        }
    }

    private void pause(ServerModel server) {
        if (server.isUp) {
            server.pause();
            later(server::start);
        }
    }

    /** The files of some replicas are gone when the server starts again. */
    private void loseFiles(ServerModel server) {
        if (!server.isAwake()) {
            return;
        }
        List<ShardModel> lost = cluster.shards.values().stream()
                .filter(shard -> random(2) == 0 && shard.canLose(server.number))
                .toList();
        server.crash();
        server.lose(lost);
        later(server::start);
    }

    /** Its disk is wiped: what starts again is another server. */
    private void vanish(ServerModel server) {
        boolean canBeSpared = cluster.shards.values().stream().allMatch(shard -> shard.canLose(server.number));
        if (server.isAwake() && canBeSpared) {
            server.vanish();
            later(cluster::addServer);
        }
    }

    private void join() {
        if (cluster.hasRoomForServers()) {
            cluster.addServer();
        }
    }

    private void drain(ServerModel server, boolean on) {
        cluster.ask(ChangeRequest.newBuilder()
                .setDrainServer(
                        DrainServer.newBuilder().setServer(server.id.toString()).setOn(on)));
    }

    /** Whatever the manager lets go may be thrown away. */
    private void remove(ServerModel server) {
        if (cluster.managers.state().stateOf(server.id) != ServerState.REMOVED) {
            cluster.ask(ChangeRequest.newBuilder()
                    .setRemoveServer(RemoveServer.newBuilder()
                            .setServer(server.id.toString())
                            .setForce(random(2) == 0)));
        }
    }

    private void cancel() {
        for (long number : cluster.managers.state().operations().running().keySet()) {
            cluster.ask(ChangeRequest.newBuilder()
                    .setCancelOperation(CancelOperation.newBuilder().setNumber(number)));
        }
    }

    /** A split takes a few seconds, so a further fault is aimed at it. */
    private void splitOrMove() {
        if (cluster.shards.size() >= SHARDS_MOST) {
            move();
            return;
        }
        cluster.ask(ChangeRequest.newBuilder()
                .setStartSplit(StartSplit.newBuilder().setShard(1 + random(cluster.shards.size()))));
        cluster.queue.in(random(SHORT_MILLIS), this::any);
    }

    /** An operator moves or replaces a random replica, whether that makes sense or not. */
    private void move() {
        ClusterState state = cluster.managers.state();
        List<ShardId> ids = new ArrayList<>(state.shards().keySet());
        ShardId id = ids.get(random(ids.size()));
        ManagedShard shard = state.shards().get(id);
        if (shard == null) {
            return;
        }
        List<ServerId> voters = shard.record().voters();
        ServerId source = voters.get(random(voters.size()));
        ServerId target = anyServer().id;
        if (!source.equals(target)) {
            OperationKind kind = random(4) == 0 ? OperationKind.REPLACE_REPLICA : OperationKind.MOVE_REPLICA;
            Object unused = cluster.managers.request(
                    new StartOperation(new OperationOrder(kind, id, source, target, "", Requester.OPERATOR)));
        }
    }

    private void fault(ManagersModel managers) {
        ManagerMember leader = managers.leader();
        if (leader == null) {
            return;
        }
        switch (random(3)) {
            case 0 -> managers.elect();
            case 1 -> {
                leader.crash();
                managers.endTerm();
                cluster.queue.in(1_000 + random(2_000), managers::elect);
                later(leader::start);
            }
            default -> {
                leader.pause();
                if (random(2) == 0) {
                    cluster.queue.in(1_000 + random(2_000), managers::elect);
                }
                cluster.queue.in(1_000 + random(30_000), leader::start);
            }
        }
    }

    private void allManagersFail() {
        cluster.managers.endTerm();
        cluster.managers.members().forEach(ManagerMember::crash);
        cluster.queue.in(random(LONG_MILLIS), () -> {
            cluster.managers.members().forEach(ManagerMember::start);
            cluster.managers.elect();
        });
    }

    private void deposeLeader(ShardModel shard) {
        ReplicaModel leader = shard.leader();
        if (leader != null && random(2) == 0) {
            leader.stepDown();
        }
    }

    private void heal() {
        cluster.network.setLossy(false);
        cluster.network.heal();
        for (ServerModel server : cluster.present()) {
            server.start();
            server.isCutFromServers = false;
            server.isCutFromManagers = false;
        }
        cluster.managers.members().forEach(ManagerMember::start);
        if (cluster.managers.leader() == null) {
            cluster.managers.elect();
        }
        while (cluster.present().size() < Math.max(3, cluster.managers.state().replicationFactor())) {
            cluster.addServer();
        }
    }
}
