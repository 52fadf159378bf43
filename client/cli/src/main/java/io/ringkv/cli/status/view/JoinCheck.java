package io.ringkv.cli.status.view;

import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Checks whether a process that was just started has joined the cluster. Pure. */
public final class JoinCheck {
    private JoinCheck() {}

    /**
     * Returns why a process has not joined yet, or null if it has. A server must have sent a heartbeat since it
     * started, because after a quick restart the manager still lists it as active. A manager that is not a member
     * counts as joined: it is a standby.
     *
     * @param address the address that was probed
     * @param identity the process's reply, or empty if there was none
     */
    public static @Nullable String missing(String address, Optional<ProcessIdentity> identity, ClusterView view) {
        if (identity.isEmpty()) {
            return "no process answers at " + address;
        }
        if (identity.get().hasWaiting()) {
            return name(identity.get()) + " at " + address + " waits: "
                    + identity.get().getWaiting().getMessage().replaceFirst("\\.$", "");
        }
        if (!view.status().getComplete()) {
            return name(identity.get()) + " answers at " + address + ", but there is no manager leader";
        }
        return identity.get().hasServer()
                ? missingOfServer(identity.get(), view)
                : missingOfManager(identity.get(), view);
    }

    private static @Nullable String missingOfServer(ProcessIdentity identity, ClusterView view) {
        Optional<ServerStatus> known = view.status().getServersList().stream()
                .filter(server ->
                        server.getServer().getServerId() == identity.getServer().getServerId())
                .findFirst();
        if (known.isEmpty()) {
            return name(identity) + " is not registered yet";
        }
        ServerState state = known.get().getServer().getState();
        if (state != ServerState.SERVER_STATE_ACTIVE && state != ServerState.SERVER_STATE_DRAINING) {
            return name(identity) + " is " + ClusterView.state(state);
        }
        if (known.get().getVitals().getStarting()) {
            return name(identity) + " is still starting";
        }
        boolean hasSentHeartbeat = known.get().hasHeartbeatAgeMillis()
                && known.get().getHeartbeatAgeMillis() <= identity.getUptimeMillis();
        return hasSentHeartbeat
                ? null
                : "the manager has received no heartbeat from " + name(identity) + " since it started";
    }

    private static @Nullable String missingOfManager(ProcessIdentity identity, ClusterView view) {
        for (ManagerStatus member : view.managers()) {
            if (member.getManager().getManagerId() == identity.getManager().getManagerId()) {
                return member.getLeader() || member.getReachable()
                        ? null
                        : name(identity) + " is not reachable from the manager leader";
            }
        }
        return null;
    }

    private static String name(ProcessIdentity identity) {
        return identity.hasServer()
                ? "server " + identity.getServer().getLabel()
                : "manager " + identity.getManager().getLabel();
    }
}
