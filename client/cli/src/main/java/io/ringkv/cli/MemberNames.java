package io.ringkv.cli;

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
 * Lets users name a server or manager by its address. Before a {@link ClientCommand} runs, an address in an argument
 * with the label {@link #SERVER} or {@link #MANAGER} is replaced by the member's label. This happens in the client, so
 * that host names mean what they mean to the user, and managers of every release understand the request. Stateless.
 */
public final class MemberNames {
    /** The {@code paramLabel} of an argument that names a server. */
    public static final String SERVER = "SERVER";

    /** The {@code paramLabel} of an argument that names a manager. */
    public static final String MANAGER = "MANAGER";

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
            if (value instanceof String name && mayBeAddress(name)) {
                argument.setValue(resolve(name, isServer ? servers(status.get()) : managers(status.get())));
            }
        }
    }

    /**
     * Finds a server that has not been removed by its label, id or address.
     *
     * @throws RingKvException if the address is malformed, or several servers have it
     */
    public static Optional<ServerStatus> findServer(String name, ClusterStatus status) {
        String wanted = mayBeAddress(name) ? resolve(name, servers(status)) : name;
        return status.getServersList().stream()
                .filter(server -> member(server).isPresentAs(wanted))
                .findFirst();
    }

    private static boolean mayBeAddress(String name) {
        return name.contains(":") || name.contains(".");
    }

    /** Leaves it to the command to report a name that matches nothing. */
    private static String resolve(String name, List<Member> members) {
        if (!name.contains(":")) {
            boolean isLabel = members.stream().anyMatch(member -> member.label.equals(name));
            return isLabel
                    ? name
                    : single(name, at(members, known -> known.host().equalsIgnoreCase(name)));
        }
        HostPort address = HostPort.parse(name);
        List<Member> found = at(members, address::equals);
        if (found.stream().allMatch(Member::removed)) {
            found = at(members, known -> known.port() == address.port() && isSameHost(known.host(), address.host()));
        }
        return single(address.toString(), found);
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
        try {
            return one.equalsIgnoreCase(other)
                    || !Collections.disjoint(
                            List.of(InetAddress.getAllByName(one)), List.of(InetAddress.getAllByName(other)));
        } catch (UnknownHostException e) {
            return false;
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
