package io.ringkv.server.frontend.service;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.Hello;
import io.ringkv.rpc.ProtocolRange;
import io.ringkv.rpc.Welcome;
import io.ringkv.server.frontend.FrontendSettings;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.RequestHeader;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Validates the hello frame of a stream and negotiates the protocol version. Thread-safe. */
final class Handshake {
    /** Protocol versions this release speaks. */
    static final int PROTOCOL_LOWEST = 1;

    static final int PROTOCOL_HIGHEST = 1;

    private final Supplier<@Nullable ClusterId> cluster;
    private final ServerId server;
    private final String software;
    private final FrontendSettings settings;
    private final LongSupplier ringEpochs;

    /**
     * @param cluster cluster this server belongs to, null before it has joined one
     * @param software name and version, for the other side's log
     * @param ringEpochs newest ring epoch known
     */
    Handshake(
            Supplier<@Nullable ClusterId> cluster,
            ServerId server,
            String software,
            FrontendSettings settings,
            LongSupplier ringEpochs) {
        this.cluster = cluster;
        this.server = server;
        this.software = software;
        this.settings = settings;
        this.ringEpochs = ringEpochs;
    }

    /** Newest ring epoch known here. */
    long ringEpoch() {
        return ringEpochs.getAsLong();
    }

    /** Why this client is rejected; null if it is admitted. */
    @Nullable
    Refusal check(Hello hello) {
        Refusal wrongCluster = checkCluster(hello.getClusterId());
        if (wrongCluster != null) {
            return wrongCluster;
        }
        if (hello.getServerId() != 0 && hello.getServerId() != server.value()) {
            return Refusal.of(
                    ErrorCode.WRONG_SERVER,
                    "The client expects server " + new ServerId(hello.getServerId()) + "; this is " + server);
        }
        if (chosenProtocol(hello.getProtocol()) == 0) {
            return Refusal.of(
                    ErrorCode.PROTOCOL_UNSUPPORTED,
                    "The client speaks protocol "
                            + Integer.toUnsignedString(hello.getProtocol().getLowest()) + " to "
                            + Integer.toUnsignedString(hello.getProtocol().getHighest()) + ", this server "
                            + PROTOCOL_LOWEST + " to " + PROTOCOL_HIGHEST);
        }
        int idBytes = hello.getClientId().size();
        if (idBytes != 0 && idBytes != RequestHeader.CLIENT_ID_BYTES) {
            return Refusal.of(
                    ErrorCode.INVALID_ARGUMENT,
                    "The client id has " + idBytes + " bytes; expected " + RequestHeader.CLIENT_ID_BYTES);
        }
        return null;
    }

    /** Why a client that expects this cluster is rejected; null if it is admitted. An empty id means first contact. */
    @Nullable
    Refusal checkCluster(ByteString named) {
        ClusterId own = cluster.get();
        if (own == null) {
            return Refusal.of(ErrorCode.NOT_BOOTSTRAPPED, "This server does not belong to a cluster yet");
        }
        if (!named.isEmpty() && !named.equals(IdMessages.toBytes(own))) {
            return Refusal.of(
                    ErrorCode.WRONG_CLUSTER,
                    "The client expects cluster " + text(named) + "; this server belongs to " + own);
        }
        return null;
    }

    Welcome welcome(Hello hello) {
        ClusterId own = cluster.get();
        return Welcome.newBuilder()
                .setClusterId(own == null ? ByteString.EMPTY : IdMessages.toBytes(own))
                .setServerId(server.value())
                .setProtocol(chosenProtocol(hello.getProtocol()))
                .setSoftware(software)
                .setCreditBytes(settings.streamCreditBytes())
                .setHeartbeatMillis(settings.heartbeatMillis())
                .setRingEpoch(ringEpoch())
                .build();
    }

    /** The highest version both speak; 0 when there is none. */
    private static int chosenProtocol(ProtocolRange range) {
        int chosen = Integer.compareUnsigned(range.getHighest(), PROTOCOL_HIGHEST) < 0
                ? range.getHighest()
                : PROTOCOL_HIGHEST;
        boolean common = chosen >= PROTOCOL_LOWEST && Integer.compareUnsigned(chosen, range.getLowest()) >= 0;
        return common ? chosen : 0;
    }

    private static String text(ByteString id) {
        try {
            return IdMessages.clusterId(id).toString();
        } catch (RuntimeException e) {
            return "with an id of " + id.size() + " bytes";
        }
    }
}
