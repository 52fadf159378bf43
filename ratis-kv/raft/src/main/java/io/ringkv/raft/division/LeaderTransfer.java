package io.ringkv.raft.division;

import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RatisRequests;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership of a division, or steps down. Thread-safe.
 *
 * <p>Ratis rejects proposals during a transfer. If it finds at once that the successor is unreachable, it reports the
 * failure but keeps rejecting proposals until the next election (Ratis: {@code TransferLeadership#start}). The group
 * would have a leader and accept no writes, so in that case the leader steps down.
 */
final class LeaderTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderTransfer.class);

    /**
     * The results after which Ratis leaves the transfer pending, by their names in
     * {@code TransferLeadership.Result.Type}.
     */
    private static final Pattern LEFT_PENDING =
            Pattern.compile("\\b(NULL_FOLLOWER|NULL_LOG_APPENDER|FAILED_TO_START|COMPLETED_EXCEPTIONALLY)\\b");

    private final RaftServer server;
    private final RaftServer.Division division;
    private final ClientId clientId;
    private final AtomicLong callIds;

    LeaderTransfer(RaftServer server, RaftServer.Division division, ClientId clientId, AtomicLong callIds) {
        this.server = server;
        this.division = division;
        this.clientId = clientId;
        this.callIds = callIds;
    }

    /** See {@link RaftDivision#transferLeadership}. */
    CompletableFuture<Void> to(long successor, long timeoutMillis) {
        return ask(RaftIds.peer(successor), timeoutMillis).whenComplete((done, failure) -> {
            if (failure != null && isLeftPending(failure)) {
                LOG.warn("event=transfer-left-pending successor={}", RaftIds.text(successor), failure);
                CompletableFuture<Void> unused = toAnybody(timeoutMillis);
            }
        });
    }

    /** See {@link RaftDivision#stepDown}. */
    CompletableFuture<Void> toAnybody(long timeoutMillis) {
        return ask(null, timeoutMillis);
    }

    private CompletableFuture<Void> ask(@Nullable RaftPeerId successor, long timeoutMillis) {
        return RatisRequests.outcomeOnOtherThread(() -> server.transferLeadershipAsync(new TransferLeadershipRequest(
                clientId,
                division.getId(),
                division.getGroup().getGroupId(),
                callIds.incrementAndGet(),
                successor,
                timeoutMillis)));
    }

    private static boolean isLeftPending(Throwable failure) {
        String said =
                String.valueOf(JavaUtils.unwrapCompletionException(failure).getMessage());
        return LEFT_PENDING.matcher(said).find();
    }
}
