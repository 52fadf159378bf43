package io.ringkv.lab.nemesis;

import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.lab.schedule.Fault;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardRecord;
import io.ringkv.rpc.ShardStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Queries the cluster for its leaders and health, and sends admin requests for the faults. Used by one thread. */
final class Members {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_MILLIS = 200;

    private final RingKvClient client;
    private final List<String> servers;
    private final List<String> managers;
    private long managersWanted;

    Members(RingKvClient client, MemberIds ids) {
        this.client = client;
        this.servers = ids.servers();
        this.managers = ids.managers();
    }

    /** The client addresses of the servers, separated by commas. */
    String endpoints() {
        return client.shardMap().join().servers().stream()
                .map(server -> server.clientAddress())
                .collect(Collectors.joining(","));
    }

    /** Ids of all servers. */
    List<String> servers() {
        return servers;
    }

    /** Ids of the managers that are processes of their own. */
    List<String> managers() {
        return areNodes() ? List.of() : managers;
    }

    /** Whether each process is a server and a manager. */
    boolean areNodes() {
        return servers.equals(managers);
    }

    /** Names of the members that a fault targets. If a role cannot be resolved, the fault's choice decides. */
    List<String> ids(Fault fault) {
        return switch (fault.target()) {
            case SERVER -> some(servers, 1, fault.choice());
            case ALL_SERVERS -> servers;
            case LEADER -> oneOf(servers, busiestLeader(), fault.choice());
            case MANAGER_LEADER -> oneOf(managers, managerLeader(), fault.choice());
            case MANAGER_MAJORITY -> {
                List<String> group = areNodes() ? votingNodes() : managers;
                yield some(group, group.size() / 2 + 1, fault.choice());
            }
        };
    }

    /** The nodes whose managers are no standbys; all nodes if that is unknown. */
    private List<String> votingNodes() {
        ClusterStatus status = status();
        List<String> voting = status == null
                ? List.of()
                : status.getManagersList().stream()
                        .filter(manager -> !manager.getStandby())
                        .map(Members::processOf)
                        .filter(managers::contains)
                        .sorted()
                        .toList();
        return voting.isEmpty() ? managers : voting;
    }

    /** A manager that has replaced its former identity has a number after its label. */
    private static String processOf(ManagerStatus manager) {
        return manager.getManager().getLabel().replaceFirst("-\\d+$", "");
    }

    /** The member that has the role, if it may be targeted. */
    private static List<String> oneOf(List<String> all, @Nullable String name, int choice) {
        return name != null && all.contains(name) ? List.of(name) : some(all, 1, choice);
    }

    private static List<String> some(List<String> all, int count, int first) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            names.add(all.get((first + i) % all.size()));
        }
        return names;
    }

    private @Nullable String busiestLeader() {
        ClusterStatus status = status();
        if (status == null) {
            return null;
        }
        Map<Long, Integer> led = new HashMap<>();
        for (ShardStatus shard : status.getShardsList()) {
            led.merge(shard.getLeader(), 1, Integer::sum);
        }
        String busiest = null;
        int most = 0;
        for (ServerStatus server : status.getServersList()) {
            int count = led.getOrDefault(server.getServer().getServerId(), 0);
            if (count > most) {
                most = count;
                busiest = server.getServer().getLabel();
            }
        }
        return busiest;
    }

    private @Nullable String managerLeader() {
        ClusterStatus status = status();
        return status == null
                ? null
                : status.getManagersList().stream()
                        .filter(ManagerStatus::getLeader)
                        .map(Members::processOf)
                        .findFirst()
                        .orElse(null);
    }

    private @Nullable ClusterStatus status() {
        try {
            return client.blocking().status(ReadOptions.defaults().withTimeout(TIMEOUT));
        } catch (RingKvException e) {
            return null;
        }
    }

    /**
     * Sends a change to the shard manager, retrying while there is no reply.
     *
     * @throws IOException if it is refused or times out
     */
    void change(ChangeRequest request) throws IOException, InterruptedException {
        try {
            client.admin().change(request, CHANGE_TIMEOUT).get();
        } catch (ExecutionException e) {
            String reason = e.getCause() == null ? e.getMessage() : e.getCause().getMessage();
            throw new IOException("refused: " + request.getChangeCase() + ": " + reason, e);
        }
    }

    /** Asks the shard manager for a change; false if it is refused. */
    boolean tryChange(ChangeRequest request) throws InterruptedException {
        try {
            change(request);
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    /** Whether each shard could have all of its replicas without one of the servers. */
    boolean canSpareAServer() {
        ClusterStatus status = status();
        return status != null
                && status.getServersList().stream()
                                .filter(server -> server.getServer().getState() == ServerState.SERVER_STATE_ACTIVE)
                                .count()
                        > status.getReplicationFactor();
    }

    /** Whether every shard is healthy, and keeps its majority without any one server. */
    boolean survivesAnyServer() {
        ClusterStatus status = status();
        return status != null
                && status.getReplicationFactor() >= 3
                && ClusterHealth.of(status).whyNotReady() == null;
    }

    /** Whether a server holds nothing any more, nor is about to. */
    boolean isEmpty(String label) {
        ClusterStatus status = status();
        if (status == null || !status.getComplete()) {
            return false;
        }
        return idsOf(label, status)
                .noneMatch(id -> status.getOperationsList().stream().anyMatch(operation -> operation.getTarget() == id)
                        || shardsOf(id, status).findAny().isPresent());
    }

    /** Numbers of the shards of which a server has a replica; empty if the status is unavailable. */
    List<Integer> shardsOf(String label) {
        ClusterStatus status = status();
        return status == null
                ? List.of()
                : idsOf(label, status).flatMap(id -> shardsOf(id, status)).toList();
    }

    private static Stream<Integer> shardsOf(long server, ClusterStatus status) {
        return status.getShardsList().stream()
                .map(ShardStatus::getRecord)
                .filter(shard -> shard.getReplicasList().stream().anyMatch(replica -> replica.getServerId() == server))
                .map(ShardRecord::getShard);
    }

    /** Servers that were removed keep their labels. */
    private static Stream<Long> idsOf(String label, ClusterStatus status) {
        return status.getServersList().stream()
                .filter(server -> server.getServer().getLabel().equals(label))
                .map(server -> server.getServer().getServerId());
    }

    /** The shards; empty if the status is unavailable or a split is running, which a request for another would join. */
    List<ShardStatus> shards() {
        ClusterStatus status = status();
        return status == null || runsSplit(status) ? List.of() : status.getShardsList();
    }

    private static boolean runsSplit(ClusterStatus status) {
        return status.getOperationsList().stream()
                .anyMatch(operation -> operation.getKind().equals("SPLIT"));
    }

    /** The running operations; empty if the status is unavailable. */
    List<OperationStatus> operations() {
        ClusterStatus status = status();
        return status == null ? List.of() : status.getOperationsList();
    }

    /** A condition that is polled. */
    interface Condition {
        boolean holds() throws IOException, InterruptedException;
    }

    /** Polls until the condition holds; false on timeout or when the run has ended. */
    boolean await(Condition condition, Duration timeout, BooleanSupplier ended)
            throws IOException, InterruptedException {
        long begin = System.nanoTime();
        while (!condition.holds()) {
            if (ended.getAsBoolean() || System.nanoTime() - begin > timeout.toNanos()) {
                return false;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        return true;
    }

    /** Waits until the cluster is healthy; false on timeout or when the run has ended. */
    boolean awaitHealthy(Duration timeout, BooleanSupplier ended) throws IOException, InterruptedException {
        return await(() -> problem() == null, timeout, ended);
    }

    /** Whether the managers' group has as many members as it ever wanted, and they answer. */
    boolean haveAllManagers() {
        ClusterStatus status = status();
        if (status == null || !status.getComplete()) {
            return false;
        }
        List<ManagerStatus> voters = status.getManagersList().stream()
                .filter(manager -> !manager.getStandby())
                .toList();
        managersWanted = Math.max(managersWanted, status.getManagersWanted());
        return voters.size() == managersWanted && voters.stream().allMatch(ManagerStatus::getReachable);
    }

    /** Returns the reason why the cluster is not healthy, or null if it is healthy. */
    @Nullable
    String problem() {
        ClusterStatus status = status();
        if (status == null) {
            return "no manager is the leader";
        }
        String missing = ClusterHealth.of(status).whyNotReady();
        if (missing != null) {
            return missing;
        }
        boolean isSplitting =
                runsSplit(status) || status.getShardsList().stream().anyMatch(ShardStatus::getHoldsSplitHalf);
        return isSplitting ? "a split has not ended" : null;
    }
}
