package io.ringkv.manager.bootstrap;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.StateMessages;
import io.ringkv.rpc.BootstrapReply;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ManagerJoinReply;
import io.ringkv.rpc.ManagerJoinRequest;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the cluster and its identity, exactly once, at the request of an operator or a {@link Formation}.
 *
 * <p>Any initial member accepts the request. The member with the lowest client address coordinates, so that two
 * concurrent requests cannot create two clusters. It identifies all members, generates the cluster id and the group id,
 * stores both, and only then asks the others to join. The group elects a leader, which does not create the cluster yet:
 * a majority may have joined while another member has committed itself to a different list of managers, which would
 * result in two clusters. Once every initial member has joined, the coordinator notifies them all and the leader logs
 * the creation. A retry after a crash reuses the stored ids.
 *
 * <p>Threading: any thread may submit requests. A dedicated thread handles them one at a time, because they block on
 * the disk, Raft and other managers.
 */
public final class Bootstrap {
    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
    private static final long CREATION_TIMEOUT_MILLIS = 20_000;

    private final Membership membership;
    private final Supplier<ManagerRecord> self;
    private final Supplier<ClusterState> state;
    private final Supplier<@Nullable ManagerRecord> leader;
    private final CompletableFuture<Void> created;
    private final Supplier<ClusterId> clusters;
    private final Supplier<GroupId> groups;
    private final Supplier<Optional<ClusterId>> nodesCluster;
    private final ChannelCache channels;
    private final ExecutorService worker;

    /**
     * @param self this member as others reach it; its label may be a placeholder
     * @param state what the log holds so far
     * @param leader the current leader, as far as this member knows
     * @param created completes when the log holds a cluster
     * @param clusters generates a cluster id
     * @param groups generates a group id
     * @param nodesCluster the cluster that this manager's node has found, if it runs in one
     * @param worker one thread with a bounded queue
     */
    public Bootstrap(
            Membership membership,
            Supplier<ManagerRecord> self,
            Supplier<ClusterState> state,
            Supplier<@Nullable ManagerRecord> leader,
            CompletableFuture<Void> created,
            Supplier<ClusterId> clusters,
            Supplier<GroupId> groups,
            Supplier<Optional<ClusterId>> nodesCluster,
            ChannelCache channels,
            ExecutorService worker) {
        this.membership = membership;
        this.self = self;
        this.state = state;
        this.leader = leader;
        this.created = created;
        this.clusters = clusters;
        this.groups = groups;
        this.nodesCluster = nodesCluster;
        this.channels = channels;
        this.worker = worker;
    }

    /** Handles a bootstrap request from an operator, or one forwarded by another member. */
    public CompletionStage<BootstrapReply> bootstrap(BootstrapRequest request) {
        return onWorker(() -> begin(request)).thenCompose(step -> step);
    }

    /** Handles a join request from the coordinating member. */
    public CompletionStage<ManagerJoinReply> join(ManagerJoinRequest request) {
        return onWorker(() -> {
            BootstrapRecord bootstrapRecord = bootstrapRecord(request);
            refuseSecondCluster(bootstrapRecord);
            if (request.getComplete()) {
                membership.complete(bootstrapRecord);
            } else {
                membership.join(bootstrapRecord);
            }
            return ManagerJoinReply.getDefaultInstance();
        });
    }

    private <T> CompletionStage<T> onWorker(Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, worker);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(new RingKvException(
                    ErrorCode.OVERLOADED, "Other requests to create the cluster are in progress", e));
        }
    }

    private BootstrapRecord bootstrapRecord(ManagerJoinRequest request) {
        BootstrapRecord bootstrapRecord;
        try {
            bootstrapRecord = new BootstrapRecord(
                    IdMessages.clusterId(request.getClusterId()),
                    IdMessages.groupId(request.getGroupId()),
                    request.getManagersList().stream()
                            .map(ShardMapMessages::fromMessage)
                            .toList(),
                    StateMessages.fromMessage(request.getSettings()));
        } catch (IllegalArgumentException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The request to join is not valid", e);
        }
        ManagerRecord own = self.get();
        boolean isMeant = bootstrapRecord.managers().stream().anyMatch(manager -> isSameProcess(manager, own));
        if (!isMeant) {
            throw new RingKvException(
                    ErrorCode.WRONG_SERVER,
                    "Manager " + own.id() + " at " + own.clientAddress()
                            + " is not one of the managers in the join request");
        }
        return bootstrapRecord;
    }

    /** Compares everything except the labels. */
    private static boolean isSameProcess(ManagerRecord one, ManagerRecord other) {
        return one.id().equals(other.id())
                && one.clientAddress().equals(other.clientAddress())
                && one.peerAddress().equals(other.peerAddress())
                && one.raftAddress().equals(other.raftAddress());
    }

    private CompletionStage<BootstrapReply> begin(BootstrapRequest request) {
        BootstrapSpec wanted = BootstrapSpec.of(request);
        ClusterState present = state.get();
        if (present.exists()) {
            BootstrapRecord bootstrapRecord = present.requireBootstrapRecord();
            wanted.checkAgainst(bootstrapRecord, identify(unknownAddresses(wanted, bootstrapRecord)));
            return CompletableFuture.completedFuture(
                    reply(bootstrapRecord, present.managers().members(), false));
        }
        ManagerRecord leading = leader.get();
        if (membership.joinedLater() && leading != null) {
            return peers().bootstrap(HostPort.parse(leading.clientAddress()), request);
        }
        List<FoundMember> members = identify(wanted.addresses());
        ManagerRecord lowest = members.get(0).record();
        if (members.stream()
                .noneMatch(member -> member.record().id().equals(self.get().id()))) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The manager that received the request, at " + self.get().clientAddress() + ", is not among "
                            + wanted.addresses());
        }
        if (!lowest.id().equals(self.get().id())) {
            return peers().bootstrap(HostPort.parse(lowest.clientAddress()), request);
        }
        refuseSecondCluster(membership.bootstrapRecord());
        return CompletableFuture.completedFuture(coordinate(wanted, members));
    }

    /** An emptied node has no access rules until it has registered again, so anybody could otherwise claim it. */
    private void refuseSecondCluster(@Nullable BootstrapRecord planned) {
        ClusterId found = nodesCluster.get().orElse(null);
        if (found != null && (planned == null || !planned.cluster().equals(found))) {
            throw new RingKvException(ErrorCode.ALREADY_BOOTSTRAPPED, "This node belongs to cluster " + found);
        }
    }

    private static List<HostPort> unknownAddresses(BootstrapSpec wanted, BootstrapRecord bootstrapRecord) {
        List<String> known = bootstrapRecord.managers().stream()
                .map(ManagerRecord::clientAddress)
                .toList();
        return wanted.addresses().stream()
                .filter(address -> !known.contains(address.toString()))
                .toList();
    }

    /** Identifies the manager at each address, and sorts them by client address. */
    private List<FoundMember> identify(List<HostPort> addresses) {
        Map<HostPort, CompletableFuture<FoundMember>> calls = new LinkedHashMap<>();
        for (HostPort address : addresses) {
            calls.put(address, peers().identify(address).thenApply(answer -> FoundMember.of(address, answer)));
        }
        List<FoundMember> found = new ArrayList<>();
        calls.forEach((address, call) -> found.add(ManagerPeers.await(call, "identifying the process at " + address)));
        return FoundMember.lowestFirst(found);
    }

    private BootstrapReply coordinate(BootstrapSpec wanted, List<FoundMember> members) {
        boolean[] minted = {false};
        BootstrapRecord before = membership.bootstrapRecord();
        FoundMember.checkFree(members, before);
        BootstrapRecord bootstrapRecord = membership.found(() -> {
            minted[0] = true;
            return new BootstrapRecord(clusters.get(), groups.get(), FoundMember.labelled(members), wanted.settings());
        });
        wanted.checkAgainst(bootstrapRecord, members);
        ManagerJoinRequest.Builder join = ManagerJoinRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(bootstrapRecord.cluster()))
                .setGroupId(IdMessages.toBytes(bootstrapRecord.managerGroup()))
                .setSettings(StateMessages.toMessage(bootstrapRecord.settings()));
        bootstrapRecord.managers().forEach(manager -> join.addManagers(ShardMapMessages.toMessage(manager)));
        joinOthers(bootstrapRecord, join.build());
        membership.campaign();
        complete(bootstrapRecord, join.setComplete(true).build());
        awaitCreation();
        return reply(bootstrapRecord, bootstrapRecord.managers(), minted[0]);
    }

    /** Returns when every other initial member has committed to this cluster, and fails if one has not. */
    private void joinOthers(BootstrapRecord bootstrapRecord, ManagerJoinRequest request) {
        callOthers(bootstrapRecord, request).forEach((address, call) -> {
            ManagerJoinReply unused = ManagerPeers.await(call, "asking " + address + " to join");
        });
    }

    /**
     * Notifies all initial members that the cluster may be created. A member that misses this learns it from its log.
     */
    private void complete(BootstrapRecord bootstrapRecord, ManagerJoinRequest request) {
        Map<String, CompletableFuture<ManagerJoinReply>> calls = callOthers(bootstrapRecord, request);
        membership.complete(bootstrapRecord);
        calls.forEach((address, call) -> {
            try {
                ManagerJoinReply unused =
                        ManagerPeers.await(call, "telling " + address + " that all initial members have joined");
            } catch (RingKvException e) {
                LOG.warn("event=initial-member-not-notified address={} reason=\"{}\"", address, e.getMessage());
            }
        });
    }

    private Map<String, CompletableFuture<ManagerJoinReply>> callOthers(
            BootstrapRecord bootstrapRecord, ManagerJoinRequest request) {
        ManagerId own = self.get().id();
        Map<String, CompletableFuture<ManagerJoinReply>> calls = new LinkedHashMap<>();
        for (ManagerRecord manager : bootstrapRecord.managers()) {
            if (!manager.id().equals(own)) {
                calls.put(manager.clientAddress(), peers().join(HostPort.parse(manager.clientAddress()), request));
            }
        }
        return calls;
    }

    private void awaitCreation() {
        try {
            created.get(CREATION_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RingKvException(
                    ErrorCode.SHUTTING_DOWN, "Interrupted while waiting for the cluster to be created", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new RingKvException(
                    ErrorCode.MANAGER_UNAVAILABLE,
                    "The managers have joined but did not create the cluster within " + CREATION_TIMEOUT_MILLIS + " ms",
                    e);
        }
    }

    private static BootstrapReply reply(BootstrapRecord bootstrapRecord, List<ManagerRecord> members, boolean isNew) {
        ClusterSettings settings = bootstrapRecord.settings();
        BootstrapReply.Builder reply = BootstrapReply.newBuilder()
                .setClusterId(IdMessages.toBytes(bootstrapRecord.cluster()))
                .setCreated(isNew)
                .setSettings(StateMessages.toMessage(settings));
        members.forEach(manager -> reply.addManagers(ShardMapMessages.toMessage(manager)));
        return reply.build();
    }

    private ManagerPeers peers() {
        return new ManagerPeers(channels);
    }
}
