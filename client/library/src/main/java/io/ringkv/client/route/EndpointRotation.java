package io.ringkv.client.route;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.Backoff;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the next address to ask for the shard map. It cycles through the configured endpoints and the servers and
 * managers in the map, starting at a random endpoint, so that clients that start or reconnect together do not all pick
 * the same one. Remembers why each address failed. Not thread-safe.
 */
final class EndpointRotation {

    private static final Logger log = LoggerFactory.getLogger(EndpointRotation.class);

    private static final long PAUSE_FIRST_MILLIS = 100;
    private static final long PAUSE_LONGEST_MILLIS = 2_000;
    private static final int PROBLEMS_MAX = 16;
    private static final int DEFAULT_HTTP_PORT_OFFSET = 3;

    private final List<HostPort> endpoints;
    private final RandomGenerator random;
    private final Map<HostPort, RingKvException> problems = new LinkedHashMap<>();
    /** What the processes without a map have said that they wait for. */
    private final Map<HostPort, RingKvException> waits = new LinkedHashMap<>();

    private int position;
    private int candidates;
    private int failuresInRow;
    private boolean reachedWithoutMap;

    EndpointRotation(List<HostPort> endpoints, RandomGenerator random) {
        this.endpoints = List.copyOf(endpoints);
        this.random = random;
        this.position = random.nextInt(this.endpoints.size());
    }

    /** The endpoints that a map does not list. They are other names of its members, or belong to another cluster. */
    List<HostPort> unlisted(ShardMap map) {
        Set<HostPort> listed = members(map);
        return endpoints.stream().filter(endpoint -> !listed.contains(endpoint)).toList();
    }

    /** The next address. */
    HostPort next(@Nullable ShardMap map) {
        List<HostPort> all = candidates(map);
        candidates = all.size();
        HostPort chosen = all.get(position % candidates);
        position = (position + 1) % candidates;
        return chosen;
    }

    private List<HostPort> candidates(@Nullable ShardMap map) {
        Set<HostPort> all = new LinkedHashSet<>(endpoints);
        if (map != null) {
            all.addAll(members(map));
        }
        return new ArrayList<>(all);
    }

    private static Set<HostPort> members(ShardMap map) {
        Set<HostPort> all = new LinkedHashSet<>();
        for (ServerRecord server : map.servers()) {
            if (server.state() != ServerState.REMOVED && server.state() != ServerState.DOWN) {
                add(all, server.clientAddress());
            }
        }
        for (ManagerRecord manager : map.managers()) {
            add(all, manager.clientAddress());
        }
        return all;
    }

    private static void add(Set<HostPort> all, String address) {
        try {
            all.add(HostPort.parse(address));
        } catch (RingKvException e) {
            log.warn("event=address-ignored reason=\"{}\"", e.getMessage());
        }
    }

    /**
     * Records that an address failed.
     *
     * @return the milliseconds to wait before trying the next one; 0 until all addresses have failed in this round
     */
    long failed(HostPort endpoint, RingKvException reason) {
        if (problems.size() < PROBLEMS_MAX || problems.containsKey(endpoint)) {
            problems.put(endpoint, reason);
        }
        if (reason.details().containsKey(FailureStatus.REASON) && reason.code() != ErrorCode.OUTCOME_UNKNOWN) {
            waits.remove(endpoint); // the connection has failed, so the process may be gone
        }
        failuresInRow++;
        if (failuresInRow % Math.max(1, candidates) != 0) {
            return 0;
        }
        int round = rounds();
        long pauseMillis = Backoff.delay(PAUSE_FIRST_MILLIS, PAUSE_LONGEST_MILLIS, round - 1);
        return pauseMillis / 2 + random.nextLong(pauseMillis / 2 + 1);
    }

    /** Returns the number of consecutive rounds in which all addresses failed. */
    int rounds() {
        return failuresInRow / Math.max(1, candidates);
    }

    /** A process answered but knows no map. */
    void withoutMap(HostPort endpoint) {
        reachedWithoutMap = true;
        problems.put(endpoint, new RingKvException(ErrorCode.NOT_BOOTSTRAPPED, "The process has no shard map yet"));
    }

    /** A process without a map said what it waits for. */
    void waits(HostPort endpoint, RingKvException reason) {
        waits.put(endpoint, reason);
    }

    /** A process gave a map. */
    void succeeded() {
        failuresInRow = 0;
        reachedWithoutMap = false;
        problems.clear();
        waits.clear();
    }

    /** Returns an exception that explains why there is no map. */
    RingKvException explain() {
        for (RingKvException problem : problems.values()) {
            if (problem.code() == ErrorCode.WRONG_CLUSTER
                    || (problem.code() == ErrorCode.OPERATION_UNSUPPORTED && !FailureStatus.isOtherProtocol(problem))
                    || (!reachedWithoutMap && FailureStatus.isTlsMismatch(problem))) {
                return problem;
            }
        }
        if (!waits.isEmpty()) {
            return waits.values().iterator().next();
        }
        StringBuilder reasons = new StringBuilder();
        problems.forEach((endpoint, problem) -> reasons.append(reasons.isEmpty() ? "" : "; ")
                .append(endpoint)
                .append(": ")
                .append(
                        FailureStatus.isHttpPort(problem)
                                ? "this looks like an HTTP port"
                                : problem.details()
                                        .getOrDefault(
                                                FailureStatus.REASON,
                                                problem.code().name())));
        if (problems.size() >= Math.min(endpoints.size(), PROBLEMS_MAX)
                && problems.values().stream().allMatch(FailureStatus::isOtherProtocol)) {
            return failure(ErrorCode.MALFORMED_FRAME)
                    .sentence("None of the addresses " + endpoints + " is the client port of a server or manager")
                    .reason(reasons.toString())
                    .build();
        }
        ErrorCode code = reachedWithoutMap ? ErrorCode.NOT_BOOTSTRAPPED : ErrorCode.NO_ENDPOINT_REACHABLE;
        return failure(code)
                .sentence(
                        reachedWithoutMap
                                ? "None of the addresses " + endpoints + " has a shard map yet"
                                : "None of the addresses " + endpoints + " answers")
                .reason(reasons.toString())
                .build();
    }

    /** Starts an exception that suggests the client port if an address is an HTTP port. */
    private RingKvException.Builder failure(ErrorCode code) {
        RingKvException.Builder failure = RingKvException.builder(code);
        problems.forEach((endpoint, problem) -> {
            int clientPort = endpoint.port() - DEFAULT_HTTP_PORT_OFFSET;
            if (FailureStatus.isHttpPort(problem) && clientPort > 0) {
                failure.advice("Use the client port, which by default is the HTTP port minus "
                        + DEFAULT_HTTP_PORT_OFFSET + ": " + new HostPort(endpoint.host(), clientPort));
            }
        });
        return failure;
    }
}
