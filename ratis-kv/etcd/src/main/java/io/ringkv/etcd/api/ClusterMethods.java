package io.ringkv.etcd.api;

import com.ibm.etcd.api.AlarmMember;
import com.ibm.etcd.api.AlarmRequest;
import com.ibm.etcd.api.AlarmResponse;
import com.ibm.etcd.api.AlarmType;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.AuthenticateResponse;
import com.ibm.etcd.api.DefragmentRequest;
import com.ibm.etcd.api.DefragmentResponse;
import com.ibm.etcd.api.MemberListResponse;
import com.ibm.etcd.api.StatusRequest;
import com.ibm.etcd.api.StatusResponse;
import io.grpc.Status;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.KeyspaceMetrics;
import io.ringkv.etcd.keyspace.KeyspaceReads;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import io.ringkv.etcd.keyspace.SerializableReads;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.etcd.MemberQuery;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Presents the servers that have a call's port as the members of an etcd cluster. It also answers while no manager
 * does.
 */
public final class ClusterMethods {

    private static final long STATUS_MILLIS = 1_000;

    private final Supplier<CompletableFuture<ClusterStatus>> statuses;
    private final Supplier<ServerStatus> self;
    private final String version;
    private final EventExecutor loop;
    private final KeyspaceMetrics.Registry metrics;
    private final MemberList members = new MemberList();
    private ClusterStatus known = ClusterStatus.getDefaultInstance();
    private @Nullable CompletableFuture<?> refresh;
    private CompletableFuture<Boolean> question = CompletableFuture.completedFuture(false);

    /** @param self the id, label and etcd addresses of this server */
    public ClusterMethods(
            Supplier<CompletableFuture<ClusterStatus>> statuses,
            Supplier<ServerStatus> self,
            String version,
            EventExecutor loop,
            KeyspaceMetrics.Registry metrics) {
        this.metrics = metrics;
        this.version = version;
        this.statuses = statuses;
        this.self = self;
        this.loop = loop;
    }

    /** Completes when the cached cluster status may be used. It asks the manager at most once a second. */
    private CompletableFuture<?> refreshed() {
        if (refresh == null) {
            refresh = askManager().thenRun(() -> {
                Runnable expire = () -> refresh = null;
                var unused = loop.schedule(expire, STATUS_MILLIS, TimeUnit.MILLISECONDS);
            });
        }
        return refresh;
    }

    /** Fails unless the leading manager answers a question that is sent after this call. */
    private CompletableFuture<Void> confirmed() {
        return question.thenCompose(earlier -> askManager())
                .thenAccept(hasAnswered -> EtcdError.NO_LEADER.throwIf(!hasAnswered));
    }

    /** Completes with whether the leading manager has answered. Callers share a question that is under way. */
    private CompletableFuture<Boolean> askManager() {
        if (question.isDone()) {
            question = statuses.get()
                    .handleAsync(
                            (status, failure) -> {
                                known = failure == null ? status : known;
                                members.update(known.getServersList());
                                return failure == null && status.getComplete();
                            },
                            loop);
        }
        return question;
    }

    private Map<Long, MemberList.Entry> members(EtcdCall call) {
        return members.of(call.access().client().port().name(), self.get());
    }

    CompletableFuture<MemberListResponse> memberList(EtcdCall call, MemberQuery request) {
        String scheme = call.access().client().peer().encrypted() ? "https://" : "http://";
        CompletableFuture<?> isKnown =
                request.getLinearizable() ? call.retryFor(RemoteKeyspace.TIMEOUT, this::confirmed) : refreshed();
        return isKnown.thenApply(done -> {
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

    /** Fails unless the keyspace is open. */
    private static CompletableFuture<KeyspaceRecord> describe(KeyspaceReads reads) {
        return reads.read(KeyspaceReadOp.newBuilder()).thenCompose(isOpen -> reads.describe());
    }

    /** Without a leader, the record is that of any replica, or has no fields. */
    private static CompletableFuture<KeyspaceRecord> describeWithoutQuorum(SerializableReads reads) {
        return describe(reads)
                .exceptionallyCompose(failure -> reads.lacksLeader()
                        ? CompletableFuture.completedFuture(KeyspaceRecord.getDefaultInstance())
                        : CompletableFuture.failedFuture(failure));
    }

    CompletableFuture<StatusResponse> status(EtcdCall call, StatusRequest request) {
        SerializableReads reads = call.keyspace().serializableReads();
        return describeWithoutQuorum(reads).thenCombine(refreshed(), (keyspace, done) -> {
            long bytes = keyspace.getDataBytes() + keyspace.getHistoryBytes() + keyspace.getSerializedSize();
            StatusResponse.Builder status = StatusResponse.newBuilder()
                    .setHeader(call.header(keyspace.getRevision()))
                    .setVersion(version)
                    .setDbSize(bytes)
                    .setDbSizeInUse(bytes)
                    .setRaftTerm(RemoteKeyspace.TERM)
                    .setRaftIndex(keyspace.getRevision())
                    .setRaftAppliedIndex(keyspace.getRevision());
            if (reads.lacksLeader()) {
                status.addErrors(EtcdError.NO_LEADER.status().getDescription());
            } else {
                status.setLeader(leaderOf(keyspace, members(call).keySet()));
            }
            if (keyspace.hasMirror()) {
                status.addErrors("ringkv: " + ErrorCode.KEYSPACE_MIRRORED.meaning());
            }
            alarms(keyspace)
                    .all()
                    .forEach(each -> status.addErrors("memberID:" + Long.toUnsignedString(each.getMemberID())
                            + " alarm:" + each.getAlarm() + " "));
            return status.build();
        });
    }

    /** A leader that has no etcd port, or that the manager has not reported yet, is shown as the first member. */
    private long leaderOf(KeyspaceRecord keyspace, Set<Long> members) {
        long leader = new KeyspaceHealth(keyspace, known).shard().getLeader();
        return members.contains(leader) ? leader : members.iterator().next();
    }

    private KeyspaceAlarms alarms(KeyspaceRecord keyspace) {
        return new KeyspaceAlarms(keyspace, known, self.get().getServer().getServerId(), metrics);
    }

    /**
     * Finds the alarms with a linearizable read. A health check must not wait for the manager, so it takes the last
     * status.
     *
     * @param mayBeAbsent whether a keyspace that does not exist has no alarms, in place of a failure
     */
    public CompletableFuture<List<AlarmType>> alarms(RemoteKeyspace keyspace, boolean mayBeAbsent) {
        var unused = refreshed();
        return orAbsent(mayBeAbsent, describe(keyspace::read)).thenApply(found -> {
            KeyspaceMirrors.requireSource(found);
            return alarms(found).all().stream().map(AlarmMember::getAlarm).toList();
        });
    }

    /** The shared port serves all keyspaces, so it is healthy without its own. The record then has no fields. */
    private static CompletableFuture<KeyspaceRecord> orAbsent(
            boolean mayBeAbsent, CompletableFuture<KeyspaceRecord> described) {
        return described.exceptionallyCompose(
                failure -> mayBeAbsent && Futures.hasCode(failure, ErrorCode.KEYSPACE_NOT_FOUND)
                        ? CompletableFuture.completedFuture(KeyspaceRecord.getDefaultInstance())
                        : CompletableFuture.failedFuture(failure));
    }

    CompletableFuture<AlarmResponse> alarm(EtcdCall call, AlarmRequest request) {
        if (request.getAction() == AlarmRequest.AlarmAction.UNRECOGNIZED
                || request.getAlarm() == AlarmType.UNRECOGNIZED) {
            throw EtcdError.other(Status.INVALID_ARGUMENT, "the action or the type of the alarm is unknown");
        }
        if (request.getAction() != AlarmRequest.AlarmAction.GET) {
            call.access().requireRoot();
        }
        return describe(call.reads())
                .thenCombine(refreshed(), (keyspace, done) -> keyspace)
                .thenCompose(keyspace -> alarms(keyspace)
                        .answer(call, request)
                        .thenApply(found -> AlarmResponse.newBuilder()
                                .setHeader(call.header(keyspace.getRevision()))
                                .addAllAlarms(found)
                                .build()));
    }

    /** Returns the metrics of a port's keyspace as Prometheus reads them, also without a quorum. */
    public CompletableFuture<String> metrics(EtcdConnection.Port port, RemoteKeyspace remote) {
        SerializableReads reads = remote.serializableReads();
        KeyspaceMetrics counts = metrics.of(port.keyspace());
        return orAbsent(port.isShared(), describeWithoutQuorum(reads)).thenCombine(refreshed(), (keyspace, done) -> {
            KeyspaceHealth health = new KeyspaceHealth(keyspace, known);
            ServerStatus own = self.get();
            long id = own.getServer().getServerId();
            boolean hasLeader = !reads.lacksLeader();
            if (hasLeader && health.shard().getLeader() != 0) {
                counts.seeLeader(
                        health.shard().getRecord().getShard(), health.shard().getTerm());
            }
            boolean leads =
                    hasLeader && leaderOf(keyspace, members.of(port.name(), own).keySet()) == id;
            return ProcessMetrics.format(samples -> {
                samples.gauge("etcd_server_has_leader", "1 if a leader answers this server", hasLeader ? 1 : 0);
                samples.gauge("etcd_server_is_leader", "1 if Status names this server as the leader", leads ? 1 : 0);
                samples.gauge("etcd_server_id", "This server's member id", 1, "server_id", Long.toHexString(id));
                samples.gauge("etcd_server_version", "The reported version of etcd", 1, "server_version", version);
                health.sample(samples);
                counts.sample(samples);
            });
        });
    }

    /** The servers merge their files by themselves, so there is nothing to do. */
    static CompletableFuture<DefragmentResponse> defragment(EtcdCall call, DefragmentRequest request) {
        return call.revisions()
                .thenApply(now -> DefragmentResponse.newBuilder()
                        .setHeader(call.header(now.getRevision()))
                        .build());
    }

    static CompletableFuture<AuthenticateResponse> authenticate(EtcdCall call, AuthenticateRequest request) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        call.endListeners().add(() -> ended.complete(true));
        return call.access()
                .client()
                .authenticate(
                        request.getName(), request.getPassword(), call.access().action(), ended)
                .thenApply(token -> AuthenticateResponse.newBuilder()
                        .setHeader(call.header(0))
                        .setToken(token)
                        .build());
    }
}
