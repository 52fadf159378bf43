package io.ringkv.etcd.api;

import com.ibm.etcd.api.AlarmRequest;
import com.ibm.etcd.api.AlarmResponse;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.AuthenticateResponse;
import com.ibm.etcd.api.DefragmentRequest;
import com.ibm.etcd.api.DefragmentResponse;
import com.ibm.etcd.api.Member;
import com.ibm.etcd.api.MemberListRequest;
import com.ibm.etcd.api.MemberListResponse;
import com.ibm.etcd.api.StatusRequest;
import com.ibm.etcd.api.StatusResponse;
import io.grpc.Status;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.etcd.AuthStatusReply;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Presents the servers that have a call's port as the members of an etcd cluster. It also answers while no manager does. */
public final class ClusterMethods {
    /** The etcd version that the port reports. Kubernetes trusts progress reports from 3.5.13 on, and Patroni cannot parse a suffix. */
    public static final String VERSION = "3.5.13";

    private static final long STATUS_MILLIS = 1_000;

    private final Supplier<CompletableFuture<ClusterStatus>> statuses;
    private final Supplier<ServerStatus> self;
    private final EventExecutor loop;
    private ClusterStatus known = ClusterStatus.getDefaultInstance();
    private @Nullable CompletableFuture<?> refresh;

    /** @param self the id, label and etcd addresses of this server */
    public ClusterMethods(
            Supplier<CompletableFuture<ClusterStatus>> statuses, Supplier<ServerStatus> self, EventExecutor loop) {
        this.statuses = statuses;
        this.self = self;
        this.loop = loop;
    }

    /** Completes when the cached cluster status may be used. It asks the manager at most once a second. */
    private CompletableFuture<?> refreshed() {
        if (refresh == null) {
            refresh = statuses.get()
                    .handleAsync(
                            (status, failure) -> {
                                known = failure == null ? status : known;
                                Runnable expire = () -> refresh = null;
                                var unused = loop.schedule(expire, STATUS_MILLIS, TimeUnit.MILLISECONDS);
                                return known;
                            },
                            loop);
        }
        return refresh;
    }

    private Map<Long, Member> members(EtcdConnection client) {
        Map<Long, Member> members = new LinkedHashMap<>();
        Stream.concat(known.getServersList().stream(), Stream.of(self.get())).forEach(status -> {
            ServerRecord server = status.getServer();
            String address =
                    status.getVitals().getEtcdAddressesOrDefault(client.port().name(), "");
            if (!address.isEmpty() && server.getState() != ServerState.SERVER_STATE_REMOVED) {
                String scheme = client.peer().encrypted() ? "https://" : "http://";
                members.put(
                        server.getServerId(),
                        Member.newBuilder()
                                .setID(server.getServerId())
                                .setName(server.getLabel())
                                .addPeerURLs(scheme + server.getPeerAddress())
                                .addClientURLs(scheme + address)
                                .build());
            }
        });
        return members;
    }

    CompletableFuture<MemberListResponse> memberList(EtcdCall call, MemberListRequest request) {
        return refreshed()
                .thenApply(done -> MemberListResponse.newBuilder()
                        .setHeader(call.header(0))
                        .addAllMembers(members(call.access().client()).values())
                        .build());
    }

    CompletableFuture<StatusResponse> status(EtcdCall call, StatusRequest request) {
        return call.keyspace().describe().thenCombine(refreshed(), (keyspace, done) -> {
            Set<Long> members = members(call.access().client()).keySet();
            Token token = KeyspaceMessages.tokenOf(keyspace.getName());
            long leader = known.getShardsList().stream()
                    .filter(shard -> ShardMapMessages.fromMessage(
                                    shard.getRecord().getRange())
                            .contains(token))
                    .map(ShardStatus::getLeader)
                    .filter(members::contains)
                    .findFirst()
                    .orElse(members.iterator().next());
            long bytes = keyspace.getDataBytes() + keyspace.getHistoryBytes() + keyspace.getSerializedSize();
            return StatusResponse.newBuilder()
                    .setHeader(call.header(keyspace.getRevision()))
                    .setVersion(VERSION)
                    .setDbSize(bytes)
                    .setDbSizeInUse(bytes)
                    .setLeader(leader)
                    .setRaftTerm(RemoteKeyspace.TERM)
                    .setRaftIndex(keyspace.getRevision())
                    .setRaftAppliedIndex(keyspace.getRevision())
                    .build();
        });
    }

    /** There are no alarms to list or disarm: a keyspace takes puts again as soon as it is below its quota. */
    static CompletableFuture<AlarmResponse> alarm(EtcdCall call, AlarmRequest request) {
        if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE) {
            throw EtcdError.other(Status.UNIMPLEMENTED, "alarms cannot be raised; use ringkv keyspace set --quota");
        }
        return call.keyspace()
                .revisions()
                .thenApply(now -> AlarmResponse.newBuilder()
                        .setHeader(call.header(now.getRevision()))
                        .build());
    }

    /** The servers merge their files by themselves, so there is nothing to do. */
    static CompletableFuture<DefragmentResponse> defragment(EtcdCall call, DefragmentRequest request) {
        return call.keyspace()
                .revisions()
                .thenApply(now -> DefragmentResponse.newBuilder()
                        .setHeader(call.header(now.getRevision()))
                        .build());
    }

    static CompletableFuture<AuthenticateResponse> authenticate(EtcdCall call, AuthenticateRequest request) {
        return call.access()
                .client()
                .authenticate(
                        request.getName(), request.getPassword(), call.access().action())
                .thenApply(token -> AuthenticateResponse.newBuilder()
                        .setHeader(call.header(0))
                        .setToken(token)
                        .build());
    }

    static CompletableFuture<AuthStatusReply> authStatus(EtcdCall call, StatusRequest request) {
        AccessRules rules = call.access().client().rules();
        return CompletableFuture.completedFuture(AuthStatusReply.newBuilder()
                .setHeader(call.header(0))
                .setEnabled(rules.getEnabled())
                .setAuthRevision(rules.getVersion())
                .build());
    }
}
