package io.ringkv.etcd.api;

import com.google.protobuf.Message;
import com.google.protobuf.StringValue;
import com.ibm.etcd.api.AlarmRequest;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.DefragmentRequest;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.HashKVRequest;
import com.ibm.etcd.api.HashRequest;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.LeaseLeasesRequest;
import com.ibm.etcd.api.LeaseRevokeRequest;
import com.ibm.etcd.api.LeaseTimeToLiveRequest;
import com.ibm.etcd.api.LockRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.SnapshotRequest;
import com.ibm.etcd.api.StatusRequest;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.UnlockRequest;
import io.grpc.Status;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdCall.Route;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.Method;
import io.ringkv.etcd.call.Method.Shape;
import io.ringkv.etcd.call.Method.Trait;
import io.ringkv.fairness.Work;
import io.ringkv.gateway.net.Failures;
import io.ringkv.rpc.etcd.Candidate;
import io.ringkv.rpc.etcd.MemberQuery;
import io.ringkv.rpc.etcd.Proclamation;
import io.ringkv.rpc.etcd.WatchCommand;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The table of the methods that the port serves. */
public final class Methods {
    private static final String KV = "/etcdserverpb.KV/";
    private static final String WATCH = "/etcdserverpb.Watch/";
    private static final String LEASE = "/etcdserverpb.Lease/";
    private static final String CLUSTER = "/etcdserverpb.Cluster/";
    private static final String MAINTENANCE = "/etcdserverpb.Maintenance/";
    private static final String AUTH = "/etcdserverpb.Auth/";
    private static final String LOCK = "/v3lockpb.Lock/";
    private static final String ELECTION = "/v3electionpb.Election/";

    private static final String HEALTH = "/grpc.health.v1.Health/";

    private static final Map<String, Trait> TRAITS = Map.of(
            CLUSTER + "MemberList",
            Trait.PUBLIC,
            AUTH + "Authenticate",
            Trait.PUBLIC,
            AUTH + "AuthStatus",
            Trait.PUBLIC,
            LEASE + "LeaseKeepAlive",
            Trait.IGNORES_EXPIRY,
            WATCH + "Watch",
            Trait.REFUSES_IN_REPLY,
            LOCK + "Lock",
            Trait.WAITS,
            ELECTION + "Campaign",
            Trait.WAITS);

    /** The methods that write keys or leases. A transaction that only reads is admitted as a read. */
    private static final Set<String> WRITES = Set.of(
            KV + "Put",
            KV + "DeleteRange",
            KV + "Txn",
            KV + "Compact",
            LEASE + "LeaseGrant",
            LEASE + "LeaseRevoke",
            LOCK + "Lock",
            LOCK + "Unlock",
            ELECTION + "Campaign",
            ELECTION + "Proclaim",
            ELECTION + "Resign");

    /** A word in the path of a method that is not served, and what takes its place. The first match counts. */
    private static final List<Map.Entry<String, String>> ALTERNATIVES = List.of(
            Map.entry("member", "ringkv node --join to add a server, and ringkv server drain or ringkv server remove"),
            Map.entry("leader", "ringkv server maintenance, which moves a server's leaderships away"),
            Map.entry("downgrade", "ringkv cluster upgrade --plan to see the feature level"),
            Map.entry("range", "Range"));

    private final Map<String, Route> byGrpcPath = new HashMap<>();
    private final Map<String, Route> byJsonPath = new HashMap<>();
    private final ClusterMethods cluster;

    /** @param watches counts the open watches */
    public Methods(ClusterMethods cluster, AtomicLong watches) {
        this.cluster = cluster;
        withKeys(KV + "Range", "kv/range", RangeRequest.getDefaultInstance(), RangeMethods::range);
        withKeys(KV + "Put", "kv/put", PutRequest.getDefaultInstance(), KvMethods::put);
        withKeys(KV + "DeleteRange", "kv/deleterange", DeleteRangeRequest.getDefaultInstance(), KvMethods::delete);
        withKeys(KV + "Txn", "kv/txn", TxnRequest.getDefaultInstance(), KvMethods::txn);
        unary(KV + "Compact", "kv/compaction", CompactionRequest.getDefaultInstance(), KvMethods::compact);
        unary(LEASE + "LeaseGrant", "lease/grant", LeaseGrantRequest.getDefaultInstance(), LeaseMethods::grant);
        unary(LEASE + "LeaseRevoke", "lease/revoke", LeaseRevokeRequest.getDefaultInstance(), LeaseMethods::revoke);
        unary(
                LEASE + "LeaseTimeToLive",
                "lease/timetolive",
                LeaseTimeToLiveRequest.getDefaultInstance(),
                LeaseMethods::timeToLive);
        unary(LEASE + "LeaseLeases", "lease/leases", LeaseLeasesRequest.getDefaultInstance(), LeaseMethods::list);
        unary(LOCK + "Lock", "lock/lock", LockRequest.getDefaultInstance(), EtcdLock::lock);
        unary(LOCK + "Unlock", "lock/unlock", UnlockRequest.getDefaultInstance(), EtcdLock::unlock);
        unary(ELECTION + "Campaign", "election/campaign", Candidate.getDefaultInstance(), EtcdLock::campaign);
        unary(ELECTION + "Proclaim", "election/proclaim", Proclamation.getDefaultInstance(), EtcdLock::proclaim);
        unary(ELECTION + "Resign", "election/resign", Proclamation.getDefaultInstance(), EtcdLock::resign);
        unary(ELECTION + "Leader", "election/leader", Candidate.getDefaultInstance(), EtcdLock::leader);
        unary(MAINTENANCE + "Status", "maintenance/status", StatusRequest.getDefaultInstance(), cluster::status);
        unary(MAINTENANCE + "Alarm", "maintenance/alarm", AlarmRequest.getDefaultInstance(), cluster::alarm);
        unary(
                MAINTENANCE + "Defragment",
                "maintenance/defragment",
                DefragmentRequest.getDefaultInstance(),
                ClusterMethods::defragment);
        unary(CLUSTER + "MemberList", "cluster/member/list", MemberQuery.getDefaultInstance(), cluster::memberList);
        unary(
                AUTH + "Authenticate",
                "auth/authenticate",
                AuthenticateRequest.getDefaultInstance(),
                ClusterMethods::authenticate);
        AuthMethods.addTo(this::auth);

        add(
                WATCH + "Watch",
                "watch",
                WatchCommand.getDefaultInstance(),
                Shape.ENDLESS,
                call -> new WatchCall(call, watches));
        add(
                LEASE + "LeaseKeepAlive",
                "lease/keepalive",
                LeaseKeepAliveRequest.getDefaultInstance(),
                Shape.PAIRS,
                LeaseMethods::keepAlive);
        add(ELECTION + "Observe", "election/observe", Candidate.getDefaultInstance(), Shape.ENDLESS, EtcdLock::observe);
        addGrpcOnly();
    }

    private <Q extends Message> void auth(
            String name,
            String jsonPath,
            Q prototype,
            BiFunction<EtcdCall, Q, CompletableFuture<? extends Message>> answer) {
        unary(AUTH + name, "auth/" + jsonPath, prototype, answer);
    }

    private void addGrpcOnly() {
        Message service = StringValue.getDefaultInstance();
        List.of(
                        new Route(method(HEALTH + "Check", service, Shape.UNARY, Trait.PUBLIC), HealthMethods::check),
                        new Route(method(HEALTH + "Watch", service, Shape.ENDLESS, Trait.PUBLIC), HealthMethods::watch),
                        new Route(
                                method(
                                        KV + "RangeStream",
                                        RangeRequest.getDefaultInstance(),
                                        Shape.DOWNLOAD,
                                        Trait.NONE),
                                RangeMethods::rangeStream))
                .forEach(route -> byGrpcPath.put(route.method().path(), route));
    }

    @SuppressWarnings("unchecked") // a call parses its requests with the prototype
    private <Q extends Message> void unary(
            String path,
            String jsonPath,
            Q prototype,
            BiFunction<EtcdCall, Q, CompletableFuture<? extends Message>> answer) {
        add(
                path,
                jsonPath,
                prototype,
                Shape.UNARY,
                call -> request -> answer.apply(call, (Q) request).thenAccept(call::send));
    }

    /** Like {@link #unary}, for a reply that may have any number of keys. */
    @SuppressWarnings("unchecked") // a call parses its requests with the prototype
    private <Q extends Message> void withKeys(
            String path,
            String jsonPath,
            Q prototype,
            BiFunction<RangeResults, Q, CompletableFuture<? extends Message>> answer) {
        add(
                path,
                jsonPath,
                prototype,
                Shape.UNARY,
                call -> request -> RangeResults.answer(call, results -> answer.apply(results, (Q) request)));
    }

    private void add(
            String path, String jsonPath, Message prototype, Shape shape, Function<EtcdCall, EtcdCall.Handler> start) {
        Route method = new Route(method(path, prototype, shape, TRAITS.getOrDefault(path, Trait.NONE)), start);
        byGrpcPath.put(path, method);
        byJsonPath.put(jsonPath, method);
        if (path.startsWith(LEASE)) {
            byJsonPath.put("kv/" + jsonPath, method);
        }
    }

    private static Method method(String path, Message prototype, Shape shape, Trait trait) {
        Work.Kind work = switch (shape) {
            case UNARY, DOWNLOAD -> WRITES.contains(path) ? Work.Kind.WRITE : Work.Kind.OTHER;
            case PAIRS -> Work.Kind.RENEWAL;
            case ENDLESS -> Work.Kind.WATCH;
        };
        // A liveness probe must pass whenever the process answers.
        return new Method(path, prototype, shape, trait, path.startsWith(HEALTH) ? Work.Kind.DESCRIPTION : work);
    }

    /** Adds the methods that read a whole keyspace. */
    public Methods with(SnapshotMethods snapshots) {
        unary(MAINTENANCE + "Hash", "maintenance/hash", HashRequest.getDefaultInstance(), snapshots::hash);
        unary(MAINTENANCE + "HashKV", "maintenance/hashkv", HashKVRequest.getDefaultInstance(), snapshots::hashKv);
        add(
                MAINTENANCE + "Snapshot",
                "maintenance/snapshot",
                SnapshotRequest.getDefaultInstance(),
                Shape.DOWNLOAD,
                snapshots::snapshot);
        return this;
    }

    public ClusterMethods cluster() {
        return cluster;
    }

    public Set<String> paths() {
        return Set.copyOf(byGrpcPath.keySet());
    }

    /** What follows {@code /v3/} in each JSON route. */
    public Set<String> jsonPaths() {
        return Set.copyOf(byJsonPath.keySet());
    }

    /** Finds a method, or throws UNIMPLEMENTED. */
    public Route ofGrpc(String path) {
        return find(byGrpcPath, path);
    }

    /** Like {@link #ofGrpc}, for what follows {@code /v3/}. */
    public Route ofJson(String path) {
        return find(byJsonPath, path);
    }

    private static Route find(Map<String, Route> methods, String path) {
        Route method = methods.get(path);
        if (method == null) {
            String advice = ALTERNATIVES.stream()
                    .filter(each -> path.toLowerCase(Locale.ROOT).contains(each.getKey()))
                    .map(each -> "; use " + each.getValue())
                    .findFirst()
                    .orElse("; see ringkv keyspace --help");
            throw EtcdError.other(
                    Status.UNIMPLEMENTED, "the etcd port does not serve " + Failures.quoted(path) + advice);
        }
        return method;
    }
}
