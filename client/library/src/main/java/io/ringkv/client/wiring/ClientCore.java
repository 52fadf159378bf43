package io.ringkv.client.wiring;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.netty.channel.EventLoop;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.connection.ClientLoop;
import io.ringkv.client.connection.ConnectionMetrics;
import io.ringkv.client.connection.Connector;
import io.ringkv.client.connection.ServerLinks;
import io.ringkv.client.connection.StreamSettings;
import io.ringkv.client.operation.HotKeys;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRunner;
import io.ringkv.client.operation.PendingOperation;
import io.ringkv.client.operation.Reservations;
import io.ringkv.client.operation.RunnerSettings;
import io.ringkv.client.operation.SessionCloser;
import io.ringkv.client.operation.Turns;
import io.ringkv.client.route.MapSubscription;
import io.ringkv.client.route.ShardRouter;
import io.ringkv.client.session.Sessions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.Forwarding;
import io.ringkv.rpc.support.HostPort;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Creates, connects and closes the components of one client. */
public final class ClientCore {

    private static final long SESSIONS_CLOSE_MILLIS_MAX = 500;
    private static final long UNAWAITED_MILLIS_MAX = 400;
    private static final long CLOSE_MILLIS_MAX = 1_000;

    private final EventLoops loops;
    private final boolean ownsLoops;
    private final EventLoopThread loop;
    private final ShardRouter router;
    private final Connector connector;
    private final ServerLinks links;
    private final MapSubscription subscription;
    private final OperationRunner runner;
    private final SessionCloser closer;
    private final boolean closesSessions;
    private final AtomicBoolean closed;
    private final @Nullable OnBehalfOf caller;
    private final PendingFutures answers;
    private final RandomGenerator random;
    private final HotKeys hotKeys;
    private final AtomicLong claims;
    private final Turns largeRevisions;
    private final AccessWindow accessWindow;
    private final Queue<CompletableFuture<?>> unawaited;

    private ClientCore(ClientOptions options, EventLoops loops, RandomGenerator random, ClientId client) {
        this.loops = loops;
        this.random = random;
        this.router = new ShardRouter();
        this.closed = new AtomicBoolean();
        this.unawaited = new ConcurrentLinkedQueue<>();
        this.caller = null;
        this.claims = new AtomicLong(OperationRequest.UNCLAIMED);
        this.hotKeys = new HotKeys();
        this.largeRevisions = new Turns();
        this.accessWindow = new AccessWindow();
        this.ownsLoops = options.eventLoops().isEmpty();
        this.closesSessions = !options.oneShot();
        // One loop even if there are several: connections, callbacks and state then share a thread.
        EventLoop thread = loops.next();
        this.loop = new EventLoopThread(thread, NanoClock.system());
        this.answers = new PendingFutures(loop);
        EventLoops signedIn = options.credentials()
                .map(credentials -> loops.withAuthorization(credentials::authorization))
                .orElse(loops);
        this.connector = new Connector() {
            @Override
            public ManagedChannel open(HostPort address) {
                return Channels.open(address, signedIn, thread);
            }

            @Override
            public Optional<ManagedChannel> openForwarded(HostPort address) {
                // The application has said that it can reach its endpoints.
                return subscription
                        .reachable()
                        .filter(via ->
                                !via.equals(address) && !options.endpoints().contains(address))
                        .flatMap(via -> openThrough(via, address));
            }

            @Override
            public Optional<ManagedChannel> openThrough(HostPort via, HostPort address) {
                return Optional.of(Channels.open(via, signedIn.withInterceptor(Forwarding.to(address)), thread));
            }
        };
        this.links = new ServerLinks(
                loop,
                connector,
                StreamSettings.of(client, options.software()),
                new ConnectionMetrics(options.meterRegistry()),
                this::ringEpochReported);
        this.subscription = new MapSubscription(
                loop, connector, options.endpoints(), router, links::channel, this::mapLearned, random);
        Sessions<PendingOperation> sessions = new Sessions<>(client);
        long idleMillis = options.oneShot() ? Limits.ONE_SHOT_SESSION_IDLE_MILLIS : Limits.SESSION_IDLE_MILLIS;
        this.runner = new OperationRunner(
                new RunnerSettings(
                        options.openRequestsMax(),
                        options.openBytesMax(),
                        idleMillis,
                        InstantSource.system(),
                        options.meterRegistry()),
                loop,
                links,
                router,
                subscription,
                sessions,
                random);
        this.closer = new SessionCloser(loop, links, router, sessions);
    }

    private ClientCore(ClientCore shared, OnBehalfOf caller) {
        this.loops = shared.loops;
        this.random = shared.random;
        this.ownsLoops = shared.ownsLoops;
        this.loop = shared.loop;
        this.router = shared.router;
        this.connector = shared.connector;
        this.links = shared.links;
        this.subscription = shared.subscription;
        this.runner = shared.runner;
        this.closer = shared.closer;
        this.closesSessions = shared.closesSessions;
        this.closed = shared.closed;
        this.unawaited = shared.unawaited;
        this.answers = shared.answers;
        this.caller = caller;
        this.claims = shared.claims;
        this.largeRevisions = shared.largeRevisions;
        this.accessWindow = shared.accessWindow;
        this.hotKeys = shared.hotKeys.of(caller.getUser());
    }

    /** A view of the same components that sends its requests for another caller, and cannot close them. */
    public ClientCore onBehalfOf(OnBehalfOf other) {
        return new ClientCore(this, other);
    }

    /** The channel, with the caller's name on each call if this is such a view. */
    public Channel forCaller(Channel channel) {
        return caller == null ? channel : ClientInterceptors.intercept(channel, AuthHeaders.forwarding(caller, null));
    }

    /**
     * A direct channel with the client's own credentials, which the caller shuts down; empty in a view for another
     * caller. Any thread.
     */
    public Optional<ManagedChannel> connect(HostPort address) {
        checkOpen();
        return caller == null ? Optional.of(connector.open(address)) : Optional.empty();
    }

    /** Ends the connections to the servers; requests in flight are retried. Any thread. */
    public void reconnect() {
        runIfOpen(links::disconnect);
    }

    /** Puts a client together and starts it. */
    public static ClientCore start(ClientOptions options) {
        SecureRandom secure = new SecureRandom();
        ClientId client = new ClientId(secure.nextLong() | 1, secure.nextLong());
        RandomGenerator random = new SplittableRandom(secure.nextLong());
        EventLoops loops = ClientTls.apply(
                options.tls(), () -> options.eventLoops().orElseGet(() -> EventLoops.start(1, "ringkv-client")));
        ClientCore core = new ClientCore(options, loops, random, client);
        core.loop.execute(CallbackThreads::addCurrent);
        core.loop.execute(core.subscription::start);
        return core;
    }

    /**
     * Takes a request. Any thread.
     *
     * @throws RingKvException CLIENT_QUEUE_FULL or CLIENT_CLOSED
     */
    public void submit(PendingOperation operation) {
        checkOpen();
        operation.setCaller(caller);
        runner.submit(operation);
    }

    /**
     * Runs a task on the loop. Any thread.
     *
     * @throws RingKvException CLIENT_CLOSED
     */
    public void run(Runnable task) {
        checkOpen();
        loop.execute(task);
    }

    /** Runs a task on the loop, or nothing if the client was closed. Any thread. */
    public void runIfOpen(Runnable task) {
        if (!closed.get()) {
            loop.execute(task);
        }
    }

    /**
     * Checks that the client is open. Any thread.
     *
     * @throws RingKvException CLIENT_CLOSED
     */
    public void checkOpen() {
        if (closed.get()) {
            throw new RingKvException(ErrorCode.CLIENT_CLOSED, "The client was closed");
        }
    }

    /** The thread on which all but {@link #submit}, {@link #run} and {@link #close} must be called. */
    public ClientLoop loop() {
        return loop;
    }

    /** What is known of the cluster. */
    public ShardRouter router() {
        return router;
    }

    /** A channel to a process that serves the Cluster service; empty while there is none. */
    public Optional<ManagedChannel> clusterChannel() {
        return subscription.channel();
    }

    /** The process behind {@link #clusterChannel} was of no use: another is tried. */
    public void abandonClusterChannel(RingKvException reason) {
        subscription.abandon(reason);
    }

    /** Why there is no shard map, or no shard in it. */
    public RingKvException noRoute() {
        return subscription.noRoute();
    }

    /** Registers a future to be failed if the client is closed before it completes. */
    public void track(CompletableFuture<?> answer) {
        answers.add(answer);
    }

    /**
     * Registers a future to be failed if the client is closed before it completes.
     *
     * @param late runs if the future has not completed within the given time
     */
    public void track(CompletableFuture<?> answer, Duration time, Runnable late) {
        answers.add(answer, time, late);
    }

    /**
     * Runs the task as soon as a shard map is known, possibly immediately. A waiting task is dropped if the future
     * completes.
     */
    public void whenMapKnown(CompletableFuture<?> answer, Runnable task) {
        if (router.map() != null) {
            task.run();
        } else {
            answers.awaitMap(answer, task);
        }
    }

    /** Runs the task when the next shard map arrives, unless the future has completed by then. */
    public void whenMapChanges(CompletableFuture<?> answer, Runnable task) {
        answers.awaitMap(answer, task);
    }

    /** Reserves sequence numbers for transactions. */
    public Reservations reservations() {
        return runner.reservations();
    }

    /** Returns an id that no other claim of this client has. Any thread. */
    public long nextClaimId() {
        return claims.incrementAndGet();
    }

    public Turns largeRevisions() {
        return largeRevisions;
    }

    public HotKeys hotKeys() {
        return hotKeys;
    }

    /** For jitter, and for spreading leases over the ring. */
    public RandomGenerator random() {
        return random;
    }

    private void mapLearned() {
        ShardMap map = router.map();
        if (map == null) {
            return;
        }
        links.learn(map);
        answers.mapLearned();
        runner.mapLearned();
    }

    private void ringEpochReported(ServerId server, long ringEpoch) {
        if (ringEpoch > router.ringEpoch()) {
            subscription.refresh(server);
        }
    }

    /** Closes the client and waits at most 1 s. Does not wait when called on the event loop. */
    public void close() {
        if (caller != null) {
            return;
        }
        long startNanos = loop.clock().nanos();
        if (!loop.isCurrentThread()) {
            awaitUnawaited();
        }
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        CountDownLatch done = new CountDownLatch(1);
        try {
            loop.execute(() -> beginClose(done));
        } catch (RingKvException loopHasEnded) {
            // The owner of the event loop has already shut it down, which closed all connections.
            return;
        }
        if (loop.isCurrentThread()) {
            return;
        }
        try {
            long waitedMillis = TimeUnit.NANOSECONDS.toMillis(loop.clock().nanos() - startNanos);
            boolean inTime = done.await(CLOSE_MILLIS_MAX - waitedMillis, TimeUnit.MILLISECONDS);
            if (inTime && ownsLoops) {
                loops.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Makes {@link #close} give a request some time, because its caller has no future to wait for. */
    public void finishBeforeClose(CompletableFuture<?> request) {
        unawaited.removeIf(CompletableFuture::isDone);
        unawaited.add(request);
    }

    private void awaitUnawaited() {
        CompletableFuture.allOf(unawaited.toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, UNAWAITED_MILLIS_MAX, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> null)
                .join();
    }

    private void beginClose(CountDownLatch done) {
        runner.close();
        answers.close();
        if (closesSessions) {
            closer.close(SESSIONS_CLOSE_MILLIS_MAX, () -> endClose(done));
        } else {
            endClose(done);
        }
    }

    private void endClose(CountDownLatch done) {
        subscription.close();
        links.close();
        done.countDown();
        if (ownsLoops) {
            loop.later(loops::closeLater);
        }
    }

    public AccessWindow accessWindow() {
        return accessWindow;
    }
}
