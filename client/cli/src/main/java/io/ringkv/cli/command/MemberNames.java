package io.ringkv.cli.command;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerRecord;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.support.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Lets users name a server or manager by its address or host name. Before a {@link ClientCommand} runs, such a name in
 * an argument with the label {@link #SERVER} or {@link #MANAGER} is replaced by the member's label. This happens in the
 * client, so that host names mean what they mean to the user, and managers of every release understand the request.
 * Stateless.
 */
public final class MemberNames {
    /** The {@code paramLabel} of an argument that names a server. */
    public static final String SERVER = "SERVER";

    /** The {@code paramLabel} of an argument that names a manager. */
    public static final String MANAGER = "MANAGER";

    /** @param addresses the client address comes first */
    private record Member(String label, String id, boolean removed, List<HostPort> addresses) {
        boolean isPresentAs(String name) {
            return !removed && (label.equals(name) || id.equals(name));
        }
    }

    private MemberNames() {}

    static void resolve(CommandSpec command, Supplier<ClusterStatus> status) {
        for (ArgSpec argument : command.args()) {
            boolean isServer = argument.paramLabel().equals(SERVER);
            Object value = isServer || argument.paramLabel().equals(MANAGER) ? argument.getValue() : null;
            // A generated label needs no lookup.
            if (value instanceof String name && !name.isEmpty() && !name.matches(isServer ? "s[0-9]+" : "m[0-9]+")) {
                ClusterStatus known = status.get();
                argument.setValue(
                        isServer
                                ? resolve(name, servers(known), managers(known))
                                : resolve(name, managers(known), servers(known)));
            }
        }
    }

    /**
     * Finds a server that has not been removed by its label, id or address.
     *
     * @throws RingKvException if the address is malformed, or several servers have it
     */
    public static Optional<ServerStatus> findServer(String name, ClusterStatus status) {
        String wanted = resolve(name, servers(status), managers(status));
        return status.getServersList().stream()
                .filter(server -> member(server).isPresentAs(wanted))
                .findFirst();
    }

    /**
     * Leaves it to the command to report a name that matches nothing.
     *
     * @param others the members of the other kind, which may be part of the same nodes
     */
    private static String resolve(String name, List<Member> members, List<Member> others) {
        if (!name.contains(":")) {
            boolean isLabel = members.stream().anyMatch(member -> member.label.equals(name) || member.id.equals(name));
            return isLabel ? name : single(name, onHost(name, members, others));
        }
        HostPort address = HostPort.parse(name);
        List<Member> found = at(members, address::equals);
        if (found.stream().allMatch(Member::removed)) {
            found = at(members, known -> known.port() == address.port() && isSameHost(known.host(), address.host()));
        }
        return single(address.toString(), found);
    }

    /** Tries the label of a node's other part, then the advertised host with and without its domain, and then DNS. */
    private static List<Member> onHost(String name, List<Member> members, List<Member> others) {
        List<HostPort> nodes = others.stream()
                .filter(other -> other.isPresentAs(name))
                .flatMap(other -> other.addresses.stream().limit(1))
                .toList();
        List<Predicate<HostPort>> rules = List.of(
                nodes::contains,
                known -> known.host().equalsIgnoreCase(name),
                known -> !name.matches("[0-9]+")
                        && known.host().split("\\.", 2)[0].equalsIgnoreCase(name));
        for (Predicate<HostPort> rule : rules) {
            List<Member> found = at(members, rule);
            if (!found.isEmpty()) {
                return found;
            }
        }
        // Java would take a number for an IP address.
        List<InetAddress> wanted = members.isEmpty() || name.matches("[0-9]+") ? List.of() : lookUp(name);
        return wanted.isEmpty() ? List.of() : at(members, known -> !Collections.disjoint(wanted, lookUp(known.host())));
    }

    private static String single(String name, List<Member> found) {
        List<Member> present = found.stream().filter(member -> !member.removed).toList();
        if (present.size() > 1) {
            // A new server may have the address of a dead one, and a host may run several.
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence(name + " is the address of "
                            + present.stream().map(Member::label).sorted().collect(Collectors.joining(" and ")))
                    .advice("Name one of them by its label")
                    .build();
        }
        if (!present.isEmpty()) {
            Member member = present.get(0);
            return member.label.isEmpty() ? member.id : member.label;
        }
        // The label of a removed server may belong to another one by now.
        return found.isEmpty() ? name : found.get(0).id;
    }

    private static List<Member> at(List<Member> members, Predicate<HostPort> matches) {
        return members.stream()
                .filter(member -> member.addresses.stream().anyMatch(matches))
                .toList();
    }

    private static boolean isSameHost(String one, String other) {
        return one.equalsIgnoreCase(other) || !Collections.disjoint(lookUp(one), lookUp(other));
    }

    private static List<InetAddress> lookUp(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    private static List<Member> servers(ClusterStatus status) {
        return status.getServersList().stream().map(MemberNames::member).toList();
    }

    private static List<Member> managers(ClusterStatus status) {
        return status.getManagersList().stream()
                .map(ManagerStatus::getManager)
                .map(MemberNames::member)
                .toList();
    }

    private static Member member(ServerStatus status) {
        ServerRecord server = status.getServer();
        return new Member(
                server.getLabel(),
                new ServerId(server.getServerId()).toString(),
                server.getState() == ServerState.SERVER_STATE_REMOVED,
                addresses(
                        server.getClientAddress(),
                        server.getPeerAddress(),
                        server.getRaftAddress(),
                        status.getVitals().getHttpAddress()));
    }

    private static Member member(ManagerRecord manager) {
        return new Member(
                manager.getLabel(),
                new ManagerId(manager.getManagerId()).toString(),
                false,
                addresses(manager.getClientAddress(), manager.getPeerAddress(), manager.getRaftAddress()));
    }

    private static List<HostPort> addresses(String... texts) {
        return Stream.of(texts)
                .map(HostPort::parseOrNull)
                .filter(Objects::nonNull)
                .toList();
    }
}
