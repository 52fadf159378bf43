package io.ringkv.server.agent;

import io.grpc.ClientInterceptor;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.process.rpc.ClusterServiceBase;
import io.ringkv.process.rpc.RelayTimeout;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.support.Unary;
import io.ringkv.support.rpc.ChannelCache;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@code Cluster} gRPC service of a KV server. It serves the server's shard map, and the cluster status as reported
 * by a manager. If no manager answers, the status is derived from the map and marked as incomplete. Thread-safe.
 */
public final class ServerClusterService extends ClusterServiceBase {

    private final ShardMapPublisher maps;
    private final Supplier<ProcessIdentity> identity;
    private final ManagerAgent agent;
    private final ChannelCache channels;
    private volatile @Nullable Function<GetStatusRequest, CompletionStage<ClusterStatus>> ownManager;

    /**
     * A service that asks the managers its agent knows.
     *
     * @param identity supplies this server's current identity
     * @param timer schedules keepalives, such as an event loop
     * @param channels connections to managers
     */
    public ServerClusterService(
            ShardMapPublisher maps,
            Supplier<ProcessIdentity> identity,
            ScheduledExecutorService timer,
            ManagerAgent agent,
            ChannelCache channels) {
        super(maps, identity, timer);
        this.maps = maps;
        this.identity = identity;
        this.agent = agent;
        this.channels = channels;
    }

    /** In a node, asks its own manager instead of other addresses, where servers would pass the call on in a circle. */
    public void useOwnManager(@Nullable Function<GetStatusRequest, CompletionStage<ClusterStatus>> manager) {
        ownManager = manager;
    }

    @Override
    protected CompletionStage<ClusterStatus> status(GetStatusRequest request) {
        return bestStatus(request).thenApply(status -> {
            ProcessIdentity own = identity.get();
            // A complete status lists the managers that are missing, but not a server that has yet to register.
            boolean isNews = own.hasWaiting()
                    && (!status.getComplete() || own.getWaiting().getRetryAfterMillis() > 0);
            return isNews && !request.getLocal()
                    ? status.toBuilder()
                            .addNotices(own.getWaiting().getMessage())
                            .build()
                    : status;
        });
    }

    private CompletionStage<ClusterStatus> bestStatus(GetStatusRequest request) {
        var manager = ownManager;
        if (manager != null) {
            return manager.apply(request).exceptionallyCompose(failure -> ownView());
        }
        long timeoutMillis = RelayTimeout.millis();
        CompletionStage<List<HostPort>> managers =
                request.getLocal() ? CompletableFuture.completedFuture(List.of()) : agent.managers();
        ClientInterceptor caller = Caller.forwardingCurrent();
        return managers.thenCompose(addresses -> ask(addresses.iterator(), caller, timeoutMillis));
    }

    /** Asks one manager after the other; each of them passes the question on to the leader. */
    private CompletionStage<ClusterStatus> ask(
            Iterator<HostPort> managers, ClientInterceptor caller, long timeoutMillis) {
        if (!managers.hasNext()) {
            return ownView();
        }
        ClusterGrpc.ClusterStub stub = ClusterGrpc.newStub(channels.to(managers.next()))
                .withInterceptors(caller)
                .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
        return Unary.call(stub::getStatus, GetStatusRequest.getDefaultInstance())
                .handle((status, failure) -> failure == null
                        ? CompletableFuture.<ClusterStatus>completedStage(status)
                        : ask(managers, caller, timeoutMillis))
                .thenCompose(next -> next);
    }

    private CompletionStage<ClusterStatus> ownView() {
        ShardMap map = maps.current().orElse(null);
        if (map == null) {
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.MANAGER_UNAVAILABLE, "This server has not found a manager yet"));
        }
        ClusterStatus.Builder status = ClusterStatus.newBuilder()
                .setClusterId(IdMessages.toBytes(map.cluster()))
                .setRingEpoch(map.ringEpoch())
                .setReplicationFactor(map.replicationFactor())
                .setPlaced(!map.shards().isEmpty())
                .addNotices("This server cannot reach a manager; the status shows its last known shard map.");
        map.managers()
                .forEach(manager ->
                        status.addManagers(ManagerStatus.newBuilder().setManager(ShardMapMessages.toMessage(manager))));
        map.servers()
                .forEach(server ->
                        status.addServers(ServerStatus.newBuilder().setServer(ShardMapMessages.toMessage(server))));
        map.shards().forEach(shard -> {
            ShardStatus.Builder row = ShardStatus.newBuilder().setRecord(ShardMapMessages.toMessage(shard));
            maps.leader(shard.id())
                    .ifPresent(leader -> row.setLeader(leader.server().value()).setTerm(leader.term()));
            status.addShards(row);
        });
        return CompletableFuture.completedFuture(status.build());
    }
}
