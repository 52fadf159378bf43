package io.ringkv.raft.replication;

import com.google.common.collect.Iterables;
import com.google.common.collect.MapMaker;
import io.grpc.ManagedChannel;
import io.netty.channel.EventLoop;
import io.ringkv.jvm.Warmth;
import io.ringkv.raft.RaftIds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of all replication streams of one server: opens them, moves followers on and off them, and runs
 * their timers. Until {@link #start} is called, all followers stay on Ratis' transport.
 *
 * <p>The public methods may be called on any thread; all state is confined to one event loop.
 */
public final class Replicator implements AutoCloseable {
    /** At this interval, all followers get the entries and the commit index that they lack. */
    private static final long CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A follower or a connection that makes no progress for so long is given up. Also the wait before reconnecting. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * At this interval, one follower per server returns to Ratis' transport for a moment. Its connections have no
     * keep-alive, and a firewall that dropped them as idle would otherwise be noticed only during the next election.
     */
    private static final long REFRESH_SECONDS = 30;

    private record Network(EventLoop loop, LongFunction<@Nullable ManagedChannel> channels) {}

    private record Key(RaftGroupId group, long member) {
        static Key of(SwitchingAppender appender) {
            return new Key(appender.getServer().getMemberId().getGroupId(), RaftIds.member(appender.getFollowerId()));
        }
    }

    private final long tickMillis;
    private final StallTimeout timeout;
    private final PeerLoopLag lag;
    private final Map<Long, PeerStream> streams = new ConcurrentHashMap<>();
    private final Map<Key, StreamedFollower> followers = new ConcurrentHashMap<>();
    private final Map<LeaderState, StreamedGroup> groups = new ConcurrentHashMap<>();

    /** Those whose latest entries a majority may not have acknowledged yet. */
    private final Set<StreamedGroup> awaited = new HashSet<>();

    private final Set<LogAppender> appenders =
            Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());
    private final Context.CancellableContext ratisCalls = Context.ROOT.withCancellation();
    private final List<Future<?>> timers = new ArrayList<>();
    private final AtomicLong fallbacks = new AtomicLong();
    private final AtomicLong hedges = new AtomicLong();
    private final DelayedTask catchUp = new DelayedTask(this::catchUp);
    private final DelayedTask hedge = new DelayedTask(this::hedge);
    private volatile @Nullable Network network;
    private volatile LongUnaryOperator uptimeMillis = member -> Warmth.UNKNOWN_MILLIS;
    private volatile long lagMillis;
    private long lastSequence;

    /** @param electionTimeoutMillis the shortest election timeout; a follower gets a request within half of it */
    public Replicator(long electionTimeoutMillis) {
        this.tickMillis = Math.min(electionTimeoutMillis / 5, 200);
        this.timeout = new StallTimeout(TIMEOUT_NANOS, TimeUnit.MILLISECONDS.toNanos(tickMillis));
        this.lag = new PeerLoopLag(TIMEOUT_NANOS, TimeUnit.MILLISECONDS.toNanos(tickMillis));
    }

    /**
     * Starts to use streams.
     *
     * @param channels opens a connection on this loop to the peer port of a member; null if its address is unknown
     */
    public void start(EventLoop loop, LongFunction<@Nullable ManagedChannel> channels) {
        network = new Network(loop, channels);
    }

    /**
     * Sets the source of the members' uptimes, which must include this member's own. Without one, no member is cold.
     */
    public void useUptimes(LongUnaryOperator memberUptimeMillis) {
        uptimeMillis = memberUptimeMillis;
    }

    /** Those of the members that are {@linkplain Warmth cold} beside the others. */
    public Set<Long> coldAmong(Collection<Long> members) {
        return Warmth.coldAmong(members, uptimeMillis::applyAsLong);
    }

    /** Creates the appender for a follower, which uses appenders from the supplier whenever it cannot stream. */
    public LogAppender newAppender(
            RaftServer.Division division,
            LeaderState leader,
            FollowerInfo follower,
            Supplier<SwitchableGrpcAppender> grpc) {
        LogAppender appender =
                new SwitchingAppender(division, leader, follower, new AppenderStreams(), ratisCalls, grpc);
        appenders.add(appender);
        return appender;
    }

    /** Ratis' state of a leader; null unless the division leads and has a follower. */
    @SuppressWarnings("ReferenceEquality") // a reopened group has a new division
    public @Nullable LeaderState leaderState(RaftServer.Division division) {
        return appenders.stream()
                .filter(appender -> appender.getServer() == division && appender.isRunning())
                .map(LogAppender::getLeaderState)
                .findAny()
                .orElse(null);
    }

    /** Whether this server leads the group and replicates to the member over a stream. */
    public boolean isStreaming(RaftGroupId group, long member) {
        return followers.containsKey(new Key(group, member));
    }

    /**
     * For how long the member has kept up with the group's log over a stream; 0 if it is not on one, unless it has left
     * only for a {@link #refresh}.
     */
    public long streamedMillis(RaftGroupId group, long member) {
        Key key = new Key(group, member);
        StreamedFollower follower = followers.getOrDefault(key, refreshed(key));
        return follower == null ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - follower.joinedNanos);
    }

    /** This follower, if it has left its stream for a {@link #refresh} and has not returned yet. */
    private @Nullable StreamedFollower refreshed(Key key) {
        PeerStream stream = streams.get(key.member());
        return stream != null
                        && stream.isConnected()
                        && stream.refreshed instanceof StreamedFollower follower
                        && follower.appender.isRunning()
                        && Key.of(follower.appender).equals(key)
                ? follower
                : null;
    }

    /**
     * For how long the stream to the member's server has been open, over all changes of leaders; 0 if there is none.
     */
    public long connectedMillis(long member) {
        PeerStream stream = streams.get(member);
        return stream == null || !stream.isConnected()
                ? 0
                : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - stream.openedNanos);
    }

    /** The {@link PeerLoopLag}. It is 0 until this server first replicates to a follower. */
    public long lagMillis() {
        return lagMillis;
    }

    /** The number of followers, over all groups, that are on a stream. */
    public int streamedFollowers() {
        return followers.size();
    }

    /** How often a follower has returned to Ratis' transport. */
    public long fallbacks() {
        return fallbacks.get();
    }

    /** How often a group turned to further followers, because one was slow to acknowledge. */
    public long hedges() {
        return hedges.get();
    }

    /** Runs a task on the loop, unless the replicator is not running. */
    private void execute(Runnable task) {
        Network running = network;
        try {
            if (running != null) {
                running.loop().execute(task);
            }
        } catch (RejectedExecutionException loopHasEnded) {
            network = null;
        }
    }

    private boolean isOnLoop() {
        Network running = network;
        return running != null && running.loop().inEventLoop();
    }

    private final class AppenderStreams implements SwitchingAppender.Streams {
        @Override
        public boolean isConnectedTo(long member) {
            PeerStream stream = streams.get(member);
            if (stream == null) {
                execute(() -> connect(member));
            }
            return stream != null && stream.isConnected();
        }

        @Override
        public void join(SwitchingAppender appender) {
            execute(() -> {
                if (appender.endGrpc()) {
                    add(appender);
                }
            });
        }

        @Override
        public void leave(SwitchingAppender appender) {
            execute(() -> remove(appender));
        }
    }

    private void connect(long member) {
        Network running = network;
        ManagedChannel channel = running == null || streams.containsKey(member)
                ? null
                : running.channels().apply(member);
        if (running != null && channel != null) {
            if (timers.isEmpty()) {
                // Only now, because a server without followers needs no heartbeats.
                EventLoop loop = running.loop();
                timers.add(loop.scheduleWithFixedDelay(this::tick, tickMillis, tickMillis, TimeUnit.MILLISECONDS));
                timers.add(
                        loop.scheduleWithFixedDelay(this::refresh, REFRESH_SECONDS, REFRESH_SECONDS, TimeUnit.SECONDS));
            }
            streams.put(member, new PeerStream(member, channel, this::execute, this::isOnLoop));
        }
    }

    /** Puts a follower on the stream whose gRPC appender has ended. */
    private void add(SwitchingAppender appender) {
        Key key = Key.of(appender);
        PeerStream stream = streams.get(key.member());
        if (stream == null || !stream.isConnected() || !appender.isRunning() || followers.containsKey(key)) {
            appender.fallBack("the stream is not available");
            return;
        }
        StreamedGroup group = groups.computeIfAbsent(
                appender.getLeaderState(),
                first -> new StreamedGroup(appender.getServer(), this::execute, this::onSent, this::coldAmong));
        long now = System.nanoTime();
        StreamedFollower follower = new StreamedFollower(
                appender, stream, ++lastSequence, now, group::announcedCommit, reason -> fallBack(appender, reason));
        StreamedFollower before = refreshed(key);
        if (before != null) {
            follower.joinedNanos = before.joinedNanos;
        }
        followers.put(key, follower);
        if (before != null) {
            // Only now, or streamedMillis could miss the follower in both places.
            stream.refreshed = null;
        }
        stream.followers.put(follower.sequence, follower);
        group.add(follower);
        appender.streamIn(group::wake);
        follower.attempt(() -> follower.sendHeartbeat(0, now));
        group.sendNewEntries();
    }

    /** Takes a follower off its stream. Returns its group, or null if it was on no stream. */
    @SuppressWarnings("ReferenceEquality") // the appender of a later term has the same key
    private @Nullable StreamedGroup remove(SwitchingAppender appender) {
        Key key = Key.of(appender);
        StreamedFollower follower = followers.get(key);
        if (follower == null || follower.appender != appender) {
            return null;
        }
        followers.remove(key);
        follower.leaveStream();
        StreamedGroup group = Objects.requireNonNull(groups.get(appender.getLeaderState()));
        group.followers().remove(follower);
        if (group.followers().isEmpty()) {
            groups.remove(appender.getLeaderState());
        }
        return group;
    }

    private void fallBack(SwitchingAppender appender, String reason) {
        StreamedGroup group = remove(appender);
        if (group != null) {
            fallbacks.incrementAndGet();
            // Another follower may be needed for a majority now.
            execute(group::sendNewEntries);
            appender.fallBack(reason);
        }
    }

    private void onSent(StreamedGroup group) {
        schedule(catchUp, CATCH_UP_NANOS);
        awaited.add(group);
        schedule(hedge, group.slowNanos());
    }

    private void schedule(DelayedTask task, long delayNanos) {
        Network running = network;
        if (running != null) {
            task.runWithin(delayNanos, running.loop());
        }
    }

    private void hedge() {
        long now = System.nanoTime();
        long earliestNanos = Long.MAX_VALUE;
        for (Iterator<StreamedGroup> waiting = awaited.iterator(); waiting.hasNext(); ) {
            long delayNanos = waiting.next().hedgeIfSlow(now, hedges::incrementAndGet);
            if (delayNanos == 0) {
                waiting.remove();
            } else {
                earliestNanos = Math.min(earliestNanos, delayNanos);
            }
        }
        if (!awaited.isEmpty()) {
            schedule(hedge, earliestNanos);
        }
    }

    private void catchUp() {
        long now = System.nanoTime();
        for (StreamedGroup group : groups.values()) {
            if (group.catchUp(now)) {
                schedule(catchUp, CATCH_UP_NANOS);
            }
        }
    }

    /** Sends heartbeats, those of all groups in one frame, and gives up followers and connections that have stalled. */
    private void tick() {
        long now = System.nanoTime();
        long timeoutNanos = timeout.tick(now);
        lagMillis = TimeUnit.NANOSECONDS.toMillis(lag.tick(now));
        for (PeerStream stream : List.copyOf(streams.values())) {
            if (stream.quietNanos(now) <= (stream.isClosed() ? TIMEOUT_NANOS : timeoutNanos)) {
                continue;
            }
            if (stream.isClosed()) {
                streams.remove(stream.peer);
            } else if (!stream.isConnected() || stream.isStalled(timeoutNanos, now)) {
                stream.close("no reply for 1 s");
            }
        }
        long quietNanos = TimeUnit.MILLISECONDS.toNanos(tickMillis) * 3 / 2;
        for (StreamedFollower follower : followers.values()) {
            follower.attempt(() -> {
                if (follower.stalledNanos(now) > timeoutNanos) {
                    throw new IOException("no progress for 1 s");
                }
                follower.sendHeartbeat(quietNanos, now);
                follower.appender.getLeaderState().checkHealth(follower.appender.getFollower());
            });
        }
    }

    void refresh() {
        execute(() -> streams.values().forEach(stream -> {
            stream.refreshed = Iterables.getFirst(stream.followers.values(), null);
            if (stream.refreshed != null) {
                stream.refreshed.fallBack("to keep the Raft connection in use");
            }
        }));
    }

    /**
     * Cancels the gRPC calls of Ratis' appenders, and fails later ones. To be called before the Raft server is closed,
     * which would wait 3 s for each channel that has an open call (Ratis: {@code GrpcUtil#shutdownManagedChannel}).
     */
    public void cancelRatisCalls() {
        ratisCalls.close();
    }

    /** Closes all streams. To be called after the Raft server has been closed. */
    @Override
    public void close() {
        execute(() -> {
            network = null;
            timers.forEach(timer -> timer.cancel(false));
            streams.values().forEach(stream -> stream.close("this server is shutting down"));
        });
    }
}
