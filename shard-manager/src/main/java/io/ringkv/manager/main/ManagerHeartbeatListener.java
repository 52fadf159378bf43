package io.ringkv.manager.main;

import io.ringkv.auth.AccessControl;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.manager.bootstrap.Membership;
import io.ringkv.manager.control.loop.ManagerControl;
import io.ringkv.manager.identity.KnownAddresses;
import io.ringkv.manager.identity.ManagerIdentity;
import io.ringkv.manager.membership.ManagerHeartbeatSender;
import io.ringkv.manager.membership.MemberCalls;
import io.ringkv.manager.raft.ManagerRaft;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.support.HostPort;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies the content of this manager's heartbeats to the leading manager, and acts on the replies. Used on the
 * control thread.
 */
final class ManagerHeartbeatListener implements ManagerHeartbeatSender.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(ManagerHeartbeatListener.class);

    private final DataDirectory<ManagerIdentity> directory;
    private final ManagerRaft raft;
    private final ManagerControl control;
    private final Membership membership;
    private final KnownAddresses addresses;
    private final ShardMapPublisher maps;
    private final AccessControl access;
    private final Executor worker;
    private final Supplier<Optional<io.ringkv.rpc.ManagerRecord>> record;
    private final boolean shallJoin;
    private final CompletableFuture<Void> gone;
    private final CompletableFuture<RingKvException> failure;
    private List<String> remembered = List.of();

    /**
     * Creates the listener.
     *
     * @param worker waits for the disk; one thread with a bounded queue
     * @param record this manager's description of itself; empty while it has to wait for its label
     * @param shallJoin whether it registers as a standby even while it belongs to no cluster
     * @param gone is completed when this is no longer a member
     * @param failure is completed when it must not take part
     */
    ManagerHeartbeatListener(
            DataDirectory<ManagerIdentity> directory,
            ManagerRaft raft,
            ManagerControl control,
            Membership membership,
            KnownAddresses addresses,
            ShardMapPublisher maps,
            AccessControl access,
            Executor worker,
            Supplier<Optional<io.ringkv.rpc.ManagerRecord>> record,
            boolean shallJoin,
            CompletableFuture<Void> gone,
            CompletableFuture<RingKvException> failure) {
        this.directory = directory;
        this.raft = raft;
        this.control = control;
        this.membership = membership;
        this.addresses = addresses;
        this.maps = maps;
        this.access = access;
        this.worker = worker;
        this.record = record;
        this.shallJoin = shallJoin;
        this.gone = gone;
        this.failure = failure;
    }

    /** Addresses at which to look for the cluster: those that are configured, and those at which it answered last. */
    private List<HostPort> given(List<HostPort> configured) {
        Set<HostPort> all = new LinkedHashSet<>(configured);
        addresses.all().stream().map(HostPort::parse).forEach(all::add);
        BootstrapRecord bootstrapRecord = directory.identity().bootstrapRecord();
        if (bootstrapRecord != null) {
            bootstrapRecord.clientAddresses().stream().map(HostPort::parse).forEach(all::add);
        }
        return List.copyOf(all);
    }

    /** Stores addresses that this member can ask if it restarts after all other members have been replaced. */
    private void remember(ClusterState state) {
        List<String> all = new ArrayList<>();
        state.managers().members().forEach(manager -> all.add(manager.clientAddress()));
        state.managers().standbys().forEach(manager -> all.add(manager.clientAddress()));
        state.servers().values().stream()
                .map(RegisteredServer::record)
                .filter(server -> server.state() != ServerState.REMOVED)
                .forEach(server -> all.add(server.clientAddress()));
        if (!all.equals(remembered)) {
            remembered = all;
            onWorker(() -> addresses.write(all));
        }
    }

    /** Starts sending heartbeats, and returns their sender. */
    ManagerHeartbeatSender begin(
            List<HostPort> configured, HostPort address, MemberCalls calls, ScheduledExecutorService thread) {
        ManagerHeartbeatSender sender =
                new ManagerHeartbeatSender(this::self, calls, given(configured), address, this, thread);
        Threads.repeat(
                thread,
                () -> {
                    ClusterState state = raft.state();
                    if (state.exists()) {
                        sender.learn(state.shardMap(), state.managers().standbys());
                        remember(state);
                    }
                    // In a node, the server finds maps too.
                    maps.current()
                            .filter(map -> map.ringEpoch() > state.ringEpoch())
                            .ifPresent(map -> sender.learn(map, List.of()));
                    sender.tick();
                },
                ManagerHeartbeatSender.TICK_MILLIS);
        return sender;
    }

    /** The content of the next heartbeat; null if none is to be sent. */
    ManagerHeartbeatSender.@Nullable Self self() {
        ManagerIdentity identity = directory.identity();
        boolean hasCluster =
                identity.cluster() != null || shallJoin || maps.current().isPresent();
        io.ringkv.rpc.ManagerRecord own = record.get().orElse(null);
        if (own == null || !hasCluster || identity.isGone() || raft.leadership().isLeader()) {
            return null;
        }
        return new ManagerHeartbeatSender.Self(
                identity.cluster(),
                own,
                identity.isMember(),
                identity.preparedBy(),
                raft.leadership().leader() == null ? null : control.leader(),
                raft.digest());
    }

    @Override
    public void registered(ClusterId cluster, ManagerRecord known, List<String> answering) {
        onWorker(() -> {
            membership.storeRegistration(cluster, known);
            addresses.write(answering);
        });
    }

    @Override
    public void mapChanged(ShardMap map) {
        if (!raft.state().exists()) {
            maps.publish(map);
            onWorker(() -> directory.requireLevel(map.activeLevel()));
        }
    }

    @Override
    public long accessVersion() {
        return access.storedVersion();
    }

    @Override
    public void accessChanged(AccessRules rules) {
        access.enforce(rules);
        access.confirm();
        onWorker(access::store);
    }

    @Override
    public long accessFingerprint() {
        return access.policy().fingerprint();
    }

    @Override
    public void accessChanged(AccessDelta delta) {
        access.follow(delta);
        onWorker(access::store);
    }

    @Override
    public void leaderSeen(ManagerRecord leader) {
        control.leaderIsElsewhere(leader);
    }

    @Override
    public void gone() {
        LOG.warn(
                "event=manager-replaced manager={} reason=\"its node was drained, or it was replaced while it was unreachable,"
                        + " and becomes a standby with a new id\"",
                directory.identity().id());
        onWorker(() -> {
            membership.markRemoved();
            gone.complete(null);
        });
    }

    @Override
    public void refused(RingKvException reason) {
        if (failure.complete(reason)) {
            LOG.error("event=manager-refused reason=\"{}\"", reason.getMessage());
        }
    }

    private void onWorker(Runnable work) {
        try {
            worker.execute(work);
        } catch (RejectedExecutionException e) {
            LOG.info("event=manager-heartbeat-deferred reason=\"{}\"", e.getMessage());
        }
    }
}
