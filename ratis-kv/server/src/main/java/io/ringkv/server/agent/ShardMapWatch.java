package io.ringkv.server.agent;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardMapDiff;
import io.ringkv.common.time.Backoff;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.LeaderHint;
import io.ringkv.rpc.ShardMapUpdate;
import io.ringkv.rpc.WatchShardMapRequest;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.support.time.Scheduler;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the shard map up to date by subscribing to it at one process of the cluster. It switches to another source if
 * the subscription ends, goes idle, or fails to deliver a map that is known to exist. All work runs in the agent's
 * lane; updates arrive on an event loop and are handed over.
 */
final class ShardMapWatch {

    private static final Logger LOG = LoggerFactory.getLogger(ShardMapWatch.class);
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How long a known newer map may take to arrive before the source counts as behind. */
    private static final long BEHIND_MILLIS = 2_000;

    /** While there is no subscription, how often it looks whether one can be opened. */
    private static final long RETRY_MILLIS = 100;

    private final ShardMapPublisher maps;
    private final ChannelCache channels;
    private final Supplier<List<HostPort>> sources;
    private final Supplier<@Nullable ClusterId> cluster;
    private final Scheduler.Lane lane;
    private final Scheduler.Alarm maintenance;
    private final NanoClock clock;
    private final long idleMillis;
    private final Backoff backoff;

    private @Nullable Subscription subscription;
    private long notBeforeNanos;
    private int turn;
    private long behindSinceNanos;
    private int leftBehind;
    private boolean wantsWholeMap;
    private boolean closed;

    /**
     * A watch without subscription.
     *
     * @param sources client addresses of processes that know the map, best first
     * @param cluster the cluster whose map is wanted; null as long as it is not known, and then nothing is subscribed
     *     to
     * @param lane the agent's
     */
    ShardMapWatch(
            AgentSettings settings,
            ShardMapPublisher maps,
            ChannelCache channels,
            Supplier<List<HostPort>> sources,
            Supplier<@Nullable ClusterId> cluster,
            Scheduler.Lane lane,
            NanoClock clock) {
        this.maps = maps;
        this.channels = channels;
        this.sources = sources;
        this.cluster = cluster;
        this.lane = lane;
        this.maintenance = lane.alarm(this::maintain);
        this.clock = clock;
        this.idleMillis = settings.watchIdleMillis();
        this.backoff = new Backoff(settings.retryMinMillis(), settings.retryMaxMillis());
        this.notBeforeNanos = clock.nanos();
        this.behindSinceNanos = clock.nanos();
    }

    void start() {
        maintenance.within(0);
    }

    /** Opens a subscription if there is none, and cancels one that has gone idle. */
    private void maintain() {
        if (closed) {
            return;
        }
        long now = clock.nanos();
        Subscription present = subscription;
        if (present != null) {
            long leftMillis = idleMillis - (now - present.heardNanos) / NANOS_PER_MILLI;
            if (leftMillis > 0) {
                maintenance.within(leftMillis);
            } else {
                LOG.info("event=shard-map-watch-idle source={}", present.source);
                present.cancel();
                ended(present);
            }
            return;
        }
        List<HostPort> from = sources.get();
        ClusterId wanted = cluster.get();
        if (wanted != null && now - notBeforeNanos >= 0 && !from.isEmpty()) {
            subscribe(from.get(turn % from.size()), wanted);
        }
        maintenance.within(RETRY_MILLIS);
    }

    private void subscribe(HostPort source, ClusterId wanted) {
        Subscription opened = new Subscription(source, clock.nanos());
        subscription = opened;
        opened.open(wanted);
    }

    /** Subscribes at one of these processes, which have a newer map. They need not be among the sources. */
    void switchTo(List<HostPort> ahead) {
        ClusterId wanted = cluster.get();
        boolean isThere = subscription != null && ahead.contains(subscription.source);
        if (!closed && wanted != null && !ahead.isEmpty() && !isThere) {
            resubscribe();
            subscribe(ahead.get(0), wanted);
        }
    }

    /**
     * Records the ring epoch that a manager reported. While no manager was available, servers may have subscribed to
     * each other; they would exchange keepalives indefinitely and never receive a newer map.
     */
    void heardOf(long ringEpoch) {
        long now = clock.nanos();
        Subscription present = subscription;
        if (ringEpoch <= maps.current().map(ShardMap::ringEpoch).orElse(0L)) {
            behindSinceNanos = now;
            leftBehind = 0;
        } else if (present != null && now - behindSinceNanos > BEHIND_MILLIS * NANOS_PER_MILLI) {
            LOG.info("event=shard-map-watch-behind source={} ringEpoch={}", present.source, ringEpoch);
            present.cancel();
            dropSubscription();
            behindSinceNanos = now;
            // Managers come first.
            turn = leftBehind++;
        }
    }

    /** Starts again with the best source, without backoff. */
    void resubscribe() {
        if (subscription != null) {
            subscription.cancel();
            dropSubscription();
        }
        turn = 0;
        notBeforeNanos = clock.nanos();
    }

    private void dropSubscription() {
        subscription = null;
        maintenance.within(RETRY_MILLIS);
    }

    private void ended(Subscription which) {
        if (subscription == which) {
            dropSubscription();
            turn++;
            notBeforeNanos = clock.nanos() + backoff.failed() * NANOS_PER_MILLI;
        }
    }

    void close() {
        closed = true;
        if (subscription != null) {
            subscription.cancel();
            subscription = null;
        }
    }

    private void take(Subscription from, ShardMapUpdate update) {
        if (subscription != from) {
            return;
        }
        from.heardNanos = clock.nanos();
        backoff.succeeded();
        try {
            ShardMap newer = newer(update);
            if (newer != null) {
                maps.publish(newer);
            }
        } catch (RingKvException | IllegalArgumentException e) {
            LOG.warn("event=shard-map-update-refused source={} reason=\"{}\"", from.source, e.getMessage());
            wantsWholeMap = true;
            from.cancel();
            ended(from);
            return;
        }
        for (LeaderHint hint : update.getLeadersList()) {
            if (hint.getShard() > 0 && hint.getServerId() != 0) {
                maps.leaderHeard(
                        IdMessages.shardId(hint.getShard()), IdMessages.serverId(hint.getServerId()), hint.getTerm());
            }
        }
    }

    /** The map after an update; null if it says nothing new. */
    private @Nullable ShardMap newer(ShardMapUpdate update) {
        return switch (update.getContentCase()) {
            case FULL -> {
                wantsWholeMap = false;
                yield ShardMapMessages.fromMessage(update.getFull());
            }
            case DIFF -> {
                ShardMapDiff diff = ShardMapMessages.fromMessage(update.getDiff());
                ShardMap present = maps.current().orElse(null);
                if (present != null && present.ringEpoch() >= diff.toRingEpoch()) {
                    yield null;
                }
                if (present == null || !diff.appliesTo(present)) {
                    throw new IllegalArgumentException("a change from ring epoch " + diff.fromRingEpoch()
                            + " does not apply to "
                            + (present == null ? "nothing" : present.ringEpoch()));
                }
                yield diff.apply(present);
            }
            case CONTENT_NOT_SET -> null;
        };
    }

    /** One subscription at one process. */
    private final class Subscription implements ClientResponseObserver<WatchShardMapRequest, ShardMapUpdate> {

        private final HostPort source;
        private long heardNanos;
        private volatile @Nullable ClientCallStreamObserver<WatchShardMapRequest> call;

        Subscription(HostPort source, long heardNanos) {
            this.source = source;
            this.heardNanos = heardNanos;
        }

        void open(ClusterId wanted) {
            long known =
                    wantsWholeMap ? 0 : maps.current().map(ShardMap::ringEpoch).orElse(0L);
            WatchShardMapRequest request = WatchShardMapRequest.newBuilder()
                    .setClusterId(IdMessages.toBytes(wanted))
                    .setKnownRingEpoch(known)
                    .build();
            ClusterGrpc.newStub(channels.to(source)).watchShardMap(request, this);
        }

        void cancel() {
            ClientCallStreamObserver<WatchShardMapRequest> open = call;
            if (open != null) {
                open.cancel("no longer needed", null);
            }
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchShardMapRequest> stream) {
            call = stream;
        }

        @Override
        public void onNext(ShardMapUpdate update) {
            lane.offer(() -> take(this, update));
        }

        @Override
        public void onError(Throwable failure) {
            LOG.debug(
                    "event=shard-map-watch-ended source={} reason=\"{}\"",
                    source,
                    FailureStatus.toException(failure).getMessage());
            lane.offer(() -> ended(this));
        }

        @Override
        public void onCompleted() {
            lane.offer(() -> ended(this));
        }
    }
}
