package io.ringkv.client.route;

import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.ringkv.client.connection.ClientLoop;
import io.ringkv.client.connection.Connector;
import io.ringkv.client.connection.IdleTimer;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.health.ClusterConflict;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.GetShardMapReply;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.LeaderHint;
import io.ringkv.rpc.ShardMapUpdate;
import io.ringkv.rpc.WatchShardMapRequest;
import io.ringkv.rpc.support.ClusterSurvey;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the router's shard map up to date by subscribing to one process of the cluster. It tries the configured
 * endpoints in turn, starting from a random one, and also the addresses in the map. If the process becomes
 * unresponsive, it moves on to the next.
 *
 * <p>It refuses its first map if another endpoint belongs to a different cluster, because chance would decide which of
 * them gets the data.
 *
 * <p>Runs on the client's event loop.
 */
public final class MapSubscription implements MapRefresher {

    private static final Logger log = LoggerFactory.getLogger(MapSubscription.class);

    private static final long TICK_MILLIS = 250;

    /**
     * The time that a process has to deliver a map before the next one is tried. It doubles after each round without a
     * map; otherwise a client would never get one if all processes, or the network, are slow.
     */
    private static final long FIRST_MAP_MILLIS_MAX = 1_500;

    private static final int DOUBLINGS_MAX = 3;

    /** Processes send a heartbeat every 5 s. */
    private static final long SILENCE_MILLIS_MAX = 7_000;

    /** The longest that an unresponsive endpoint outside the map delays the client's start. */
    private static final long SURVEY_MILLIS = 500;

    private static final long REFRESH_INTERVAL_MILLIS = 50;
    private static final long REFRESH_TIMEOUT_MILLIS = 1_000;

    private final ClientLoop loop;
    private final Connector connector;
    private final ShardRouter router;
    private final Function<ServerId, Optional<ManagedChannel>> channels;
    private final Runnable onLearned;
    private final EndpointRotation rotation;
    private final boolean hasChoice;
    private @Nullable HostPort lastAnswered;
    private @Nullable Watch watch;
    private long refreshedAtNanos;
    private boolean refreshing;
    private boolean closed;

    /**
     * Creates the subscription without starting it.
     *
     * @param endpoints the configured endpoints
     * @param channels looks up an existing connection to a server
     * @param onLearned called when the router's map has changed
     * @param random chooses the first endpoint and the jitter of backoffs
     */
    public MapSubscription(
            ClientLoop loop,
            Connector connector,
            List<HostPort> endpoints,
            ShardRouter router,
            Function<ServerId, Optional<ManagedChannel>> channels,
            Runnable onLearned,
            RandomGenerator random) {
        this.loop = loop;
        this.connector = connector;
        this.router = router;
        this.channels = channels;
        this.onLearned = onLearned;
        this.hasChoice = endpoints.size() > 1;
        this.rotation = new EndpointRotation(endpoints, random);
        this.refreshedAtNanos = loop.clock().nanos() - TimeUnit.MILLISECONDS.toNanos(REFRESH_INTERVAL_MILLIS);
    }

    /** Subscribes to a random endpoint. */
    public void start() {
        watchNext();
        loop.after(TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS), this::tick);
    }

    /**
     * A channel to the process subscribed to; empty while there is none, or it is not yet known to be of the right
     * cluster.
     */
    public Optional<ManagedChannel> channel() {
        return Optional.ofNullable(watch)
                .filter(present -> !hasChoice || router.map() != null || present.hasNoMap)
                .map(present -> present.channel);
    }

    /** The address that last sent a map. Behind a load balancer, it outlasts a lost subscription. */
    public Optional<HostPort> reachable() {
        return Optional.ofNullable(lastAnswered);
    }

    /** Drops the current process and subscribes to the next one. */
    public void abandon(RingKvException reason) {
        if (watch != null) {
            watch.end(reason);
        }
    }

    @Override
    public void refresh(@Nullable ServerId informed) {
        if (closed || refreshing) {
            return;
        }
        refreshing = true;
        long sinceNanos = loop.clock().nanos() - refreshedAtNanos;
        long waitNanos = TimeUnit.MILLISECONDS.toNanos(REFRESH_INTERVAL_MILLIS) - sinceNanos;
        loop.after(Math.max(0, waitNanos), () -> askOnce(informed));
    }

    private void askOnce(@Nullable ServerId informed) {
        refreshing = false;
        refreshedAtNanos = loop.clock().nanos();
        Optional<ManagedChannel> known = informed == null ? Optional.empty() : channels.apply(informed);
        Optional<ManagedChannel> channel = known.isPresent() ? known : channel();
        if (closed || channel.isEmpty()) {
            return;
        }
        ClusterGrpc.newStub(channel.get())
                .withDeadlineAfter(REFRESH_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .getShardMap(GetShardMapRequest.getDefaultInstance(), new OneMap());
    }

    @Override
    public RingKvException noRoute() {
        ShardMap map = router.map();
        if (map != null && map.shards().isEmpty()) {
            return new RingKvException(ErrorCode.NOT_PLACED, "The cluster has no shards yet");
        }
        return rotation.explain();
    }

    /** Ends the subscription. */
    public void close() {
        closed = true;
        if (watch != null) {
            watch.cancel();
        }
    }

    private void tick() {
        if (closed) {
            return;
        }
        if (watch != null) {
            watch.checkSilence();
        }
        loop.after(TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS), this::tick);
    }

    private void watchNext() {
        if (closed) {
            return;
        }
        HostPort endpoint = rotation.next(router.map());
        Watch next = new Watch(endpoint, connector.open(endpoint));
        watch = next;
        next.start();
    }

    /** @param migrates see {@link GetShardMapReply#getMigrates} */
    private void learn(ShardMap map, boolean migrates, String from) {
        ShardMap known = router.map();
        if (known != null && !known.cluster().equals(map.cluster())) {
            throw new RingKvException(
                    ErrorCode.WRONG_CLUSTER,
                    from + " belongs to cluster " + map.cluster() + ", but this client is connected to cluster "
                            + known.cluster());
        }
        // An older release would ignore parts of this client's requests at such a level.
        if (!migrates && Migration.isPending(map) && map.ringEpoch() > router.ringEpoch()) {
            throw Migration.servedByOlderRelease(ErrorCode.OPERATION_UNSUPPORTED, from, map.activeLevel())
                    .build();
        }
        if (router.learn(map)) {
            onLearned.run();
        }
    }

    /** Receives the reply to a single GetShardMap call. */
    private final class OneMap implements io.grpc.stub.StreamObserver<GetShardMapReply> {

        @Override
        public void onNext(GetShardMapReply reply) {
            loop.execute(() -> {
                try {
                    learn(
                            ShardMapMessages.fromMessage(reply.getShardMap()),
                            reply.getMigrates(),
                            "The contacted server");
                } catch (RingKvException e) {
                    log.warn("event=shard-map-refused reason=\"{}\"", e.getMessage());
                }
            });
        }

        @Override
        public void onError(Throwable failure) {
            log.debug("event=shard-map-refresh-failed reason=\"{}\"", failure.getMessage());
        }

        @Override
        public void onCompleted() {
            // onNext has already handled the map.
        }
    }

    /** A subscription to one process, from its start to its end. */
    private final class Watch implements ClientResponseObserver<WatchShardMapRequest, ShardMapUpdate> {

        private final HostPort endpoint;
        private final ManagedChannel channel;
        private final Map<HostPort, ManagedChannel> surveyed = new HashMap<>();
        private final long firstMapMillisMax = FIRST_MAP_MILLIS_MAX << Math.min(rotation.rounds(), DOUBLINGS_MAX);
        private final IdleTimer idle = new IdleTimer(
                TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS), loop.clock().nanos());
        private @Nullable ClientCallStreamObserver<WatchShardMapRequest> call;
        /** The updates that wait for the comparison with the other endpoints, while that runs. */
        private @Nullable List<ShardMapUpdate> held;

        private boolean hasNoMap;
        private boolean mapKnown;
        private boolean ended;

        Watch(HostPort endpoint, ManagedChannel channel) {
            this.endpoint = endpoint;
            this.channel = channel;
        }

        void start() {
            WatchShardMapRequest.Builder request =
                    WatchShardMapRequest.newBuilder().setKnownRingEpoch(router.ringEpoch());
            ShardMap map = router.map();
            if (map != null) {
                request.setClusterId(IdMessages.toBytes(map.cluster()));
            }
            ClusterGrpc.newStub(channel).watchShardMap(request.build(), this);
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchShardMapRequest> stream) {
            call = stream;
        }

        void checkSilence() {
            long limitMillis = mapKnown ? SILENCE_MILLIS_MAX : firstMapMillisMax;
            if (held == null && idle.count(loop.clock().nanos()) >= TimeUnit.MILLISECONDS.toNanos(limitMillis)) {
                end(new RingKvException(
                        ErrorCode.UNAVAILABLE, "The process sent no shard map update for " + limitMillis + " ms"));
            }
        }

        void cancel() {
            ended = true;
            if (call != null) {
                call.cancel("no longer needed", null);
            }
            channel.shutdownNow();
            surveyed.values().forEach(ManagedChannel::shutdownNow);
        }

        void end(RingKvException reason) {
            if (ended) {
                return;
            }
            cancel();
            watch = null;
            log.debug("event=shard-map-source-left endpoint={} reason=\"{}\"", endpoint, reason.getMessage());
            long pauseMillis = rotation.failed(endpoint, reason);
            loop.after(TimeUnit.MILLISECONDS.toNanos(pauseMillis), MapSubscription.this::watchNext);
        }

        @Override
        public void onNext(ShardMapUpdate update) {
            loop.execute(() -> received(update));
        }

        @Override
        public void onError(Throwable failure) {
            loop.execute(() -> end(FailureStatus.toException(failure)));
        }

        @Override
        public void onCompleted() {
            loop.execute(() -> end(new RingKvException(ErrorCode.UNAVAILABLE, "The process ended the subscription")));
        }

        private void received(ShardMapUpdate update) {
            if (held != null) {
                held.add(update);
            } else if (!ended && hasChoice && router.map() == null && update.hasFull()) {
                compareEndpoints(update);
            } else {
                accept(update);
            }
        }

        private void compareEndpoints(ShardMapUpdate first) {
            ShardMap map;
            try {
                map = ShardMapMessages.fromMessage(first.getFull());
            } catch (RingKvException e) {
                end(e);
                return;
            }
            List<HostPort> others = rotation.unlisted(map).stream()
                    .filter(other -> !other.equals(endpoint))
                    .toList();
            if (others.isEmpty()) {
                accept(first);
                return;
            }
            List<ShardMapUpdate> updates = new ArrayList<>(List.of(first));
            held = updates;
            hasNoMap = false;
            others.forEach(other -> surveyed.put(other, connector.open(other)));
            Map<HostPort, ManagedChannel> asked = Map.copyOf(surveyed);
            var unused = new ClusterSurvey(address -> asked.getOrDefault(address, channel), SURVEY_MILLIS)
                    .conflict(map.cluster(), endpoint, others)
                    .thenAccept(clusters -> loop.execute(() -> {
                        held = null;
                        surveyed.values().forEach(ManagedChannel::shutdownNow);
                        if (clusters.isEmpty()) {
                            updates.forEach(this::accept);
                        } else {
                            end(ClusterConflict.failure(ErrorCode.WRONG_CLUSTER, "The endpoints", clusters));
                        }
                    }));
        }

        private void accept(ShardMapUpdate update) {
            if (ended) {
                return;
            }
            try {
                apply(update);
            } catch (RingKvException e) {
                end(e);
                return;
            }
            if (router.map() == null) {
                hasNoMap = true;
                rotation.withoutMap(endpoint);
                if (update.hasWaiting()) {
                    rotation.waits(endpoint, FailureStatus.fromMessage(update.getWaiting()));
                }
                return;
            }
            // A process without a map sends heartbeats too, but they must not reset the timeout.
            mapKnown = true;
            idle.reset();
            rotation.succeeded();
            lastAnswered = endpoint;
        }

        private void apply(ShardMapUpdate update) {
            if (update.hasFull()) {
                learn(ShardMapMessages.fromMessage(update.getFull()), update.getMigrates(), endpoint.toString());
            } else if (update.hasDiff()) {
                if (router.learn(ShardMapMessages.fromMessage(update.getDiff()))) {
                    onLearned.run();
                } else {
                    refresh(null);
                }
            }
            for (LeaderHint hint : update.getLeadersList()) {
                router.leaderPublished(
                        IdMessages.shardId(hint.getShard()), IdMessages.serverId(hint.getServerId()), hint.getTerm());
            }
        }
    }
}
