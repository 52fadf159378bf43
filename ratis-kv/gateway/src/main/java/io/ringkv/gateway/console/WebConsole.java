package io.ringkv.gateway.console;

import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.auth.rules.Rights;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.gateway.net.Failures;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.PastTrafficQuestion;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.RingHistoryQuestion;
import io.ringkv.support.replica.KeyReplica;
import io.ringkv.support.replica.ReplicaReader;
import io.ringkv.support.rpc.ChannelCache;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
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
            "events.js",
            "format.js",
            "icon.svg",
            "keys.js",
            "keyspaces.js",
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

    /** The status does not wait longer for what only adds to it. */
    private static final Duration EXTRAS_TIMEOUT = Duration.ofSeconds(2);

    private static final Question EVENTS = Question.newBuilder()
            .setRingHistory(RingHistoryQuestion.newBuilder()
                    .setLimit(50)
                    .setUnpublished(true)
                    .setSummary(true))
            .build();
    private static final Question PAST_TRAFFIC = Question.newBuilder()
            .setPastTraffic(PastTrafficQuestion.getDefaultInstance())
            .build();

    private final Supplier<RingKvClient> member;
    private final ChannelCache channels;
    private final Supplier<String> label;
    private final InstantSource wallClock;
    private final Map<String, CompletableFuture<Response>> statusByUser = new HashMap<>();

    private WebConsole(
            Supplier<RingKvClient> member, ChannelCache channels, Supplier<String> label, InstantSource wallClock) {
        this.member = member;
        this.channels = channels;
        this.label = label;
        this.wallClock = wallClock;
    }

    /**
     * Adds the console's routes.
     *
     * @param member the client of this process, for what a user may see but not ask for
     * @param channels of this process as a member, for reading replicas on behalf of a user
     * @param label of this process
     * @param wallClock measures the lag of a mirror that no process reports
     */
    public static void add(
            Routes routes,
            Supplier<RingKvClient> member,
            ChannelCache channels,
            Supplier<String> label,
            InstantSource wallClock) {
        WebConsole console = new WebConsole(member, channels, label, wallClock);
        routes.getPublic("/", request -> file("index.html").with("Content-Security-Policy", POLICY));
        FILES.forEach(name -> routes.getPublic("/console/" + name, request -> file(name)));
        routes.add("GET", "/console/cluster", console::status);
        routes.add("GET", "/console/key", console::key);
        KeyRoutes.addTo(routes, member);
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
        Rights rights = request.login().require("HTTP GET /console/cluster");
        boolean withPast = request.parameters().containsKey("past");
        return statusByUser
                .computeIfAbsent(
                        withPast + " " + rights.user(),
                        first -> request.login()
                                .client()
                                .status(READ)
                                .thenCompose(status -> document(status, rights, withPast)))
                .whenCompleteAsync((response, failure) -> {}, request.login().loop());
    }

    /**
     * The events are for admins, like {@code ring history}. The past traffic holds only what earlier statuses have
     * shown.
     */
    private CompletableFuture<Response> document(ClusterStatus status, Rights rights, boolean withPast) {
        return ask(EVENTS, status.getComplete() && rights.meets(Requirement.ADMIN))
                .thenCombine(ask(PAST_TRAFFIC, status.getComplete() && withPast), (events, past) -> {
                    ClusterDocument document = new ClusterDocument(status, wallClock.millis());
                    Map<String, Object> tree = new HashMap<>(document.tree(label.get()));
                    tree.put("user", rights.user());
                    tree.put("isAdmin", rights.meets(Requirement.ADMIN));
                    if (events.hasRingHistory()) {
                        tree.put("events", document.events(events.getRingHistory()));
                    }
                    if (past.hasPastTraffic()) {
                        tree.put("past", document.past(past.getPastTraffic()));
                    }
                    return Response.json(200, tree);
                });
    }

    /** The answer is empty if it is not wanted, or if the manager does not give it. */
    private CompletableFuture<Answer> ask(Question question, boolean isWanted) {
        return isWanted
                ? member.get()
                        .admin()
                        .ask(question, EXTRAS_TIMEOUT)
                        .exceptionally(failure -> Answer.getDefaultInstance())
                : CompletableFuture.completedFuture(Answer.getDefaultInstance());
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
