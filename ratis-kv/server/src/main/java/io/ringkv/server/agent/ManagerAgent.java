package io.ringkv.server.agent;

import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.process.address.ManagerAddressBook;
import io.ringkv.process.address.ManagerDiscovery;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.PeerReport;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a server to the shard manager: finds it, registers, sends heartbeats, passes on instructions, and keeps the
 * shard map up to date and on disk. Nothing else in the server waits for a manager; without one, the server keeps
 * serving unchanged.
 *
 * <p>Threading: all work runs in the agent's lane, and calls are asynchronous. Public methods may be called from any
 * thread.
 */
public final class ManagerAgent implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ManagerAgent.class);
    private static final int CHANNELS_MAX = 32;
    private static final long HINT_CHECK_MILLIS = 500;

    private final ShardMapPublisher maps;
    private final ShardMapFile file;
    private final Scheduler.Lane lane;
    private final ChannelCache channels;
    private final ManagerDiscovery discovery;
    private final ManagerLocator locator;
    private final HeartbeatSender heartbeats;
    private final ShardMapWatch watch;
    private final Runnable onMap = this::onMapPublished;
    private long storedRingEpoch;

    /**
     * An agent that does nothing until {@link #start}.
     *
     * @param identity who this server is; no replica is created before its cluster is known
     * @param host executes instructions and supplies the replica reports
     * @param vitals included in heartbeats
     * @param maps receives each newer shard map
     * @param file where the newest map is kept over restarts
     * @param peers supplies this server's probe results
     * @param loops event loops for the connections
     * @param lane for this agent alone, which closes it
     */
    public ManagerAgent(
            AgentSettings settings,
            AgentIdentity identity,
            ReplicaHost host,
            ServerVitals vitals,
            ShardMapPublisher maps,
            ShardMapFile file,
            Supplier<List<PeerReport>> peers,
            EventLoops loops,
            Scheduler.Lane lane,
            NanoClock clock,
            AgentListener listener) {
        this.maps = maps;
        this.file = file;
        this.lane = lane;
        this.channels = new ChannelCache(loops, CHANNELS_MAX);
        ManagerAddressBook book = new ManagerAddressBook();
        this.discovery = new ManagerDiscovery(new Discovered(), book, settings.joinAddresses(), loops, lane::offer);
        this.locator = new ManagerLocator(
                settings.joinAddresses(),
                HostPort.parse(identity.record().getClientAddress()),
                book,
                Long.hashCode(identity.record().getServerId()));
        this.heartbeats = new HeartbeatSender(
                settings,
                identity.cluster(),
                host,
                maps,
                listener,
                lane,
                new ManagerCalls(channels, settings.callTimeoutMillis()),
                locator,
                new ServerReports(identity, host, vitals, maps, peers),
                this::ringEpochHeard,
                () -> discovery.search(List.of()));
        this.watch = new ShardMapWatch(settings, maps, channels, locator::sources, this::cluster, lane, clock);
    }

    /** Publishes the map that was stored last, if any, and begins to look for a manager. */
    public void start() {
        maps.addListener(onMap);
        lane.offer(() -> {
            file.read().ifPresent(this::publishStored);
            watch.start();
            lane.repeat(discovery::followHints, HINT_CHECK_MILLIS);
            heartbeats.start();
        });
    }

    private void publishStored(ShardMap map) {
        ClusterId cluster = heartbeats.cluster();
        if (cluster == null || !cluster.equals(map.cluster())) {
            LOG.warn("event=shard-map-file-foreign cluster={} expected={}", map.cluster(), cluster);
            return;
        }
        storedRingEpoch = map.ringEpoch();
        locator.learn(map);
        maps.publish(map);
    }

    /** The cluster from this server's identity or, before it has joined, from the first shard map found. */
    private @Nullable ClusterId cluster() {
        ClusterId joined = heartbeats.cluster();
        return joined == null ? maps.current().map(ShardMap::cluster).orElse(null) : joined;
    }

    private void ringEpochHeard(long ringEpoch) {
        watch.heardOf(ringEpoch);
    }

    /** Called on the thread that publishes the map. */
    private void onMapPublished() {
        lane.offer(this::mapChanged);
    }

    private void mapChanged() {
        ShardMap map = maps.current().orElse(null);
        if (map == null || map.ringEpoch() <= storedRingEpoch) {
            return;
        }
        locator.learn(map);
        try {
            file.write(map);
            storedRingEpoch = map.ringEpoch();
        } catch (IOException e) {
            LOG.warn("event=shard-map-not-stored ringEpoch={}", map.ringEpoch(), e);
        }
        heartbeats.mapChanged();
    }

    /**
     * Tells the manager, if it is reachable, that this server is shutting down gracefully.
     *
     * @param timeoutMillis how long to wait for the reply
     */
    public void announceStop(long timeoutMillis) {
        CompletableFuture<Void> told = new CompletableFuture<>();
        lane.offer(() -> {
            CompletableFuture<Void> unused = heartbeats.announceStop().thenAccept(told::complete);
        });
        try {
            told.get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("event=stop-not-announced", e);
        }
    }

    /** The managers' client addresses, the leader's first if it is known. */
    public CompletableFuture<List<HostPort>> managers() {
        CompletableFuture<List<HostPort>> answer = new CompletableFuture<>();
        lane.offer(() -> answer.complete(locator.managersLeaderFirst()));
        return answer;
    }

    /** The service through which managers that have moved make themselves known. */
    public ManagerDiscovery discovery() {
        return discovery;
    }

    /** Stops immediately; the manager notices the missing heartbeats. */
    @Override
    public void close() {
        maps.removeListener(onMap);
        lane.offer(watch::close);
        lane.close();
        channels.close();
        discovery.close();
    }

    /** Turns to the managers at their new addresses, and to a newer shard map. */
    private final class Discovered implements ManagerDiscovery.Owner {
        @Override
        public @Nullable ClusterId cluster() {
            return maps.current().map(ShardMap::cluster).orElseGet(heartbeats::cluster);
        }

        @Override
        public @Nullable ManagerRecord manager() {
            return null;
        }

        @Override
        public long ringEpoch() {
            return maps.current().map(ShardMap::ringEpoch).orElse(0L);
        }

        @Override
        public void roundEnded(List<ManagerDiscovery.Answer> answers, boolean hasMoved) {
            if (hasMoved) {
                maps.current().ifPresent(locator::learn);
                watch.resubscribe();
                heartbeats.managersMoved();
            }
            // Only the shard map makes a manager one to report to, so a group that was replaced is never followed
            // again.
            watch.switchTo(answers.stream()
                    .filter(answer -> answer.ringEpoch() > ringEpoch())
                    .map(ManagerDiscovery.Answer::address)
                    .toList());
        }
    }
}
