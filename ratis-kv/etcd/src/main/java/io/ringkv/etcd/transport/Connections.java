package io.ringkv.etcd.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.gateway.http.HttpProtocol;
import io.ringkv.gateway.http.OriginCheck;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.net.GatewayConnection;
import io.ringkv.gateway.net.Protocol;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Sets up the connections of one port. Each starts as HTTP/1.1, and becomes gRPC if it begins with the preface of
 * HTTP/2. They share the port because JSON clients connect to the URLs of the member list.
 */
public final class Connections {
    private static final String PREFACE = "PRI ";

    /** The largest request of a keyspace, in base64 and with the names of its fields. */
    private static final long BODY_BYTES_MAX = 16 << 20;

    private final EtcdConnection.Server server;
    private final EtcdConnection.Port port;
    private final Methods methods;
    private final String version;
    private final OriginCheck origins;
    private final Executor worker;

    /** @param worker encodes large replies */
    public Connections(
            EtcdConnection.Server server,
            EtcdConnection.Port port,
            Methods methods,
            String version,
            OriginCheck origins,
            Executor worker) {
        this.server = server;
        this.port = port;
        this.methods = methods;
        this.version = version;
        this.origins = origins;
        this.worker = worker;
    }

    public Methods methods() {
        return methods;
    }

    public Protocol open(Channel channel) {
        EtcdConnection client = new EtcdConnection(server, port, channel);
        channel.pipeline().addLast(new ByteToMessageDecoder() {
            @Override
            protected void decode(ChannelHandlerContext context, ByteBuf input, List<Object> output) {
                if (input.readableBytes() < PREFACE.length()) {
                    return;
                }
                if (input.toString(input.readerIndex(), PREFACE.length(), StandardCharsets.US_ASCII)
                                .equals(PREFACE)
                        && context.pipeline().get(GatewayConnection.class).handOver()) {
                    context.pipeline()
                            .addAfter(
                                    context.name(), null, new GrpcConnection(channel, client, methods, worker).codec());
                }
                context.pipeline().remove(this);
            }
        });
        Login unusedLogin = new Login(server.access(), caller -> {
            throw new IllegalStateException("The etcd port has no native routes.");
        });
        // Parsing copies a body several times, so only a large heap takes the largest.
        long bodyBytesMax = Math.max(
                Json.REQUEST_BYTES_MAX,
                Math.min(BODY_BYTES_MAX, server.memory().pool().limit() / 4));
        return new HttpProtocol(routes(client, channel), origins, unusedLogin, server.clock(), bodyBytesMax);
    }

    private Routes routes(EtcdConnection client, Channel channel) {
        Routes routes = new Routes("This is the etcd port, which serves POST /v3/..., /version, /health and /metrics");
        for (String prefix : List.of("v3", "v3beta", "v3alpha")) {
            routes.addPublic("POST", "/" + prefix + "/{method}", request -> {
                try {
                    return new JsonCall(methods.ofJson(request.variable()), request, client, channel, worker)
                            .run(request.body());
                } catch (RuntimeException refusal) {
                    Response error = JsonMessages.error(EtcdError.statusOf(refusal));
                    CompletableFuture<Response> inTurn = new CompletableFuture<>();
                    var unused = client.refuseAtStart(null, () -> inTurn.complete(error));
                    return inTurn;
                }
            });
        }
        routes.getPublic(
                "/version",
                request -> Response.json(
                        200,
                        new TreeMap<>(
                                Map.of("etcdserver", version, "etcdcluster", version.replaceFirst("[0-9]+$", "0")))));
        new MonitoringRoutes(methods.cluster(), client).addTo(routes);
        return routes;
    }
}
