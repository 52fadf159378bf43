package io.ringkv.manager.bootstrap;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.text.ListText;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.gateway.Gateway;
import io.ringkv.manager.node.FormationRule;
import io.ringkv.manager.node.FormationRule.Action;
import io.ringkv.manager.node.FormationRule.Step;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.member.NodeHost;
import io.ringkv.member.WaitReason;
import io.ringkv.rpc.BootstrapReply;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.support.time.Scheduler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gets a node its first shard map: from a cluster that calls it, or by carrying out {@link FormationRule}. Meanwhile
 * the node's server asks the configured addresses for a map. Thread-safe; its rounds block, and run in a lane of their
 * own.
 */
public final class Formation implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Formation.class);
    private static final long ROUND_MILLIS = 100;
    private static final long RETRY_MILLIS = 500;
    private static final int CAUSES_MAX = 3;

    /**
     * The rounds to wait before a formation is abandoned, so that a group that has already logged the creation of the
     * cluster can elect a leader and apply it.
     */
    private static final int ROUNDS_BEFORE_ABANDONING = 50;

    private final FormationSettings settings;
    private final NodeHost host;
    private final ManagerId self;
    private final Membership membership;
    private final Bootstrap bootstrap;
    private final ManagerPeers peers;
    private final NanoClock clock;
    private final Scheduler.Lane lane;
    private final Scheduler.Alarm rounds;
    private final AtomicReference<List<String>> callers = new AtomicReference<>(List.of());
    private volatile long calledNanos;
    private int hopelessRounds;
    private String logged = "";

    /** Does nothing until it is started. */
    public Formation(
            FormationSettings settings,
            NodeHost host,
            ManagerId self,
            Membership membership,
            Bootstrap bootstrap,
            ChannelCache channels,
            NanoClock clock) {
        this.settings = settings;
        this.host = host;
        this.self = self;
        this.membership = membership;
        this.bootstrap = bootstrap;
        this.peers = new ManagerPeers(channels);
        this.clock = clock;
        this.calledNanos = clock.nanos();
        this.lane = host.runtime().scheduler().newLane();
        this.rounds = lane.alarm(this::run);
    }

    /** Starts to form or find a cluster. Call it once the client port serves. */
    public void start() {
        if (!host.clientPort().hasRefusedDiscovery() && List.of().equals(callers.get())) {
            calledNanos = host.listeningSinceNanos();
        }
        if (!isOver() && !settings.peers().isEmpty() && !membership.joinedLater()) {
            waits("It asks its peers " + settings.peers());
        }
        rounds.within(0);
    }

    /** Notes that a process of some cluster has called, and the client addresses that it named. */
    public void calledBy(List<String> addresses) {
        calledNanos = clock.nanos();
        if (!addresses.isEmpty()) {
            callers.set(addresses);
        }
    }

    /** Adds the node's backup to its identity, and the state of the formation unless that is over. */
    public ProcessIdentity addTo(ProcessIdentity identity) {
        ProcessIdentity.Builder whole = identity.toBuilder();
        if (settings.restore() != null) {
            whole.setRestore(settings.restore());
        }
        if (!isOver() && !membership.joinedLater()) {
            whole.getFormationBuilder()
                    .addAllPeers(settings.peers())
                    .setUnclaimed(TimeUnit.NANOSECONDS.toMillis(clock.nanos() - calledNanos) >= settings.waitMillis());
        }
        return whole.build();
    }

    private void waits(String reason) {
        waits(reason, false);
    }

    private void waits(String reason, boolean lacksPeers) {
        host.runtime()
                .waiting()
                .toForm(RingKvException.builder(ErrorCode.NOT_BOOTSTRAPPED)
                        .sentence("The node at " + host.clientAddress() + " waits to form a cluster")
                        .reason(reason)
                        .detail(WaitReason.NEW_CLUSTER, String.valueOf(lacksPeers))
                        .advice("Run all peers with the same --peers, and let them reach each other")
                        .build());
    }

    private boolean isOver() {
        return host.runtime().maps().current().isPresent() || host.hasJoined().getAsBoolean();
    }

    private void run() {
        if (isOver()) {
            host.runtime().waiting().toForm(null);
            lane.stop();
            return;
        }
        long delayMillis = ROUND_MILLIS;
        try {
            callers.getAndSet(List.of()).forEach(this::joinIfListed);
            if (!settings.peers().isEmpty() && !membership.joinedLater()) {
                round();
            }
        } catch (RuntimeException e) {
            log(String.valueOf(e.getMessage()));
            delayMillis = RETRY_MILLIS;
        }
        rounds.within(delayMillis);
    }

    /**
     * Joins the caller's cluster if its shard map lists this node. It is not enough that the caller has this address in
     * its settings.
     */
    private void joinIfListed(String caller) {
        var unused = peers.shardMap(HostPort.parse(caller))
                .thenAcceptAsync(
                        reply -> {
                            ShardMap map = ShardMapMessages.fromMessage(reply.getShardMap());
                            if (!isOver() && Gateway.clientAddresses(map).contains(host.clientAddress())) {
                                LOG.info("event=cluster-found cluster={} caller={}", map.cluster(), caller);
                                host.runtime().maps().publish(map);
                            }
                        },
                        lane);
    }

    private void round() {
        BootstrapRecord accepted = membership.bootstrapRecord();
        Set<Long> committedTo = accepted == null
                ? Set.of()
                : accepted.managers().stream()
                        .map(manager -> manager.id().value())
                        .collect(Collectors.toSet());
        Map<String, CompletableFuture<ProcessIdentity>> calls = new LinkedHashMap<>();
        settings.peers()
                .forEach(peer -> calls.put(
                        peer,
                        peers.identify(HostPort.parse(peer.equals(settings.ownName()) ? host.clientAddress() : peer))));
        Map<String, ProcessIdentity> answers = new HashMap<>();
        List<String> causes = new ArrayList<>();
        boolean hasTlsMismatch = false;
        for (Map.Entry<String, CompletableFuture<ProcessIdentity>> call : calls.entrySet()) {
            try {
                answers.put(call.getKey(), ManagerPeers.await(call.getValue(), "asking " + call.getKey()));
            } catch (RingKvException e) {
                RingKvException failure = e.getCause() instanceof RingKvException cause ? cause : e;
                hasTlsMismatch |= FailureStatus.isTlsMismatch(failure);
                causes.add(call.getKey() + ": " + FailureStatus.briefly(failure));
            }
        }
        Step step = FormationRule.next(self.value(), committedTo, settings.peers(), answers);
        String reason = step.reason() + (causes.isEmpty() ? "" : " (" + ListText.firstOf(causes, CAUSES_MAX) + ")");
        if (answers.values().stream()
                .anyMatch(peer -> !peer.hasFormation() && !peer.getClusterId().isEmpty())) {
            // The server joins that cluster, and says why if it cannot.
            host.runtime().waiting().toForm(null);
        } else if (step.action() != Action.BOOTSTRAP) {
            waits(reason, !causes.isEmpty() && !hasTlsMismatch);
            if (!reason.equals(logged)) {
                logged = reason;
                LOG.info("event=formation-waiting reason=\"{}\"", reason);
            }
        }
        hopelessRounds = step.action() == Action.ABANDON ? hopelessRounds + 1 : 0;
        if (isOver()) {
            return;
        }
        if (hopelessRounds >= ROUNDS_BEFORE_ABANDONING) {
            membership.supersede();
        } else if (step.action() == Action.BOOTSTRAP) {
            BootstrapRequest request =
                    settings.request(settings.peers().stream().map(answers::get).toList());
            waits("All peers have answered, and the managers " + request.getManagerAddressesList()
                    + " elect a leader over their Raft ports");
            BootstrapReply reply =
                    ManagerPeers.await(bootstrap.bootstrap(request).toCompletableFuture(), "forming the cluster");
            LOG.info("event=cluster-formed cluster={}", IdMessages.clusterId(reply.getClusterId()));
        }
    }

    private void log(String failure) {
        waits(failure);
        if (!failure.equals(logged)) {
            logged = failure;
            LOG.warn("event=formation-failed reason=\"{}\"", failure);
        }
    }

    @Override
    public void close() {
        lane.interrupt();
        lane.close();
        host.runtime().waiting().toForm(null);
    }
}
