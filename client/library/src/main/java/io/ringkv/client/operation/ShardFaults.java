package io.ringkv.client.operation;

import io.ringkv.client.connection.Transport;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.Failure;
import io.ringkv.rpc.support.FailureStatus;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The lasting reasons for which the voters of a shard could not serve a request that is being given up: a replica is
 * unusable, or a server rejects this client. They never shorten the retries, because a fault may be repaired in time.
 *
 * <p>Invariant: only the code of a request that was not applied is replaced. A write in doubt keeps its code.
 */
final class ShardFaults {

    private final PendingOperation operation;
    private final ShardRoute route;
    private final ShardMap map;
    private final Transport transport;
    private final Map<ServerId, RingKvException> faults = new LinkedHashMap<>();

    ShardFaults(PendingOperation operation, ShardRoute route, ShardMap map, Transport transport) {
        this.operation = operation;
        this.route = route;
        this.map = map;
        this.transport = transport;
        for (ServerId voter : route.voters()) {
            RingKvException rejection = transport.rejection(voter);
            Failure reported = operation.faultOf(voter);
            if (rejection != null) {
                faults.put(voter, rejection);
            } else if (reported != null) {
                faults.put(voter, FailureStatus.fromMessage(reported));
            }
        }
    }

    /**
     * Adds the faults to a failure, and gives it their code if they are why a retry will fail too.
     *
     * @return null if the faults say nothing about this failure
     */
    @Nullable
    RingKvException explain(ErrorCode code, String sentence) {
        boolean suggestsRetry = code == ErrorCode.RETRY_BUDGET_EXHAUSTED
                || (code.family() == ErrorFamily.UNAVAILABLE && code != ErrorCode.ABANDONED);
        if (faults.isEmpty() || !(suggestsRetry || code.family() == ErrorFamily.OUTCOME_UNKNOWN)) {
            return null;
        }
        String described = faults.entrySet().stream()
                .map(fault -> "Server " + label(fault.getKey()) + ": "
                        + withFullStop(fault.getValue().getMessage()))
                .collect(Collectors.joining(" "));
        return suggestsRetry && blockShard()
                ? Failures.of(operation, cause(), "Shard " + route.id() + " cannot serve the request", described)
                : Failures.of(operation, code, sentence, described + " " + operation.lastMessage);
    }

    /** Whether the request needs a faulty replica, even if all servers that are not DOWN were reachable. */
    private boolean blockShard() {
        long usable = route.voters().stream()
                .filter(voter -> !faults.containsKey(voter) && !map.isLost(voter))
                .count();
        if (!operation.request.needsLeader()) {
            return usable == 0;
        }
        // A replica whose state has failed still votes, so one healthy replica may be enough to lead.
        ServerId leader = route.leader();
        boolean isLed = leader != null && !faults.containsKey(leader) && transport.isUsable(leader);
        return !isLed
                && 2 * usable <= route.voters().size()
                && map.lostMajority(route.record()).isEmpty();
    }

    /** Prefers a fault that can be repaired to a lost replica, whose remedy is a recovery with data loss. */
    private ErrorCode cause() {
        return faults.values().stream()
                .map(RingKvException::code)
                .min(Comparator.comparing(code -> code == ErrorCode.QUORUM_LOST))
                .orElseThrow();
    }

    private String label(ServerId server) {
        ServerRecord record = map.server(server);
        return record == null ? server.toString() : record.label();
    }

    private static String withFullStop(@Nullable String text) {
        return text != null && text.endsWith(".") ? text : text + ".";
    }
}
