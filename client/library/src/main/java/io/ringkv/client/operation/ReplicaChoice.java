package io.ringkv.client.operation;

import io.ringkv.client.connection.Transport;
import io.ringkv.client.retry.OperationFacts;
import io.ringkv.client.retry.RetryDecision.Where;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.route.ShardRouter;
import io.ringkv.common.id.ServerId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Chooses the server for an operation's next attempt. Runs on the client's event loop. */
final class ReplicaChoice {
    private final Transport transport;
    private final ShardRouter router;

    ReplicaChoice(Transport transport, ShardRouter router) {
        this.transport = transport;
        this.router = router;
    }

    /** Returns the server to send to; null if no suitable server is left right now. */
    @Nullable
    ServerId choose(PendingOperation operation, ShardRoute route) {
        ServerId before = operation.server;
        if (operation.where == Where.SAME && before != null && transport.isUsable(before)) {
            return before;
        }
        boolean redirected = operation.where == Where.BELIEVED && operation.redirects > 0;
        List<ServerId> tried = operation.where == Where.BELIEVED ? List.of() : operation.tried;
        List<ServerId> leftOut = redirected ? tried : withDownServers(tried, route);
        return operation.request.needsLeader() || operation.metLock
                ? route.chooseLeader(transport::isUsable, leftOut)
                : route.chooseAny(transport::isUsable, leftOut);
    }

    /**
     * Adds the servers that are down to the exclusions if the shard has lost its majority, because trying them only
     * costs time. They are still tried if a reply redirects to one of them, or if all voters are down, in which case
     * the map is probably wrong.
     */
    private List<ServerId> withDownServers(List<ServerId> tried, ShardRoute route) {
        List<ServerId> lost = router.lostMajority(route);
        if (lost.isEmpty() || lost.size() == route.voters().size()) {
            return tried;
        }
        List<ServerId> both = new ArrayList<>(tried);
        both.addAll(lost);
        return both;
    }

    /** Collects the input for the retry policy after an attempt. */
    OperationFacts facts(
            PendingOperation operation, ShardRoute route, long nowNanos, boolean inDoubt, boolean budgetLeft) {
        return operation.facts(
                nowNanos, inDoubt, untried(operation, route), budgetLeft, hasLostQuorum(operation, route));
    }

    /**
     * Whether the operation needs a leader and the shard cannot elect one: either the map says so, or a voter reports
     * QUORUM_LOST and no other reachable voter could be the leader. A single report is not enough, because that voter
     * may be partitioned from a working leader.
     *
     * <p>A voter reports QUORUM_LOST only after much longer than any election takes. A server that has no replica by
     * then has lost it. A server whose replica is not open yet replies UNAVAILABLE or STARTING, and the client waits
     * for it: after a power failure, loading a snapshot can take longer than that.
     */
    private boolean hasLostQuorum(PendingOperation operation, ShardRoute route) {
        if (!operation.request.needsLeader()) {
            return false;
        }
        List<ServerId> voters = route.voters();
        boolean isReported = voters.stream().anyMatch(operation.leaderless::contains)
                && voters.stream().noneMatch(voter -> mayLead(voter, operation));
        return isReported || !router.lostMajority(route).isEmpty();
    }

    private boolean mayLead(ServerId voter, PendingOperation operation) {
        boolean isOut = operation.leaderless.contains(voter) || operation.withoutReplica.contains(voter);
        return !isOut && !transport.isUnreachable(voter);
    }

    /**
     * Counts the usable replicas that have not been tried and can be tried without a backoff. Returns 0 after the first
     * backoff: from then on one replica is tried per backoff, because any of them can name the leader.
     */
    private int untried(PendingOperation operation, ShardRoute route) {
        int untried = 0;
        if (operation.wasPaused) {
            return untried;
        }
        List<ServerId> leftOut = withDownServers(operation.tried, route);
        for (ServerId server : route.voters()) {
            if (!leftOut.contains(server) && transport.isUsable(server)) {
                untried++;
            }
        }
        return untried;
    }
}
