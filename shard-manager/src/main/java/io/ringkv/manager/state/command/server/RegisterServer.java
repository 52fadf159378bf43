package io.ringkv.manager.state.command.server;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.RegisterServerCommand;
import io.ringkv.manager.proto.ServerRegisteredEvent;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.Refusal;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.ServerAddresses;
import io.ringkv.manager.state.StateMessages;
import io.ringkv.manager.state.command.RequestedCommand;
import java.util.List;
import java.util.Objects;

/**
 * Registers a server, for the first time or after a restart.
 *
 * @param server its identity, from its data directory
 * @param wantedLabel display name; empty to keep the present one, or to be given the next free of s1, s2, …
 * @param addresses where it is reached
 * @param zone failure domain; may be empty
 * @param version version of its software
 * @param levelHighest highest log level its software can apply
 */
public record RegisterServer(
        ServerId server, String wantedLabel, ServerAddresses addresses, String zone, String version, int levelHighest)
        implements RequestedCommand {

    private static final String LABEL_PREFIX = "s";

    /**
     * Checks what needs no state.
     *
     * @throws io.ringkv.common.error.RingKvException {@code INVALID_ARGUMENT} for a malformed label or zone
     * @throws IllegalArgumentException if the level is below 1
     */
    public RegisterServer {
        Objects.requireNonNull(server, "server");
        Objects.requireNonNull(addresses, "addresses");
        Objects.requireNonNull(version, "version");
        if (!wantedLabel.isEmpty()) {
            LimitChecks.checkLabel(wantedLabel);
        }
        if (!zone.isEmpty()) {
            LimitChecks.checkLabel(zone);
        }
        checkArgument(levelHighest >= 1, "level: %s (expected: 1 or more)", levelHighest);
    }

    /** The registration of a server, from the log or from a request. Throws like the constructor. */
    public static RegisterServer of(io.ringkv.rpc.ServerRecord server, String version, int levelHighest) {
        return new RegisterServer(
                IdMessages.serverId(server.getServerId()),
                server.getLabel(),
                new ServerAddresses(
                        server.getClientAddress(),
                        server.getPeerAddress(),
                        server.getRaftAddress(),
                        server.getHttpAddress()),
                server.getZone(),
                version,
                levelHighest);
    }

    @Override
    public Decision decide(ClusterState state) {
        if (!state.exists()) {
            return Decision.refuse(ErrorCode.NOT_BOOTSTRAPPED, "The cluster does not exist yet");
        }
        if (levelHighest < state.level()) {
            return new Decision(List.of(), Refusal.olderRelease("server", levelHighest, state.level()));
        }
        RegisteredServer known = state.servers().get(server);
        if (!wantedLabel.isEmpty() && state.isLabelTaken(wantedLabel, server)) {
            return Decision.refuse(
                    ErrorCode.LABEL_IN_USE,
                    "Label " + wantedLabel + " belongs to another server",
                    "If this is that server and its disk is not mounted, mount it and start again. If it"
                            + " lost its data, remove the old server first: ringkv server remove " + wantedLabel
                            + " --force. Otherwise choose another label, or omit the label to have one assigned.");
        }
        return known == null ? decideForNew(state) : decideForKnown(known, state.level());
    }

    private Decision decideForNew(ClusterState state) {
        long present = state.servers().values().stream()
                .filter(other -> other.record().state() != ServerState.REMOVED)
                .count();
        if (present >= ClusterSettings.MAX_SERVERS) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    "The cluster has " + present + " servers; the limit is " + ClusterSettings.MAX_SERVERS,
                    "Remove a server first.");
        }
        String label = wantedLabel.isEmpty() ? firstFreeLabel(state) : wantedLabel;
        return registered(RegisteredServer.of(record(label, ServerState.JOINING), version, levelHighest), true);
    }

    private Decision decideForKnown(RegisteredServer known, int level) {
        ServerRecord record = known.record();
        if (record.state() == ServerState.REMOVED) {
            return Decision.refuse(
                    ErrorCode.SERVER_REMOVED, "Server " + server + " (" + record.label() + ") was removed");
        }
        if (!Feature.ADDRESS_CHANGES.isActive(level) && !addresses.hasSameFixedAddressesAs(record)) {
            return Decision.refuse(
                    ErrorCode.ADDRESS_CHANGED,
                    "Server " + server + " (" + record.label() + ") is registered at "
                            + ServerAddresses.of(record).describe() + " but now advertises " + addresses.describe()
                            + "; a server's addresses cannot change");
        }
        RegisteredServer changed = new RegisteredServer(
                record(wantedLabel.isEmpty() ? record.label() : wantedLabel, record.state()),
                version,
                levelHighest,
                known.draining(),
                known.maintenance());
        if (changed.equals(known)) {
            return Decision.nothing();
        }
        return registered(changed, !changed.record().equals(record));
    }

    private static Decision registered(RegisteredServer server, boolean isPublished) {
        return Decision.of(ManagerEvent.newBuilder()
                .setServerRegistered(ServerRegisteredEvent.newBuilder()
                        .setServer(StateMessages.toMessage(server))
                        .setPublished(isPublished)));
    }

    private ServerRecord record(String label, ServerState state) {
        return new ServerRecord(
                server, label, addresses.client(), addresses.peer(), addresses.raft(), addresses.http(), zone, state);
    }

    private String firstFreeLabel(ClusterState state) {
        int number = 1;
        while (state.isLabelTaken(LABEL_PREFIX + number, server)) {
            number++;
        }
        return LABEL_PREFIX + number;
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setRegisterServer(RegisterServerCommand.newBuilder()
                .setServer(io.ringkv.rpc.ServerRecord.newBuilder()
                        .setServerId(server.value())
                        .setLabel(wantedLabel)
                        .setClientAddress(addresses.client())
                        .setPeerAddress(addresses.peer())
                        .setRaftAddress(addresses.raft())
                        .setHttpAddress(addresses.http())
                        .setZone(zone))
                .setVersion(version)
                .setLevelHighest(levelHighest));
    }
}
