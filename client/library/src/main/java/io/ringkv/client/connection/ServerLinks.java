package io.ringkv.client.connection;

import io.grpc.ManagedChannel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.Backoff;
import io.ringkv.rpc.support.HostPort;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the connections to all servers. A connection is opened on first use. After it ends, it is not reopened until
 * a backoff has passed, during which its server is not {@linkplain #isUsable usable}.
 *
 * <p>A refused connection costs a request almost nothing, but a frozen or partitioned server costs it the whole idle
 * timeout. An unresponsive server is therefore probed in the background and is not usable until it replies.
 *
 * <p>A server that has never answered at its own address is also tried through another member, which forwards. One that
 * has stopped answering there is probed through other servers, in case only the link to it is broken. While calls are
 * forwarded, the server's own address is probed in the background, and used once it works.
 *
 * <p>Runs on the client's event loop.
 */
public final class ServerLinks implements Transport {

    private static final Logger log = LoggerFactory.getLogger(ServerLinks.class);

    private static final long PAUSE_FIRST_MILLIS = 100;
    private static final long PAUSE_LONGEST_MILLIS = 1_000;

    /** A server is unreachable once this many connections in a row have ended or failed. */
    private static final int UNREACHABLE_FAILURES = 3;
    /** How often the welcome timeout doubles while no server has welcomed this client: all of them may be far away. */
    private static final int WELCOME_DOUBLINGS_MAX = 3;
    /** The welcome timeout as a multiple of the fastest welcome so far: other servers may be further away. */
    private static final int WELCOME_TIMEOUT_FACTOR = 3;

    private static final long DIRECT_PROBE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * No request waits for a probe, so its welcome may take longer. A detour takes two connections, and a server that
     * is busy with TLS handshakes would get more of them if its clients gave up and connected again.
     */
    private static final int PROBE_WELCOME_FACTOR = 3;

    private final ClientLoop loop;
    private final Connector connector;
    private final StreamSettings settings;
    private final ConnectionMetrics metrics;
    private final BiConsumer<ServerId, Long> onRingEpoch;
    private final Map<ServerId, Link> links = new HashMap<>();
    private final List<Connection> toFlush = new ArrayList<>();

    /**
     * Working connections that a better route has replaced. Closing one before its last reply would put its writes in
     * doubt.
     */
    private final List<Connection> draining = new ArrayList<>();

    private @Nullable ClusterId cluster;
    private long fastestWelcomeMillis = Long.MAX_VALUE;
    private boolean flushPlanned;
    private boolean ticking;
    private boolean closed;

    /** @param onRingEpoch receives the ring epochs that servers report */
    public ServerLinks(
            ClientLoop loop,
            Connector connector,
            StreamSettings settings,
            ConnectionMetrics metrics,
            BiConsumer<ServerId, Long> onRingEpoch) {
        this.loop = loop;
        this.connector = connector;
        this.settings = settings;
        this.metrics = metrics;
        this.onRingEpoch = onRingEpoch;
    }

    /**
     * Updates the addresses from a shard map, and closes connections to servers that were removed or have a new
     * address.
     */
    public void learn(ShardMap map) {
        cluster = map.cluster();
        for (ServerRecord server : map.servers()) {
            Link link = links.get(server.id());
            boolean gone = server.state() == ServerState.REMOVED;
            if (link != null && (gone || !link.address.equals(server.clientAddress()))) {
                links.remove(server.id());
                link.close();
            }
            if (!gone) {
                links.computeIfAbsent(server.id(), id -> new Link(id, server.clientAddress())).isDown =
                        server.state() == ServerState.DOWN;
            }
        }
        for (Link link : List.copyOf(links.values())) {
            if (map.server(link.server) == null) {
                links.remove(link.server);
                link.close();
            }
        }
    }

    @Override
    public boolean isUsable(ServerId server) {
        Link link = links.get(server);
        return link != null && !link.unresponsive && (link.connection != null || link.isPauseOver());
    }

    @Override
    public boolean isUnreachable(ServerId server) {
        Link link = links.get(server);
        return link == null || link.unresponsive || (!isUsable(server) && link.failures >= UNREACHABLE_FAILURES);
    }

    @Override
    public @Nullable RingKvException rejection(ServerId server) {
        Link link = links.get(server);
        return link == null ? null : link.rejection;
    }

    @Override
    public void send(ServerId server, Attempt attempt) {
        Link link = links.get(server);
        Connection connection = link == null || closed ? null : link.connect();
        if (connection == null) {
            attempt.lost(false, "Cannot connect to server " + server);
            return;
        }
        connection.enqueue(attempt);
        if (!toFlush.contains(connection)) {
            toFlush.add(connection);
        }
        if (!flushPlanned) {
            flushPlanned = true;
            loop.later(this::flush);
        }
    }

    /** The channel of the connection to a server; empty if there is none now. */
    public Optional<ManagedChannel> channel(ServerId server) {
        Link link = links.get(server);
        return Optional.ofNullable(link == null || link.connection == null ? null : link.connection.channel());
    }

    /** Ends all connections; the next requests open new ones. */
    public void disconnect() {
        RingKvException reason = new RingKvException(ErrorCode.CONNECTION_LOST, "The client has new credentials");
        List.copyOf(draining).forEach(replaced -> replaced.end(reason));
        for (Link link : List.copyOf(links.values())) {
            if (link.connection != null) {
                link.connection.end(reason);
            }
        }
    }

    /** Ends all connections; nothing can be sent any more. */
    public void close() {
        closed = true;
        links.values().forEach(Link::close);
        List.copyOf(draining).forEach(Connection::close);
    }

    private void flush() {
        flushPlanned = false;
        List<Connection> connections = List.copyOf(toFlush);
        toFlush.clear();
        connections.forEach(Connection::flush);
    }

    private void startTicking() {
        if (!ticking) {
            ticking = true;
            loop.after(TimeUnit.MILLISECONDS.toNanos(settings.tickMillis()), this::tick);
        }
    }

    private IdleTimer startTimer() {
        return new IdleTimer(
                TimeUnit.MILLISECONDS.toNanos(settings.tickMillis()),
                loop.clock().nanos());
    }

    private void tick() {
        ticking = false;
        long now = loop.clock().nanos();
        for (Link link : List.copyOf(links.values())) {
            link.tick(now);
        }
        for (Connection replaced : List.copyOf(draining)) {
            replaced.tick(now);
            if (replaced.isIdle()) {
                replaced.close();
            }
        }
        if (!draining.isEmpty()
                || links.values().stream()
                        .anyMatch(link -> link.connection != null || link.unresponsive || !link.detours.isEmpty())) {
            startTicking();
        }
    }

    /** A server, and the connection to it while there is one. */
    private final class Link implements Connection.Owner {

        private final ServerId server;
        private final String address;
        private @Nullable Connection connection;
        private long retryAtNanos = loop.clock().nanos();
        private long openedAtNanos;
        private IdleTimer welcomeTimer = startTimer();
        private int failures;
        private boolean unresponsive;
        private @Nullable RingKvException rejection;
        private boolean wasReachedDirectly;
        private boolean isWelcomed;
        private @Nullable Connection directProbe;
        private long probedAtNanos;
        private boolean isDown;

        /** Probes through other servers, with the address of each. */
        private final Map<Connection, HostPort> detours = new LinkedHashMap<>();

        /** The server that forwards since a detour succeeded; null if the connector chooses one. */
        private @Nullable HostPort via;

        private final DetourSchedule schedule = new DetourSchedule();
        private @Nullable RingKvException lastFailure;

        /** The channel of the next connection, if that is to be forwarded. */
        private @Nullable ManagedChannel forwarded;

        /** Why the server's own address failed; null unless the link is forwarded. */
        private @Nullable RingKvException directFailure;

        Link(ServerId server, String address) {
            this.server = server;
            this.address = address;
        }

        /** Returns the connection, opening it if necessary; null while the server is not usable. */
        @Nullable
        Connection connect() {
            if (connection == null && isUsable(server)) {
                // An address that has never worked is given up at the first timeout, so that another member can
                // forward.
                open(wasReachedDirectly ? PROBE_WELCOME_FACTOR : 1);
            }
            return connection;
        }

        boolean isPauseOver() {
            return loop.clock().nanos() - retryAtNanos >= 0;
        }

        void tick(long nowNanos) {
            probeDirectly(nowNanos);
            List.copyOf(detours.keySet()).forEach(detour -> detour.tick(nowNanos));
            if (connection != null) {
                connection.tick(nowNanos);
                // A tick ends a connection only on an idle timeout.
                unresponsive |= connection == null && !closed;
                stopWaitingForWelcome(nowNanos);
            } else if (unresponsive) {
                // The timeout has served as the backoff. Until the first welcome, it already doubles with each failure.
                open(fastestWelcomeMillis == Long.MAX_VALUE ? 1 : PROBE_WELCOME_FACTOR);
                if (connection != null) {
                    connection.probe();
                }
            }
            if (unresponsive) {
                probeDetours();
            }
        }

        /**
         * Requests wait for one welcome timeout. The connection then stays open as the probe, so a slow handshake is
         * not repeated.
         */
        private void stopWaitingForWelcome(long nowNanos) {
            if (connection != null
                    && !isWelcomed
                    && !unresponsive
                    && welcomeTimer.count(nowNanos) >= TimeUnit.MILLISECONDS.toNanos(welcomeMillisMax())) {
                unresponsive = true;
                lastFailure = BatchStream.timedOut(server, welcomeMillisMax());
                connection.releaseQueued(String.valueOf(lastFailure.getMessage()));
            }
        }

        private void probeDirectly(long nowNanos) {
            ClusterId of = cluster;
            if (directProbe != null) {
                directProbe.tick(nowNanos);
            } else if (of != null
                    && connection != null
                    && directFailure != null
                    && nowNanos - probedAtNanos >= DIRECT_PROBE_NANOS) {
                probedAtNanos = nowNanos;
                directProbe = connectionOn(connector.open(HostPort.parse(address)), of, PROBE_WELCOME_FACTOR);
                directProbe.probe();
            }
        }

        /** No request waits for these probes, so they do not delay the failover from a dead server. */
        private void probeDetours() {
            ClusterId of = cluster;
            long now = loop.clock().nanos();
            if (of == null || closed || isDown || forwarded != null || !detours.isEmpty() || !schedule.isDue(now)) {
                return;
            }
            List<String> others = links.values().stream()
                    .filter(other ->
                            other != this && !other.isDown && isUsable(other.server) && other.directFailure == null)
                    .map(other -> other.address)
                    .toList();
            for (String chosen : schedule.startRound(others, now)) {
                HostPort other = HostPort.parse(chosen);
                connector
                        .openThrough(other, HostPort.parse(address))
                        .ifPresent(channel -> detours.put(connectionOn(channel, of, PROBE_WELCOME_FACTOR), other));
            }
            List.copyOf(detours.keySet()).forEach(Connection::probe);
            startTicking();
        }

        private void closeDetours() {
            List.copyOf(detours.keySet()).forEach(Connection::close);
        }

        private Connection connectionOn(ManagedChannel channel, ClusterId of, int welcomeFactor) {
            return new Connection(
                    channel,
                    server,
                    (on, arriving, owner) -> BatchStream.open(
                            on,
                            of,
                            server,
                            settings,
                            welcomeFactor * welcomeMillisMax(),
                            arriving,
                            loop.clock(),
                            loop,
                            owner,
                            metrics),
                    this);
        }

        private void open(int welcomeFactor) {
            ClusterId of = cluster;
            if (of == null) {
                return;
            }
            try {
                ManagedChannel channel = forwarded != null ? forwarded : connector.open(HostPort.parse(address));
                forwarded = null;
                isWelcomed = false;
                openedAtNanos = loop.clock().nanos();
                welcomeTimer = startTimer();
                if (via == null) {
                    probedAtNanos = openedAtNanos;
                }
                connection = connectionOn(channel, of, welcomeFactor);
                startTicking();
            } catch (RingKvException e) {
                failed(e);
            }
        }

        /**
         * The welcome takes at least three round trips. Once the latency is known, a dead server is given up quickly.
         */
        private long welcomeMillisMax() {
            return fastestWelcomeMillis == Long.MAX_VALUE
                    ? (long) settings.silenceMillisMax() << Math.min(failures, WELCOME_DOUBLINGS_MAX)
                    : Math.max(settings.silenceMillisMax(), WELCOME_TIMEOUT_FACTOR * fastestWelcomeMillis);
        }

        @Override
        public void opened(Connection opened) {
            if (draining.contains(opened)) {
                return;
            }
            HostPort detour = detours.remove(opened);
            closeDetours();
            Connection replaced = connection;
            if (opened != replaced) {
                if (replaced != null && isWelcomed) {
                    draining.add(replaced);
                    replaced = null;
                }
                connection = opened;
                if (directProbe != null && directProbe != opened) {
                    directProbe.close();
                }
                directProbe = null;
                via = detour;
                directFailure = detour == null ? null : lastFailure;
                // The server may have just returned, so its own address is probed at once.
                probedAtNanos = loop.clock().nanos() - DIRECT_PROBE_NANOS;
            }

            isWelcomed = true;
            schedule.reset();
            wasReachedDirectly |= directFailure == null;
            failures = 0;
            rejection = null;
            unresponsive = false;
            long tookNanos = loop.clock().nanos() - openedAtNanos;
            fastestWelcomeMillis = Math.min(fastestWelcomeMillis, TimeUnit.NANOSECONDS.toMillis(tookNanos));
            metrics.opened();
            log.debug("event=connected server={} address={} forwarded={}", server, address, directFailure != null);
            if (replaced != null && replaced != opened) {
                replaced.end(new RingKvException(
                        ErrorCode.CONNECTION_LOST, "The client now reaches the server by another route"));
            }
        }

        @Override
        public void ringEpochReported(ServerId from, long ringEpoch) {
            onRingEpoch.accept(from, ringEpoch);
        }

        @Override
        public void ended(Connection ended, RingKvException reason) {
            toFlush.remove(ended);
            draining.remove(ended);
            detours.remove(ended);
            if (ended == directProbe) {
                directProbe = null;
            }
            if (ended != connection) {
                return;
            }
            connection = null;
            if (directProbe != null) {
                directProbe.close();
            }
            if (!closed) {
                chooseNextRoute(reason);
                // A round of detours costs the servers four TLS handshakes, so one failed reconnection starts none.
                if (failures >= UNREACHABLE_FAILURES && isNetworkFailure(reason)) {
                    probeDetours();
                }
            }
        }

        /** A server that refuses this client would refuse it on any route. */
        private static boolean isNetworkFailure(RingKvException reason) {
            return reason.code() == ErrorCode.CONNECTION_LOST
                    && !(reason.getCause() instanceof RingKvException cause && cause.family() == ErrorFamily.FORBIDDEN);
        }

        private void chooseNextRoute(RingKvException reason) {
            RingKvException direct = directFailure;
            if (direct == null && !wasReachedDirectly) {
                forwarded = connector.openForwarded(HostPort.parse(address)).orElse(null);
                if (forwarded != null) {
                    directFailure = reason;
                    return;
                }
            }
            if (direct != null && isWelcomed) {
                // The direct address is probed in the background, so calls need not wait for it to fail again.
                HostPort target = HostPort.parse(address);
                forwarded = (via == null ? connector.openForwarded(target) : connector.openThrough(via, target))
                        .orElse(null);
            } else {
                via = null;
            }
            directFailure = forwarded == null ? null : direct;
            // A member that cannot forward says nothing about this server, unless it refuses the credentials.
            if (reason.getCause() instanceof RingKvException refusal
                    && direct != null
                    && refusal.family() == ErrorFamily.FORBIDDEN) {
                failed(refusal);
            } else {
                failed(direct == null || isWelcomed || reason.family() == ErrorFamily.FORBIDDEN ? reason : direct);
            }
        }

        private void failed(RingKvException reason) {
            long pauseMillis = Backoff.delay(PAUSE_FIRST_MILLIS, PAUSE_LONGEST_MILLIS, failures);
            failures++;
            lastFailure = reason;
            boolean isTransient = reason.family() == ErrorFamily.UNAVAILABLE || reason.family() == ErrorFamily.STALE;
            rejection = isTransient ? null : reason;
            unresponsive = false;
            retryAtNanos = loop.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(pauseMillis);
            metrics.lost();
            log.debug(
                    "event=connection-lost server={} address={} pauseMillis={} reason=\"{}\"",
                    server,
                    address,
                    pauseMillis,
                    reason.getMessage());
        }

        void close() {
            unresponsive = false;
            isDown = true;
            closeDetours();
            if (connection != null) {
                connection.close();
            }
            if (forwarded != null) {
                forwarded.shutdownNow();
            }
        }
    }
}
