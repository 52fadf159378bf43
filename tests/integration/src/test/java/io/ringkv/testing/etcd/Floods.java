package io.ringkv.testing.etcd;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Message;
import com.ibm.etcd.api.LockRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.StatusRequest;
import io.grpc.Status;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.etcd.api.ClusterMethods;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.api.SnapshotMethods;
import io.ringkv.etcd.call.KeyspaceMetrics;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.rpc.ServerStatus;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a bad neighbour sends for each call of etcd's API. The requests are in protobuf's text format, where {@code #}
 * counts up and {@code @} is the keyspace. {@link BadNeighbour} creates the keys, leases, users and roles that they
 * name.
 */
final class Floods {
    private static final String ALL = "key: 'k/' range_end: 'k0'";
    private static final String KIB = "x".repeat(1 << 10);
    private static final String LARGE = KIB.repeat(256);
    private static final String LONG = "x".repeat(48);
    private static final String MANDATE = "leader { name: 'e' key: 'e/1' rev: 2 lease: 1 }";

    /**
     * The requests of one caller.
     *
     * @param copies how many of the request it sends on each stream
     * @param replies after how many replies it cancels the stream; 0 to wait for its end
     */
    record Load(String request, int copies, int replies) {
        static Load of(String request) {
            return new Load(request, 1, 0);
        }
    }

    /** @param expected an outcome without which the flood has not done what it is meant to */
    record Flood(Load small, Load costly, Status.Code expected) {}

    private static final Methods METHODS = served();
    private static final Map<String, Flood> BY_CALL = new LinkedHashMap<>();

    static {
        addKeys();
        addLeasesAndLocks();
        addCluster();
        addUsers();
    }

    private Floods() {}

    private static void addKeys() {
        add("KV.Range", "key: 'k/1'", ALL + " sort_target: VALUE sort_order: DESCEND limit: 1");
        add("KV.RangeStream", "key: 'k/1'", ALL);
        add("KV.Put", "key: 'p/#' value: 'v'", "key: 'p' prev_kv: true value: '" + LARGE + "'");
        add("KV.DeleteRange", "key: 'p/#'", "key: 'k/#' range_end: 'k0' prev_kv: true");
        add(
                "KV.Txn",
                "compare { key: 'p' target: VERSION result: GREATER version: -1 } success { request_put { key: 'p' } }",
                ("compare { " + ALL + " target: VERSION result: GREATER version: 0 }").repeat(4)
                        + IntStream.range(0, 128)
                                .mapToObj(key -> "success { request_put { key: 't/%d' value: 'v' } }".formatted(key))
                                .collect(Collectors.joining()));
        add("KV.Compact", "revision: #", "revision: # physical: true");
        BY_CALL.put(
                "Watch.Watch",
                new Flood(
                        new Load("create_request { key: 'k/1' }", 1, 1),
                        new Load("create_request { " + ALL + " start_revision: 1 prev_kv: true }", 8, 32),
                        Status.Code.OK));
    }

    private static void addLeasesAndLocks() {
        add("Lease.LeaseGrant", "TTL: 600", "TTL: 1");
        add("Lease.LeaseRevoke", "ID: 9#", "ID: 2");
        BY_CALL.put(
                "Lease.LeaseKeepAlive",
                new Flood(new Load("ID: 1", 1, 1), new Load("ID: 1", 100, 100), Status.Code.OK));
        add("Lease.LeaseTimeToLive", "ID: 1", "ID: 2 keys: true");
        add("Lease.LeaseLeases", "", "");
        add("Lock.Lock", "name: 'l#' lease: 1", "name: 'contended'");
        add("Lock.Unlock", "key: 'l#'", "key: 'k/#'");
        add("Election.Campaign", "name: 'c#' lease: 1", "name: 'contended' value: '" + KIB + "'");
        add("Election.Proclaim", MANDATE + " value: 'v'", MANDATE + " value: '" + LARGE + "'");
        add("Election.Resign", "leader { key: 'e/#' rev: 1 }", MANDATE);
        add("Election.Leader", "name: 'e'", "name: 'k'");
        BY_CALL.put(
                "Election.Observe",
                new Flood(new Load("name: 'e'", 1, 1), new Load("name: 'k'", 1, 1), Status.Code.OK));
    }

    private static void addCluster() {
        add("Cluster.MemberList", "", "linearizable: true");
        add("Maintenance.Alarm", "action: GET", "action: ACTIVATE memberID: 1 alarm: NOSPACE");
        add("Maintenance.HashKV", "revision: 2", "");
        Stream.of("Status", "Defragment", "Hash", "Snapshot").forEach(call -> add("Maintenance." + call, "", ""));
        add("Health.Check", "", "value: '" + LARGE + "'");
        BY_CALL.put("Health.Watch", new Flood(new Load("", 1, 1), Load.of(""), Status.Code.OK));
        Stream.of("Cluster.MemberAdd", "Cluster.MemberRemove", "Cluster.MemberUpdate", "Maintenance.MoveLeader")
                .forEach(call -> BY_CALL.put(call, new Flood(Load.of(""), Load.of(""), Status.Code.UNIMPLEMENTED)));
    }

    private static void addUsers() {
        add("Auth.Authenticate", "name: '@/root' password: 'secret'", "name: '@/u' password: 'wrong#'");
        Stream.of("AuthEnable", "AuthDisable", "AuthStatus", "UserList", "RoleList")
                .forEach(call -> add("Auth." + call, "", ""));
        add("Auth.UserAdd", "name: 'u#' options { no_password: true }", "name: 'p#' password: 'secret#'");
        add("Auth.UserGet", "name: 'u'", "name: '" + LARGE + "'");
        add("Auth.UserDelete", "name: 'u'", "name: '" + LARGE + "'");
        add(
                "Auth.UserChangePassword",
                "name: 'u' hashedPassword: '" + BadNeighbour.HASHED_PASSWORD + "'",
                "name: 'u' password: 'secret#'");
        add("Auth.UserGrantRole", "user: 'u' role: 'r'", "user: 'u' role: '" + LARGE + "'");
        add("Auth.UserRevokeRole", "name: 'u' role: 'r'", "name: 'u' role: '" + LARGE + "'");
        add("Auth.RoleAdd", "name: 'r#'", "name: '" + LONG + "#'");
        add("Auth.RoleGet", "role: 'r'", "role: '" + LARGE + "'");
        add("Auth.RoleDelete", "role: 'r'", "role: '" + LARGE + "'");
        add(
                "Auth.RoleGrantPermission",
                "name: 'r' perm { key: 'g' }",
                "name: 'r' perm { key: '" + LONG + "#' range_end: 'y' }");
        add("Auth.RoleRevokePermission", "role: 'r' key: 'g'", "role: 'r' key: '" + LARGE + "'");
    }

    private static void add(String call, String small, String costly) {
        BY_CALL.put(call, new Flood(Load.of(small), Load.of(costly), Status.Code.OK));
    }

    /** The calls that have a flood, such as {@code KV.Put}. */
    static List<String> calls() {
        return List.copyOf(BY_CALL.keySet());
    }

    /** All calls, or those that the property {@code ringkv.calls} matches as a regular expression. */
    static List<String> chosenCalls() {
        String pattern = System.getProperty("ringkv.calls", ".*");
        return calls().stream().filter(call -> call.matches(pattern)).toList();
    }

    static Flood of(String call) {
        return Objects.requireNonNull(BY_CALL.get(call), call);
    }

    /** The gRPC paths of the calls in etcd's service definitions, and of the newer ones that the port serves. */
    static Map<String, String> pathsByCall() {
        TreeSet<String> paths = new TreeSet<>(METHODS.paths());
        for (FileDescriptor file : List.of(
                PutRequest.getDescriptor().getFile(),
                LockRequest.getDescriptor().getFile())) {
            file.getServices()
                    .forEach(service -> service.getMethods()
                            .forEach(method -> paths.add("/" + service.getFullName() + "/" + method.getName())));
        }
        return paths.stream()
                .collect(Collectors.toMap(
                        path -> path.substring(path.lastIndexOf('.') + 1).replace('/', '.'), path -> path));
    }

    /** An instance of the request type of a path; an empty message if the port does not serve it. */
    static Message requestOf(String path) {
        return METHODS.paths().contains(path)
                ? METHODS.ofGrpc(path).method().request()
                : StatusRequest.getDefaultInstance();
    }

    /** The port's table of methods, of which none is called. */
    private static Methods served() {
        ClusterMethods cluster = new ClusterMethods(
                CompletableFuture::new,
                ServerStatus::getDefaultInstance,
                "3.5.24",
                ImmediateEventExecutor.INSTANCE,
                new KeyspaceMetrics.Registry(() -> 0, new LatencyHistogram()));
        try (SnapshotMethods snapshots = new SnapshotMethods(new SortedSpool.Disk(Path.of(""), bytes -> false))) {
            return new Methods(cluster, new AtomicLong()).with(snapshots);
        }
    }
}
