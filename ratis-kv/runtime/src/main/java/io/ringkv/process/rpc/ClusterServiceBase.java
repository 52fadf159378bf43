package io.ringkv.process.rpc;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Failure;
import io.ringkv.rpc.GetShardMapReply;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.IdentifyRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ShardMapUpdate;
import io.ringkv.rpc.SignInStatus;
import io.ringkv.rpc.WatchShardMapRequest;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.Unary;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements the part of the {@code Cluster} service that servers and managers share: the process identity, and the
 * shard map as a single reply or a subscription. A subclass provides the cluster status.
 *
 * <p>Subscribers get a heartbeat every 2 s. Thread-safe.
 */
public abstract class ClusterServiceBase extends ClusterGrpc.ClusterImplBase implements AutoCloseable {

    private static final long HEARTBEAT_MILLIS = 2_000;
    private static final int WATCHERS_MAX = 10_000;

    /** Up to this many subscribers get each change at once, on the publishing thread. */
    private static final int FEW_WATCHERS = 64;

    /** Below the 2 s after which a server that has heard of a newer map looks for another source. */
    private static final long BATCH_MILLIS_MAX = 1_000;

    private final AtomicBoolean isBatchScheduled = new AtomicBoolean();
    private final ScheduledExecutorService timer;
    private final ShardMapPublisher maps;
    private final Supplier<ProcessIdentity> identity;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
    private final ScheduledFuture<?> heartbeats;
    private final Runnable onChange = this::sendChanges;

    /**
     * Starts sending heartbeats to subscribers.
     *
     * @param identity supplies the current identity of this process
     * @param timer runs a short task every 2 s; may be an event loop
     */
    protected ClusterServiceBase(
            ShardMapPublisher maps, Supplier<ProcessIdentity> identity, ScheduledExecutorService timer) {
        this.maps = Objects.requireNonNull(maps, "maps");
        this.identity = Objects.requireNonNull(identity, "identity");
        this.timer = timer;
        this.heartbeats = timer.scheduleWithFixedDelay(
                () -> sendToAll(true), HEARTBEAT_MILLIS, HEARTBEAT_MILLIS, TimeUnit.MILLISECONDS);
        maps.addListener(onChange);
    }

    @Override
    public final void getShardMap(GetShardMapRequest request, StreamObserver<GetShardMapReply> reply) {
        try {
            checkCluster(request.getClusterId());
            ShardMap map = maps.current().orElseThrow(this::notBootstrapped);
            reply.onNext(GetShardMapReply.newBuilder()
                    .setShardMap(ShardMapMessages.toMessage(map))
                    .setMigrates(true)
                    .build());
            reply.onCompleted();
        } catch (RingKvException e) {
            reply.onError(FailureStatus.toStatus(e));
        }
    }

    @Override
    public final void watchShardMap(WatchShardMapRequest request, StreamObserver<ShardMapUpdate> updates) {
        try {
            checkCluster(request.getClusterId());
            if (watchers.size() >= WATCHERS_MAX) {
                throw new RingKvException(
                        ErrorCode.TOO_MANY_CONNECTIONS,
                        "This process has " + WATCHERS_MAX + " shard map subscribers, which is the limit");
            }
        } catch (RingKvException e) {
            updates.onError(FailureStatus.toStatus(e));
            return;
        }
        Watcher watcher = new Watcher((ServerCallStreamObserver<ShardMapUpdate>) updates, request.getKnownRingEpoch());
        watchers.add(watcher);
        watcher.start();
    }

    @Override
    public final void getStatus(GetStatusRequest request, StreamObserver<ClusterStatus> reply) {
        try {
            checkCluster(request.getClusterId());
        } catch (RingKvException e) {
            reply.onError(FailureStatus.toStatus(e));
            return;
        }
        Caller caller = Caller.current();
        SignInStatus signIn = caller == null ? null : caller.status();
        Unary.answer(
                status(request)
                        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                                maps.current().isEmpty() && identity.get().hasWaiting() ? notBootstrapped() : failure))
                        .thenApply(status -> signIn == null
                                ? status
                                : status.toBuilder().setSignIn(signIn).build()),
                reply);
    }

    /**
     * Returns the cluster status, from this process or one that is better informed. The cluster id is already checked.
     */
    protected abstract CompletionStage<ClusterStatus> status(GetStatusRequest request);

    @Override
    public final void identify(IdentifyRequest request, StreamObserver<ProcessIdentity> reply) {
        reply.onNext(identity.get());
        reply.onCompleted();
    }

    /** Stops the heartbeats and ends all subscriptions with SHUTTING_DOWN. */
    @Override
    public void close() {
        maps.removeListener(onChange);
        heartbeats.cancel(false);
        for (Watcher watcher : watchers) {
            watcher.end(new RingKvException(ErrorCode.SHUTTING_DOWN, "This process is about to stop"));
        }
    }

    /**
     * Checks the cluster id that a caller has sent.
     *
     * @param claimed 16 bytes, or none if the caller does not know yet
     * @throws RingKvException WRONG_CLUSTER, or MALFORMED_FRAME
     */
    private void checkCluster(ByteString claimed) {
        ByteString own = identity.get().getClusterId();
        if (!claimed.isEmpty() && !own.isEmpty() && !claimed.equals(own)) {
            throw new RingKvException(
                    ErrorCode.WRONG_CLUSTER,
                    "This process belongs to cluster " + IdMessages.clusterId(own) + ", but the request is for cluster "
                            + IdMessages.clusterId(claimed));
        }
    }

    private RingKvException notBootstrapped() {
        Failure waiting = identity.get().getWaiting();
        return waiting.getCode() == ErrorCode.NOT_BOOTSTRAPPED.number()
                ? FailureStatus.fromMessage(waiting)
                : new RingKvException(ErrorCode.NOT_BOOTSTRAPPED, "This process has no shard map yet");
    }

    /**
     * Both the changes and the subscribers grow with the cluster, so a message for each pair would be quadratic. Many
     * subscribers therefore get the changes in batches, which collect for half a millisecond per subscriber.
     */
    private void sendChanges() {
        if (watchers.size() <= FEW_WATCHERS) {
            sendToAll(false);
        } else if (isBatchScheduled.compareAndSet(false, true)) {
            var unused = timer.schedule(
                    () -> {
                        isBatchScheduled.set(false);
                        sendToAll(false);
                    },
                    Math.min(BATCH_MILLIS_MAX, watchers.size() / 2),
                    TimeUnit.MILLISECONDS);
        }
    }

    private void sendToAll(boolean evenIfNothing) {
        Map<Versions, Update> shared = new HashMap<>();
        watchers.forEach(
                watcher -> watcher.send(evenIfNothing, sent -> shared.computeIfAbsent(sent, this::updateFrom)));
    }

    private record Versions(long ringEpoch, long leaderVersion) {}

    private record Update(Versions after, boolean isEmpty, ShardMapUpdate message) {}

    private Update updateFrom(Versions sent) {
        ShardMapPublisher.Changes changes = maps.changesSince(sent.ringEpoch, sent.leaderVersion);
        return new Update(
                new Versions(changes.ringEpoch(), changes.leaderVersion()), changes.isEmpty(), changes.toMessage());
    }

    /** One subscriber and the versions that it has been sent. Its lock serializes the sends. */
    private final class Watcher {

        private final ServerCallStreamObserver<ShardMapUpdate> updates;
        private Versions sent;
        private boolean ended;

        Watcher(ServerCallStreamObserver<ShardMapUpdate> updates, long knownRingEpoch) {
            this.updates = updates;
            this.sent = new Versions(knownRingEpoch, 0);
            updates.setOnCancelHandler(this::forget);
            updates.setOnReadyHandler(() -> send(false, ClusterServiceBase.this::updateFrom));
        }

        void start() {
            send(true, ClusterServiceBase.this::updateFrom);
        }

        /** Sends any changes if the stream is ready for more. */
        void send(boolean evenIfNothing, Function<Versions, Update> source) {
            // Outside the lock, because building the identity takes others.
            ProcessIdentity own = maps.current().isEmpty() ? identity.get() : null;
            send(evenIfNothing, source, own != null && own.hasWaiting() ? own.getWaiting() : null);
        }

        private synchronized void send(
                boolean evenIfNothing, Function<Versions, Update> source, @Nullable Failure waiting) {
            if (ended || !updates.isReady()) {
                return;
            }
            Update changes = source.apply(sent);
            if (changes.isEmpty() && !evenIfNothing) {
                return;
            }
            sent = changes.after();
            ShardMapUpdate update = changes.message();
            updates.onNext(
                    waiting == null
                            ? update
                            : update.toBuilder().setWaiting(waiting).build());
        }

        synchronized void end(RingKvException reason) {
            forget();
            updates.onError(FailureStatus.toStatus(reason));
        }

        private synchronized void forget() {
            ended = true;
            watchers.remove(this);
        }
    }
}
