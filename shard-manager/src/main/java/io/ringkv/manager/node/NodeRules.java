package io.ringkv.manager.node;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.membership.roster.RosterPolicy.Staffing;
import io.ringkv.manager.membership.roster.Tolerance;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Refusal;
import io.ringkv.manager.state.RegisteredServer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks what a change of a server does to the manager of its node.
 *
 * <p>Invariant: the removal of a server, which ends its node, never costs the manager group a member that answers. A
 * drain takes the node out of the group first, and the removal is refused until then.
 */
public final class NodeRules {
    private final ClusterState state;
    private final Predicate<ManagerId> answers;

    /** @param answers whether a member answers the leader */
    public NodeRules(ClusterState state, Predicate<ManagerId> answers) {
        this.state = state;
        this.answers = answers;
    }

    public ClusterState state() {
        return state;
    }

    /** Who has to leave the group, and how many members the remaining nodes can supply. */
    public Staffing staffing() {
        ManagerRoster roster = state.managers();
        Set<ManagerId> leaving = Stream.concat(roster.members().stream(), roster.standbys().stream())
                .filter(this::isLeaving)
                .map(ManagerRecord::id)
                .collect(Collectors.toUnmodifiableSet());
        List<ManagerRecord> staying = roster.members().stream()
                .filter(member -> !leaving.contains(member.id()))
                .toList();
        boolean hasSeparateManagers = Stream.concat(staying.stream(), roster.standbys().stream())
                .anyMatch(manager ->
                        NodePolicy.serverOf(state, manager).isEmpty() && !NodePolicy.isOfRemovedNode(state, manager));
        int nodes = (int) state.servers().values().stream()
                .filter(server -> server.isPresent() && !server.draining())
                .count();
        if (hasSeparateManagers || nodes >= roster.wanted()) {
            return new Staffing(leaving, roster.wanted());
        }
        // A second member would tolerate no failure either, and the group would then depend on both nodes.
        int odd = Math.max(1, nodes % 2 == 0 ? nodes - 1 : nodes);
        return new Staffing(leaving, Math.min(roster.wanted(), Math.max(staying.size(), odd)));
    }

    /**
     * A manager that answers at the address of a removed server belongs to the node that is about to replace that
     * server.
     */
    private boolean isLeaving(ManagerRecord manager) {
        return NodePolicy.serverOf(state, manager)
                .map(RegisteredServer::draining)
                .orElseGet(() -> NodePolicy.isOfRemovedNode(state, manager) && !answers.test(manager.id()));
    }

    /** Why the manager group could not do without the node of this server; null if it can. */
    public @Nullable Refusal againstDraining(ServerId server) {
        ManagerRecord member = managerOf(server, state.managers().members());
        if (member == null || hasSuccessor(member)) {
            return null;
        }
        List<ManagerRecord> staying =
                others(member).stream().filter(other -> !isLeaving(other)).toList();
        if (staying.isEmpty()) {
            return new Refusal(
                    ErrorCode.SAFETY_REFUSED,
                    "Node " + state.labelOf(server) + " has the last manager, and no other node can take its place",
                    "Add a node first: ringkv node --join " + member.clientAddress() + ".");
        }
        return answering(staying) < Tolerance.majority(staying.size()) ? noMajority(server, staying) : null;
    }

    /** Why the server must not be removed yet; null if the manager group does not need its node. */
    public @Nullable Refusal againstRemoving(ServerId server) {
        ManagerRoster roster = state.managers();
        ManagerRecord member = managerOf(server, roster.members());
        ManagerRecord standby = managerOf(server, roster.standbys());
        if (member == null && (standby == null || !mayBePromoted(standby))) {
            return null;
        }
        if (member != null && state.stateOf(server) == ServerState.DOWN && !answers.test(member.id())) {
            return answering(others(member))
                            < Tolerance.majority(roster.members().size())
                    ? noMajority(server, others(member))
                    : null;
        }
        String name = state.labelOf(server);
        Refusal refusal = againstDraining(server);
        if (refusal != null) {
            return refusal;
        }
        // Clients retry UNAVAILABLE, and the manager of a draining node leaves within seconds.
        return state.requireServer(server).draining()
                ? new Refusal(
                        ErrorCode.UNAVAILABLE,
                        "Node " + name + " has not left the manager group yet",
                        "Wait for that: ringkv node drain " + name + " --wait.")
                : new Refusal(
                        ErrorCode.SAFETY_REFUSED,
                        "Node " + name + (member == null ? " is about to become" : " is")
                                + " a member of the manager group",
                        "Drain it first: ringkv node drain " + name + " --wait; then remove it.");
    }

    /** What a drain does to the manager group, as whole sentences. */
    public List<String> effectsOfDraining(ServerId server) {
        ManagerRecord member = managerOf(server, state.managers().members());
        if (member == null) {
            return List.of();
        }
        long staying =
                others(member).stream().filter(other -> !isLeaving(other)).count();
        String leaves = "Node " + state.labelOf(server) + " leaves the manager group";
        if (hasSuccessor(member)) {
            return List.of(leaves + ", and a standby can take its place.");
        }
        return List.of(leaves + ", which then has " + staying + (staying == 1 ? " member" : " members")
                + (staying < 3 ? " and survives no failure." : "."));
    }

    /** Warns if the manager group has no majority while the node of this server is stopped. */
    public List<String> effectsOfStopping(ServerId server) {
        ManagerRecord member = managerOf(server, state.managers().members());
        return member == null
                        || answering(others(member))
                                >= Tolerance.majority(state.managers().members().size())
                ? List.of()
                : List.of("While node " + state.labelOf(server)
                        + " is stopped, the manager group has no majority, so nothing is repaired or changed.");
    }

    private boolean mayBePromoted(ManagerRecord standby) {
        Staffing staffing = staffing();
        return state.managers().isChanging(standby.id())
                || (!isLeaving(standby)
                        && isAvailable(standby)
                        && staffing.staying(state.managers()) < staffing.wanted());
    }

    private boolean hasSuccessor(ManagerRecord member) {
        return state.managers().standbys().stream()
                .anyMatch(standby -> !standby.clientAddress().equals(member.clientAddress()) && isAvailable(standby));
    }

    private boolean isAvailable(ManagerRecord standby) {
        return NodePolicy.serverOf(state, standby)
                .map(RegisteredServer::isUsable)
                .orElseGet(() -> !NodePolicy.isOfRemovedNode(state, standby));
    }

    private Refusal noMajority(ServerId server, List<ManagerRecord> remaining) {
        String silent = remaining.stream()
                .filter(member -> !answers.test(member.id()))
                .map(member -> NodePolicy.serverOf(state, member)
                        .map(node -> node.record().label())
                        .orElse(member.label()))
                .collect(Collectors.joining(", "));
        return new Refusal(
                ErrorCode.SAFETY_REFUSED,
                "Without node " + state.labelOf(server) + " the manager group would have no majority; no answer from "
                        + silent,
                "Bring back what does not answer, or remove that first.");
    }

    private @Nullable ManagerRecord managerOf(ServerId server, List<ManagerRecord> managers) {
        Optional<ServerId> wanted = Optional.of(server);
        return managers.stream()
                .filter(manager -> NodePolicy.serverOf(state, manager)
                        .map(node -> node.record().id())
                        .equals(wanted))
                .findFirst()
                .orElse(null);
    }

    private List<ManagerRecord> others(ManagerRecord member) {
        return state.managers().members().stream()
                .filter(other -> !other.equals(member))
                .toList();
    }

    private long answering(List<ManagerRecord> members) {
        return members.stream().filter(member -> answers.test(member.id())).count();
    }
}
