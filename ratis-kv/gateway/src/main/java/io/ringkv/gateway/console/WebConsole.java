package io.ringkv.gateway.console;

import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.replica.KeyReplica;
import io.ringkv.client.replica.ReplicaReader;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.gateway.net.Failures;
import io.ringkv.rpc.support.ChannelCache;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Serves the web console: its files, and the JSON documents that it uses. The documents are not API; {@code api.js}
 * describes them. Thread-safe.
 */
public final class WebConsole {

    /** Only the console's own files may be loaded, and the browser refuses to parse any string as markup or script. */
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
            + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'; trusted-types 'none'";

    private static final List<String> FILES = List.of(
            "api.js",
            "charts.js",
            "colors.js",
            "console.css",
            "dom.js",
            "editor.js",
            "format.js",
            "icon.svg",
            "keys.js",
            "leases.js",
            "lookup.js",
            "main.js",
            "members.js",
            "rates.js",
            "ring.js",
            "shards.js",
            "signin.js");

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "svg", "image/svg+xml");

    private static final Map<String, Response> LOADED = new ConcurrentHashMap<>();
    private static final ReadOptions READ = ReadOptions.defaults().withTimeout(Duration.ofSeconds(5));

    private final ChannelCache channels;
    private final Supplier<String> label;
    private final Map<String, CompletableFuture<Response>> statusByUser = new HashMap<>();

    private WebConsole(ChannelCache channels, Supplier<String> label) {
        this.channels = channels;
        this.label = label;
    }

    /**
     * Adds the console's routes.
     *
     * @param channels of this process as a member, for reading replicas on behalf of a user
     * @param label of this process
     */
    public static void add(Routes routes, ChannelCache channels, Supplier<String> label) {
        WebConsole console = new WebConsole(channels, label);
        routes.getPublic("/", request -> file("index.html").with("Content-Security-Policy", POLICY));
        FILES.forEach(name -> routes.getPublic("/console/" + name, request -> file(name)));
        routes.add("GET", "/console/cluster", console::status);
        routes.add("GET", "/console/key", console::key);
        KeyRoutes.addTo(routes);
    }

    private static Response file(String name) {
        return LOADED.computeIfAbsent(name, first -> {
            String type = Objects.requireNonNull(TYPES.get(name.substring(name.indexOf('.') + 1)), name);
            try (InputStream in = Objects.requireNonNull(WebConsole.class.getResourceAsStream(name), name)) {
                return Response.of(200, type, in.readAllBytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** All open pages of one user share one request to the manager at a time. */
    private synchronized CompletableFuture<Response> status(Request request) {
        statusByUser.values().removeIf(CompletableFuture::isDone);
        return statusByUser
                .computeIfAbsent(
                        request.login().require("HTTP GET /console/cluster").user(),
                        user -> request.login().client().status(READ).thenApply(status -> {
                            Map<String, Object> tree = new HashMap<>(new ClusterDocument(status).tree(label.get()));
                            tree.put("user", user);
                            return Response.json(200, tree);
                        }))
                .whenCompleteAsync((response, failure) -> {}, request.login().loop());
    }

    private CompletableFuture<Response> key(Request request) {
        Bytes key = request.parameters().get("key");
        if (key == null) {
            throw Failures.invalid("The parameter key is missing");
        }
        LimitChecks.checkKeyLength(key.size());
        return request.login().client().shardMap().thenCompose(map -> lookUp(request, map, key));
    }

    private CompletableFuture<Response> lookUp(Request request, ShardMap map, Bytes key) {
        ClientInterceptor asUser = request.login().caller().forwarding();
        ReplicaReader reader = new ReplicaReader(
                address -> ClientInterceptors.intercept(channels.to(address), asUser), map, READ.timeout());
        ShardRecord shard = reader.shardOf(key);
        request.memory().need((shard.voters().size() + 1L) * Limits.MAX_VALUE_BYTES);
        CompletableFuture<List<KeyReplica>> replicas = reader.lookUp(key);
        // The replicas are worth seeing above all when the shard cannot answer.
        return request.login()
                .client()
                .get(key, READ)
                .handle((result, failure) -> {
                    if (failure != null && Failures.of(failure).family() == ErrorFamily.FORBIDDEN) {
                        throw Failures.of(failure);
                    }
                    return failure == null ? KeyDocument.of(result) : KeyDocument.of(Failures.of(failure));
                })
                .thenCombine(replicas, (read, found) -> Response.json(200, read.tree(key, shard.id(), found)));
    }
}
