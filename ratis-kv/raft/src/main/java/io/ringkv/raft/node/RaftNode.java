package io.ringkv.raft.node;

import io.grpc.ServerServiceDefinition;
import io.netty.channel.EventLoopGroup;
import io.ringkv.admission.CpuPressure;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RatisRequests;
import io.ringkv.raft.division.ElectionControl;
import io.ringkv.raft.division.LogStateMachine;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.division.RaftMetrics;
import io.ringkv.raft.division.StagedVoterChange;
import io.ringkv.raft.replication.ReplicationService;
import io.ringkv.raft.replication.Replicator;
import io.ringkv.raft.snapshot.TransferRate;
import io.ringkv.raft.storage.AckStateFile;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.GroupLog;
import io.ringkv.raft.storage.RaftMetaFile;
import io.ringkv.raft.workaround.CachedSegments;
import io.ringkv.raft.workaround.CommittedLog;
import io.ringkv.raft.workaround.CommittedLogGuard;
import io.ringkv.raft.workaround.FormerTerms;
import io.ringkv.raft.workaround.InterceptedMember;
import io.ringkv.raft.workaround.LockedElections;
import io.ringkv.raft.workaround.LogWriterQueue;
import io.ringkv.raft.workaround.MemberAddresses;
import io.ringkv.raft.workaround.RaftRpcInterceptor;
import io.ringkv.raft.workaround.RatisInternals;
import io.ringkv.raft.workaround.TruncatedConfigurations;
import io.ringkv.raft.workaround.cost.DivisionTuning;
import io.ringkv.rpc.support.HostWatch;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the single Ratis {@code RaftServer} of a process, and opens and closes groups on it.
 *
 * <p>Groups are opened one by one after the server runs, never by Ratis' own scan: that would open whatever directory
 * it finds, and one group that fails to open (a damaged log) would keep the whole server from starting (Ratis:
 * {@code RaftServerProxy#startImpl} joins the starts of all). The scan happens when the server is built, in the storage
 * directory of the properties ({@code RaftServerProxy#initGroups}); a group finds its directory when it is opened, in
 * the storage directory of the same properties at that moment ({@code StorageImplUtils.Op}). So the server is built
 * with a directory that does not exist and is given the real one before the first group.
 *
 * <p>Threading: all methods from any thread. {@link #division} does not wait; all others may and belong on a control
 * thread. Ratis opens groups one after the other on one thread of its own.
 */
public final class RaftNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);
    private static final String NOTHING_HERE = "none-yet";

    private final RaftServer server;
    private final TransferRate rate;
    private final RaftRpcInterceptor interceptor;
    private final Replicator replicator;
    private final MemberAddresses addresses;
    private final RaftMetrics metrics;
    private final RatisSettings settings;
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private final ConcurrentHashMap<GroupId, RaftDivision> divisions = new ConcurrentHashMap<>();
    private final RaftWatchdog watchdog;
    private final EarlyElections elections;
    private final Scheduler scheduler;
    private volatile @Nullable LogCacheLimit cacheLimit;
    private volatile BiConsumer<GroupId, CommittedLogGuard.Conflict> conflictListener = (group, conflict) -> {};

    /**
     * Starts the server, without any group.
     *
     * @param id identity of this process among the members of its groups
     * @param machines makes the state machine of a group each time it is opened
     * @throws RingKvException with {@link ErrorCode#PORT_IN_USE} if another process listens on the port
     * @throws IOException if Ratis does not start
     */
    public static RaftNode start(
            long id, RatisSettings settings, Scheduler scheduler, Function<GroupId, LogStateMachine> machines)
            throws IOException {
        return new RaftNode(id, settings, scheduler, machines, HostWatch.Lookup.SYSTEM);
    }

    RaftNode(
            long id,
            RatisSettings settings,
            Scheduler scheduler,
            Function<GroupId, LogStateMachine> machines,
            HostWatch.Lookup names)
            throws IOException {
        checkRatis();
        takeExitFromRatis();
        checkPortFree(settings.host(), settings.port());
        RaftProperties properties = settings.toProperties();
        properties.set(
                RaftServerConfigKeys.STORAGE_DIR_KEY,
                settings.storageDirectory().resolve(NOTHING_HERE).toString());
        this.settings = settings;
        this.scheduler = scheduler;
        this.rate = settings.newSnapshotRate();
        this.interceptor = new RaftRpcInterceptor(RaftIds.peer(id));
        RaftPort port = new RaftPort(settings.tls(), interceptor);
        this.replicator = new Replicator(settings.electionTimeoutMinMillis());
        this.addresses = new MemberAddresses(names);
        this.metrics = new RaftMetrics();
        this.server = RaftServer.newBuilder()
                .setServerId(RaftIds.peer(id))
                .setProperties(properties)
                .setParameters(PacedGrpc.parameters(rate, port, replicator, addresses, settings.tls()))
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setStateMachineRegistry(group -> {
                    LogStateMachine machine = machines.apply(new GroupId(group.getUuid()));
                    machine.attachFiles(interceptor.file(group), settings.storageDirectory());
                    machine.attachMetrics(metrics);
                    machine.onLogGrowth(this::checkLogCaches);
                    metrics.watch(RaftGroupMemberId.valueOf(RaftIds.peer(id), group), machine::fsynced);
                    return machine;
                })
                .build();
        try {
            server.start();
        } catch (ExitUtils.ExitException e) {
            server.close();
            throw portInUse(settings.host(), settings.port(), e);
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
        properties.set(
                RaftServerConfigKeys.STORAGE_DIR_KEY,
                settings.storageDirectory().toString());
        addresses.install(server.getServerRpc());
        int timeoutMillis = settings.electionTimeoutMaxMillis();
        this.watchdog = new RaftWatchdog(
                id,
                divisions.values(),
                server.getServerRpc(),
                addresses,
                replicator,
                timeoutMillis,
                RaftWatchdog.DISK_TIMEOUT_MILLIS,
                scheduler);
        this.elections =
                new EarlyElections(server, divisions.values(), interceptor, addresses, timeoutMillis, scheduler);
    }

    private static void checkRatis() {
        RatisVersion.check();
        RatisInternals.check(
                CachedSegments.class,
                DivisionTuning.class,
                ElectionControl.class,
                FormerTerms.class,
                LockedElections.class,
                LogCacheLimit.class,
                LogWriterQueue.class,
                StagedVoterChange.class,
                TruncatedConfigurations.class);
    }

    /**
     * Stops Ratis from exiting the JVM. It does so when it cannot bind its port (Ratis:
     * {@code GrpcServicesImpl#startImpl}, {@code ExitUtils}) and, as a side effect of loading that class, on any
     * uncaught exception of any thread.
     */
    private static synchronized void takeExitFromRatis() {
        Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        ExitUtils.setTerminateOnUncaughtException(false);
        Thread.setDefaultUncaughtExceptionHandler(before);
    }

    /** Tries the port beforehand, because Ratis reports a port in use only after it has started everything else. */
    private static void checkPortFree(String host, int port) {
        if (port == 0) {
            return;
        }
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(host, port));
        } catch (IOException e) {
            throw portInUse(host, port, e);
        }
    }

    private static RingKvException portInUse(String host, int port, Throwable cause) {
        return new RingKvException(
                ErrorCode.PORT_IN_USE, "Cannot listen on the Raft port " + host + ":" + port + ".", cause);
    }

    /**
     * Sets who closes a group whose leader contradicts its committed log. Until then the group refuses every request,
     * and calls the listener for each, on a network thread.
     */
    public void onConflict(BiConsumer<GroupId, CommittedLogGuard.Conflict> listener) {
        conflictListener = listener;
    }

    /** Whether an open group has much to apply, or to receive, of what its leader has reported as committed. */
    public boolean isCatchingUp() {
        return divisions.values().stream()
                .anyMatch(division -> division.elections().isCatchingUp());
    }

    /** The sum of the applied indexes of the members that {@linkplain #isCatchingUp are catching up}. */
    public long appliedWhileCatchingUp() {
        return divisions.values().stream()
                .filter(division -> division.elections().isCatchingUp())
                .mapToLong(division -> division.machine().appliedIndex())
                .sum();
    }

    /**
     * Calls its own Raft port, so that its first election need not load Ratis' client. The request names no group, and
     * is refused.
     */
    public void warmUp() {
        ByteString self = server.getId().toByteString();
        try {
            var unused = server.getServerRpc()
                    .requestVote(RequestVoteRequestProto.newBuilder()
                            .setPreVote(true)
                            .setServerRequest(RaftRpcRequestProto.newBuilder()
                                    .setRequestorId(self)
                                    .setReplyId(self)
                                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.emptyGroupId())))
                            .build());
        } catch (IOException | RuntimeException expected) {
            LOG.debug("event=raft-client-loaded", expected);
        }
    }

    /** Makes the snapshots that this node sends give way to requests. */
    public void paceSnapshotsBy(CpuPressure pressure) {
        rate.paceBy(pressure);
    }

    /** The port the server listens on. */
    public int port() {
        return server.getServerRpc().getInetSocketAddress().getPort();
    }

    /** Whether the server runs; false indefinitely once it has been closed, by us or by Ratis itself. */
    public boolean isRunning() {
        return server.getLifeCycleState() == LifeCycle.State.RUNNING;
    }

    /** Where the other members are, which the owner of this node keeps up to date. */
    public MemberAddresses addresses() {
        return addresses;
    }

    /** The leader's side of the replication streams, which the owner of this node may start. */
    public Replicator replicator() {
        return replicator;
    }

    /** The follower's side of the replication streams, for a listener on these loops. */
    public ServerServiceDefinition replicationService(EventLoopGroup loops) {
        return new ReplicationService(server, interceptor, loops, elections::onStreamEnded).bindService();
    }

    /** The fsyncs and elections of all groups. */
    public RaftMetrics metrics() {
        return metrics;
    }

    /** Bytes of snapshots that were sent so far, to all others together. */
    public long snapshotBytesSent() {
        return rate.sentBytes();
    }

    /** Starts to limit the heap that the log caches of all groups use together. The caller closes the result. */
    public LogCacheLimit limitLogCaches(long bytes) {
        LogCacheLimit limit = new LogCacheLimit(divisions.values(), bytes, scheduler.newLane());
        cacheLimit = limit;
        return limit;
    }

    private void checkLogCaches() {
        LogCacheLimit limit = cacheLimit;
        if (limit != null) {
            limit.checkSoon();
        }
    }

    /** Where the group keeps its log and snapshots. */
    public Path directoryOf(GroupId group) {
        return settings.storageDirectory().resolve(group.toString());
    }

    /**
     * The open division of a group, or null. A division that was closed stays "not running", even when its group is
     * opened again.
     */
    public @Nullable RaftDivision division(GroupId group) {
        return divisions.get(group);
    }

    /**
     * Opens a group whose directory exists; its voters are those it knows from there. Without a directory Ratis would
     * make an empty one with term 0 and no voters, which must be asked for by a term floor (see {@link RaftMetaFile}).
     *
     * @return completes when it is open and, if it knows its voters, taking part; fails if the directory is missing or
     *     damaged. A group that is open already fails with {@code AlreadyExistsException}
     */
    public CompletableFuture<RaftDivision> open(GroupId group) {
        return open(group, -1);
    }

    /**
     * Opens a group for a joining member that may have been a member before.
     *
     * @param absentAt index of a committed configuration that excludes this member; it does not vote under an earlier
     *     one
     */
    public CompletableFuture<RaftDivision> open(GroupId group, long absentAt) {
        RaftGroup ratisGroup;
        try {
            GroupDirectory directory = GroupDirectory.of(settings.storageDirectory(), group);
            if (!interceptor.isTracked(RaftIds.group(group))) {
                directory.configurationCopy().repair();
                directory.deleteBootstrapConfiguration();
                new GroupLog(directory).force();
                trackAckState(directory, group);
            }
            ratisGroup = RaftGroup.valueOf(RaftIds.group(group), RaftIds.peers(directory.firstVoters()));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        // Format = false: Ratis makes the directory if there is none, and never clears one.
        GroupManagementRequest request =
                GroupManagementRequest.newAdd(clientId, server.getId(), callIds.incrementAndGet(), ratisGroup, false);
        return RatisRequests.outcome(() -> server.groupManagementAsync(request))
                .whenComplete((done, failure) -> {
                    if (failure != null && division(group) == null) {
                        interceptor.release(ratisGroup.getGroupId());
                    }
                })
                .thenApply(done -> {
                    try {
                        RaftDivision division = new RaftDivision(
                                server,
                                server.getDivision(ratisGroup.getGroupId()),
                                group,
                                replicator,
                                clientId,
                                callIds,
                                settings.storageDirectory(),
                                settings.proposalByteLimit(),
                                absentAt);
                        divisions.put(group, division);

                        checkLogCaches();
                        return division;
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                });
    }

    /** Lets a member that was just opened start an election without waiting for its timeout. Does not wait. */
    public void campaign(RaftDivision division) {
        elections.campaign(division);
    }

    private void trackAckState(GroupDirectory directory, GroupId group) throws IOException {
        if (!directory.keepsTermAndVote(id())) {
            LOG.error("event=term-and-vote-damaged group={} term={}", group, directory.term());
            directory.raiseTermAfterHostStop(id());
        }
        AckStateFile file = directory.openAckStateFile();
        if (file != null) {
            boolean isBeginning = !directory.firstVoters().isEmpty();
            interceptor.track(RaftIds.group(group), file, new Member(group), isBeginning);
        }
    }

    private final class Member implements InterceptedMember {
        private final GroupId group;

        Member(GroupId group) {
            this.group = group;
        }

        private void ifOpen(Consumer<RaftDivision> action) {
            RaftDivision division = division(group);
            if (division != null) {
                action.accept(division);
            }
        }

        @Override
        public boolean isOpen() {
            return division(group) != null;
        }

        @Override
        public long end() {
            RaftDivision division = division(group);
            return division == null ? UNKNOWN : division.machine().logEnd();
        }

        @Override
        public long committed() {
            RaftDivision division = division(group);
            return division == null
                    ? UNKNOWN
                    : Math.min(division.machine().trustedEnd(), division.state().commitIndex());
        }

        @Override
        public long flushed() {
            RaftDivision division = division(group);
            if (division == null) {
                return -1;
            }
            // In this order: when the first says that all is to be trusted, the flush index is that of the log after
            // the cut.
            long trusted = division.machine().trustedEnd();
            return Math.min(trusted, division.ratis().getRaftLog().getFlushIndex());
        }

        @Override
        public long term() {
            RaftDivision division = division(group);
            return division == null ? 0 : division.ratis().getInfo().getCurrentTerm();
        }

        @Override
        public boolean hasConfigurationAfter(TermIndex entry) {
            RaftDivision division = division(group);
            return division != null
                    && division.ratis().getRaftConf().getLogEntryIndex() > entry.getIndex()
                    && division.ratis().getRaftLog().contains(entry);
        }

        @Override
        public void onAppended(List<LogEntryProto> entries) {
            ifOpen(division -> TruncatedConfigurations.restore(division.ratis(), entries));
        }

        @Override
        public void onEntriesLost(String how) {
            ifOpen(division -> division.machine().onForgotten(how));
        }

        @Override
        public @Nullable CommittedLog committedLog() {
            RaftDivision division = division(group);
            return division == null ? null : CommittedLog.of(division.ratis());
        }

        @Override
        public void onConflict(CommittedLogGuard.Conflict conflict) {
            conflictListener.accept(group, conflict);
        }

        @Override
        public void onVoteNeeded(RaftPeerId candidate) {
            ifOpen(division -> division.elections().activateUninformedVoter(candidate));
        }

        @Override
        public void onVoteRequest() {
            ifOpen(division -> division.elections().onVoteRequest());
        }

        @Override
        public void onLeaderContact() {
            ifOpen(division -> division.elections().onLeaderContact());
        }
    }

    /**
     * Closes a group; its state machine is closed cleanly when that is still possible. A group that is not open is as
     * good as closed.
     *
     * <p>Waits for the division to close, on the calling thread (Ratis: {@code RaftServerImpl#groupRemove}),
     * indefinitely if it is deadlocked.
     *
     * @param deleteDirectory also deletes log and snapshots
     */
    public CompletableFuture<Void> close(GroupId group, boolean deleteDirectory) {
        divisions.remove(group);
        return RatisRequests.outcome(() -> server.groupManagementAsync(GroupManagementRequest.newRemove(
                        clientId,
                        server.getId(),
                        callIds.incrementAndGet(),
                        RaftIds.group(group),
                        deleteDirectory,
                        false)))
                .whenComplete((done, failure) -> interceptor.release(RaftIds.group(group)))
                .exceptionallyCompose(
                        failure -> JavaUtils.unwrapCompletionException(failure) instanceof GroupMismatchException
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(failure));
    }

    /** Closes all groups cleanly and stops the server. Waits for that. */
    @Override
    public void close() {
        watchdog.close();
        elections.close();
        replicator.cancelRatisCalls();
        try {
            server.close();
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.INTERNAL, "The Raft server did not shut down cleanly.", e);
        } finally {
            replicator.close();
            addresses.close();
        }
        divisions.clear();
        interceptor.releaseAll();
    }

    /** Identity of this process among the members of its groups. */
    public long id() {
        RaftPeerId peer = server.getId();
        return RaftIds.member(peer);
    }
}
