package io.ringkv.etcd.api;

import com.ibm.etcd.api.AlarmRequest;
import com.ibm.etcd.api.AlarmResponse;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.AuthenticateResponse;
import com.ibm.etcd.api.DefragmentRequest;
import com.ibm.etcd.api.DefragmentResponse;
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
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.etcd.keyspace.SerializableReads;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.etcd.AuthStatusReply;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Presents the servers that have a call's port as the members of an etcd cluster. It also answers while no manager does. */
public final class ClusterMethods {

    private static final long STATUS_MILLIS = 1_000;

    private final Supplier<CompletableFuture<ClusterStatus>> statuses;
    private final Supplier<ServerStatus> self;
    private final String version;
    private final EventExecutor loop;
    private final MemberList members = new MemberList();
    private ClusterStatus known = ClusterStatus.getDefaultInstance();
    private @Nullable CompletableFuture<?> refresh;

    /** @param self the id, label and etcd addresses of this server */
    public ClusterMethods(
            Supplier<CompletableFuture<ClusterStatus>> statuses,
            Supplier<ServerStatus> self,
            String version,
            EventExecutor loop) {
        this.version = version;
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
                                members.update(known.getServersList());
                                Runnable expire = () -> refresh = null;
                                var unused = loop.schedule(expire, STATUS_MILLIS, TimeUnit.MILLISECONDS);
                                return known;
                            },
                            loop);
        }
        return refresh;
    }

    private Map<Long, MemberList.Entry> members(EtcdCall call) {
        return members.of(call.access().client().port().name(), self.get());
    }

    CompletableFuture<MemberListResponse> memberList(EtcdCall call, MemberListRequest request) {
        String scheme = call.access().client().peer().encrypted() ? "https://" : "http://";
        return refreshed().thenApply(done -> {
            MemberListResponse.Builder list = MemberListResponse.newBuilder().setHeader(call.header(0));
            members(call)
                    .forEach((id, member) -> list.addMembersBuilder()
                            .setID(id)
                            .setName(member.server().getLabel())
                            .addPeerURLs(scheme + member.server().getPeerAddress())
                            .addClientURLs(scheme + member.address()));
            return list.build();
        });
    }

    CompletableFuture<StatusResponse> status(EtcdCall call, StatusRequest request) {
        SerializableReads reads = call.keyspace().serializableReads();
        // The first read fails unless the keyspace is open.
        CompletableFuture<KeyspaceRecord> described = reads.read(KeyspaceReadOp.newBuilder())
                .thenCompose(isOpen -> reads.read(KeyspaceReadOp.newBuilder().setDescribe(true)))
                .thenApply(page -> page.getKeyspaces(0))
                .exceptionallyCompose(failure -> reads.lacksLeader()
                        ? CompletableFuture.completedFuture(KeyspaceRecord.getDefaultInstance())
                        : CompletableFuture.failedFuture(failure));
        return described.thenCombine(refreshed(), (keyspace, done) -> {
            long bytes = keyspace.getDataBytes() + keyspace.getHistoryBytes() + keyspace.getSerializedSize();
            StatusResponse.Builder status = StatusResponse.newBuilder()
                    .setHeader(call.header(keyspace.getRevision()))
                    .setVersion(version)
                    .setDbSize(bytes)
                    .setDbSizeInUse(bytes)
                    .setRaftTerm(RemoteKeyspace.TERM)
                    .setRaftIndex(keyspace.getRevision())
                    .setRaftAppliedIndex(keyspace.getRevision());
            return (reads.lacksLeader()
                            ? status.addErrors(EtcdError.NO_LEADER.status().getDescription())
                            : status.setLeader(
                                    leaderOf(keyspace.getName(), members(call).keySet())))
                    .build();
        });
    }

    /** A leader that has no etcd port, or that the manager has not reported yet, is shown as the first member. */
    private long leaderOf(String keyspace, Set<Long> members) {
        Token token = KeyspaceMessages.tokenOf(keyspace);
        return known.getShardsList().stream()
                .filter(shard -> ShardMapMessages.fromMessage(shard.getRecord().getRange())
                        .contains(token))
                .map(ShardStatus::getLeader)
                .filter(members::contains)
                .findFirst()
                .orElse(members.iterator().next());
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
