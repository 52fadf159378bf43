package io.ringkv.manager.recovery;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ServerLedger;
import io.ringkv.rpc.support.FailureStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the processes of a cluster, starting from any of their addresses, and reads the servers' ledgers. Blocks. */
final class ServerSurvey {
    private static final int CALLS_AT_ONCE = 64;

    private final RecoveryCalls calls;
    private final Set<String> asked = new HashSet<>();
    private final Map<String, String> failures = new TreeMap<>();
    private final SortedMap<ServerId, ServerLedger> ledgers = new TreeMap<>();
    private final Set<String> managers = new LinkedHashSet<>();
    private final boolean isClusterGiven;
    private @Nullable ClusterId cluster;
    private @Nullable ShardMap map;

    /** @param cluster null to take it from the processes that answer */
    ServerSurvey(RecoveryCalls calls, @Nullable ClusterId cluster) {
        this.calls = calls;
        this.cluster = cluster;
        this.isClusterGiven = cluster != null;
    }

    /**
     * Changes nothing on any server.
     *
     * @param seeds client addresses
     * @throws RingKvException {@code NO_ENDPOINT_REACHABLE} if no server answers
     */
    Survey read(Collection<String> seeds) {
        Set<String> wanted = new LinkedHashSet<>(seeds);
        while (!wanted.isEmpty()) {
            asked.addAll(wanted);
            Map<String, String> servers = new TreeMap<>();
            Set<String> managersBefore = Set.copyOf(managers);
            ask(wanted, calls::identify).forEach((address, identity) -> classify(address, identity, servers));
            ClusterId known = cluster;
            wanted = new LinkedHashSet<>();
            if (known != null) {
                ask(
                                servers.keySet(),
                                address -> calls.readLedger(Objects.requireNonNull(servers.get(address)), known, 0))
                        .values()
                        .forEach(this::add);
                fetchNewestMap(known);
                // A manager's map serves only to find servers.
                List<ShardMap> maps = new ArrayList<>(ask(
                                managers.stream()
                                        .filter(address -> !managersBefore.contains(address))
                                        .toList(),
                                address -> calls.shardMap(address, known))
                        .values());
                Stream.ofNullable(map).forEach(maps::add);
                wanted.addAll(maps.stream().flatMap(ServerSurvey::addressesIn).toList());
                wanted.removeAll(asked);
            }
        }
        if (cluster == null || ledgers.isEmpty()) {
            throw RingKvException.builder(ErrorCode.NO_ENDPOINT_REACHABLE)
                    .sentence("No server of the cluster answers, so the old managers cannot be fenced")
                    .reason(
                            failures.isEmpty()
                                    ? "Only managers answer"
                                    : failures.entrySet().stream()
                                            .map(failure -> failure.getKey() + ": " + failure.getValue())
                                            .collect(Collectors.joining("; ")))
                    .advice("Start the servers, and pass the client address of one with --endpoints")
                    .build();
        }
        return new Survey(cluster, map, ledgers, failures, findLeader(cluster));
    }

    /** The client addresses of the servers and managers in a map. */
    static Stream<String> addressesIn(ShardMap map) {
        return Stream.concat(
                map.servers().stream()
                        .filter(server -> server.state() != ServerState.REMOVED)
                        .map(ServerRecord::clientAddress),
                map.managers().stream().map(ManagerRecord::clientAddress));
    }

    private void classify(String address, ProcessIdentity identity, Map<String, String> servers) {
        ClusterId claimed = IdMessages.optionalClusterId(identity.getClusterId());
        cluster = cluster == null ? claimed : cluster;
        if (claimed == null) {
            failures.put(address, "the process there has not joined a cluster");
        } else if (!claimed.equals(cluster)) {
            // Only the first round is the operator's choice; later a foreign process may have taken over an address.
            if (!isClusterGiven && ledgers.isEmpty() && map == null) {
                throw new RingKvException(
                        ErrorCode.WRONG_CLUSTER,
                        "The endpoints belong to two clusters, " + cluster + " and " + claimed);
            }
            failures.put(address, "the process there belongs to cluster " + claimed + ", not to " + cluster);
        } else if (identity.hasServer()) {
            servers.put(address, identity.getServer().getPeerAddress());
        } else {
            managers.add(address);
        }
    }

    private void add(ServerLedger ledger) {
        ledgers.put(IdMessages.serverId(ledger.getServer().getServerId()), ledger);
    }

    private void fetchNewestMap(ClusterId known) {
        ServerLedger newest = ledgers.values().stream()
                .max(Comparator.comparingLong(ServerLedger::getRingEpoch))
                .orElse(null);
        if (newest != null && newest.getRingEpoch() > (map == null ? 0 : map.ringEpoch())) {
            String address = newest.getServer().getClientAddress();
            map = ask(List.of(address), client -> calls.shardMap(client, known)).get(address);
            if (map == null) {
                throw stoppedAnswering(newest, "");
            }
        }
    }

    /** One server is asked too, because it may reach managers that this host does not. */
    private @Nullable String findLeader(ClusterId known) {
        Set<String> witnesses = new LinkedHashSet<>(managers);
        witnesses.add(ledgers.values().iterator().next().getServer().getClientAddress());
        ByteString secret = ledgers.values().stream()
                .map(ServerLedger::getAccessRules)
                .max(Comparator.comparingLong(AccessRules::getVersion))
                .orElseThrow()
                .getMemberSecret();
        return ask(witnesses, address -> calls.status(address, known, secret)).entrySet().stream()
                .filter(status -> status.getValue().getComplete())
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    /**
     * Fences all servers that answered {@link #read}, and reads their ledgers again.
     *
     * @throws RingKvException if a server does not answer, or if another recovery has used this term
     */
    Survey fence(ClusterId known, long term) {
        Map<String, ServerLedger> before = new TreeMap<>();
        ledgers.values().forEach(ledger -> before.put(ledger.getServer().getClientAddress(), ledger));
        Map<String, ServerLedger> after = ask(
                before.keySet(),
                address -> calls.readLedger(
                        Objects.requireNonNull(before.get(address)).getServer().getPeerAddress(), known, term));
        before.forEach((address, earlier) -> {
            ServerLedger ledger = after.get(address);
            if (ledger == null
                    || ledger.getServer().getServerId() != earlier.getServer().getServerId()) {
                throw stoppedAnswering(earlier, ". Other servers may already reject the old managers");
            }
            if (ledger.getManagerTerm() >= term) {
                throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                        .sentence("Another recovery has just fenced server "
                                + ledger.getServer().getLabel())
                        .advice("Run one recovery at a time")
                        .build();
            }
            add(ledger);
        });
        fetchNewestMap(known);
        return new Survey(known, map, ledgers, failures, null);
    }

    private RingKvException stoppedAnswering(ServerLedger server, String consequence) {
        return RingKvException.builder(ErrorCode.UNAVAILABLE)
                .sentence("Server " + server.getServer().getLabel() + " has stopped answering")
                .reason(failures.getOrDefault(server.getServer().getClientAddress(), "Another process has its address"))
                .advice("Repeat the command" + consequence)
                .build();
    }

    /** Returns the replies by address, and records the failures. */
    private <T> Map<String, T> ask(Collection<String> addresses, Function<String, CompletableFuture<T>> call) {
        Map<String, T> replies = new LinkedHashMap<>();
        List<String> all = List.copyOf(addresses);
        for (int from = 0; from < all.size(); from += CALLS_AT_ONCE) {
            Map<String, CompletableFuture<T>> running = new LinkedHashMap<>();
            all.subList(from, Math.min(all.size(), from + CALLS_AT_ONCE))
                    .forEach(address -> running.put(address, call.apply(address)));
            running.forEach((address, reply) -> {
                try {
                    replies.put(address, reply.join());
                } catch (CompletionException e) {
                    failures.put(address, describe(FailureStatus.toException(e)));
                }
            });
        }
        return replies;
    }

    private static String describe(RingKvException failure) {
        if (failure.code() == ErrorCode.OPERATION_UNSUPPORTED) {
            return "it runs a release without recovery; restart it with this one";
        }
        boolean isUnanswered = failure.code() == ErrorCode.UNAVAILABLE || failure.code() == ErrorCode.OUTCOME_UNKNOWN;
        return isUnanswered ? "it does not answer" : String.valueOf(failure.getMessage());
    }
}
