package io.ringkv.gateway.api;

import io.ringkv.auth.AccessControl;
import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Requirement;
import io.ringkv.client.KeyspaceInfo;
import io.ringkv.client.KeyspaceSettings;
import io.ringkv.client.Keyspaces;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.net.Failures;
import io.ringkv.metrics.KeyspaceGauges;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.rpc.PasswordHash;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The routes under {@code /v1/keyspaces}. They use the client of the process, so they check and audit their user
 * themselves.
 */
public final class KeyspaceRoutes {
    private static final String ONE = "/v1/keyspaces/{name}";
    private static final int PAGE_KEYSPACES = 1_000;

    private KeyspaceRoutes() {}

    private interface Action {
        CompletableFuture<Response> run(Keyspaces keyspaces, String name, Request request);
    }

    /** Adds the routes, which use a client that has all rights. */
    public static void addTo(Routes routes, Supplier<RingKvClient> member, AccessControl access) {
        Executor hashing = task -> {
            var unused = access.hash("", () -> {
                task.run();
                return PasswordHash.getDefaultInstance();
            });
        };
        Supplier<Keyspaces> keyspaces = () -> Keyspaces.of(member.get(), hashing);
        routes.add("GET", "/v1/keyspaces", request -> {
            requireAdmin(request, "HTTP GET /v1/keyspaces");
            return list(keyspaces.get(), request)
                    .whenCompleteAsync(
                            (response, failure) -> {}, request.login().loop());
        });
        add(
                routes,
                "GET",
                keyspaces,
                (all, name, request) -> existing(all, name).thenApply(found -> Response.json(200, describe(found))));
        add(
                routes,
                "PUT",
                keyspaces,
                (all, name, request) -> all.create(name, settingsOf(request))
                        .thenApply(made -> Response.json(made.isNew() ? 201 : 200, describe(made.keyspace()))));
        add(
                routes,
                "PATCH",
                keyspaces,
                (all, name, request) ->
                        all.update(name, settingsOf(request)).thenApply(found -> Response.json(200, describe(found))));
        add(
                routes,
                "DELETE",
                keyspaces,
                (all, name, request) ->
                        all.delete(name).thenApply(existed -> Response.json(200, Json.document("existed", existed))));
        routes.add(
                "GET",
                "/metrics/keyspaces/{name}",
                request -> existing(keyspaces.get(), request.decodedVariable().toUtf8())
                        .thenApplyAsync(KeyspaceRoutes::metrics, request.login().loop()));
    }

    private static void add(Routes routes, String method, Supplier<Keyspaces> keyspaces, Action action) {
        routes.add(method, ONE, request -> {
            requireAdmin(request, "HTTP " + method + " " + ONE);
            Fields.ofQuery(request).end();
            HttpApi.refuseConditions(request);
            String name = KeyspaceMessages.checkName(request.decodedVariable().toUtf8());
            Caller caller = request.login().caller();
            return action.run(keyspaces.get(), name, request)
                    .whenCompleteAsync(
                            (response, failure) -> {
                                if (!method.equals("GET") && caller.isSignedInUser()) {
                                    caller.auditCommand(
                                            null,
                                            "HTTP " + method + " keyspace " + name,
                                            failure == null
                                                    ? "OK"
                                                    : Failures.of(failure)
                                                            .code()
                                                            .name());
                                }
                            },
                            request.login().loop());
        });
    }

    private static void requireAdmin(Request request, String action) {
        request.login().require(action, rights -> rights.meets(Requirement.ADMIN), "the role admin");
    }

    private static CompletableFuture<KeyspaceInfo> existing(Keyspaces keyspaces, String name) {
        return keyspaces
                .get(name)
                .thenApply(found -> found.orElseThrow(() ->
                        new RingKvException(ErrorCode.KEYSPACE_NOT_FOUND, "The keyspace " + name + " does not exist")));
    }

    private static CompletableFuture<Response> list(Keyspaces keyspaces, Request request) {
        Fields query = Fields.ofQuery(request);
        String cursor = Objects.requireNonNullElse(query.text("cursor"), "");
        query.end();
        return keyspaces.list().thenApply(all -> {
            List<KeyspaceInfo> rest = all.stream()
                    .filter(each -> each.name().compareTo(cursor) > 0)
                    .toList();
            Map<String, Object> document = Json.document(
                    "keyspaces",
                    rest.stream()
                            .limit(PAGE_KEYSPACES)
                            .map(KeyspaceRoutes::describe)
                            .toList());
            document.put("total", all.size());
            document.put("more", rest.size() > PAGE_KEYSPACES);
            if (rest.size() > PAGE_KEYSPACES) {
                document.put("cursor", rest.get(PAGE_KEYSPACES - 1).name());
            }
            return Response.json(200, document);
        });
    }

    private static KeyspaceSettings settingsOf(Request request) {
        Fields fields = request.body().isEmpty() ? Fields.ofObject(Map.of()) : HttpApi.fieldsOf(request);
        KeyspaceSettings settings = KeyspaceSettings.defaults();
        settings = with(settings, fields.number("quotaBytes"), KeyspaceSettings::withQuotaBytes);
        settings = with(settings, fields.number("historyLimitBytes"), KeyspaceSettings::withHistoryLimitBytes);
        settings = with(settings, fields.number("maxTxnOps"), KeyspaceSettings::withMaxTxnOps);
        settings = with(settings, fields.number("maxRequestBytes"), KeyspaceSettings::withMaxRequestBytes);
        settings = with(settings, fields.number("maxRate"), KeyspaceSettings::withMaxRate);
        String password = fields.text("rootPassword");
        String hash = fields.text("rootPasswordHash");
        fields.end();
        if (password != null && hash != null) {
            throw Failures.invalid("Give only one of rootPassword and rootPasswordHash");
        }
        return with(
                with(settings, password, KeyspaceSettings::withRootPassword),
                hash,
                KeyspaceSettings::withRootPasswordHash);
    }

    private static <T> KeyspaceSettings with(
            KeyspaceSettings settings, @Nullable T value, BiFunction<KeyspaceSettings, T, KeyspaceSettings> setter) {
        return value == null ? settings : setter.apply(settings, value);
    }

    private static Map<String, Object> describe(KeyspaceInfo keyspace) {
        Map<String, Object> object = Json.document("name", keyspace.name());
        object.put("id", keyspace.id());
        object.put("state", keyspace.state());
        object.put("revision", keyspace.revision());
        object.put("compactedRevision", keyspace.compactedRevision());
        object.put("keys", keyspace.keys());
        object.put("leases", keyspace.leases());
        object.put("dataBytes", keyspace.dataBytes());
        object.put("quotaBytes", keyspace.quotaBytes());
        object.put("historyBytes", keyspace.historyBytes());
        object.put("historyLimitBytes", keyspace.historyLimitBytes());
        object.put("maxTxnOps", keyspace.maxTxnOps());
        object.put("maxRequestBytes", keyspace.maxRequestBytes());
        object.put("maxRate", keyspace.maxRate());
        return object;
    }

    private static Response metrics(KeyspaceInfo each) {
        KeyspaceGauges gauges = new KeyspaceGauges(
                each.name(),
                each.revision(),
                each.keys(),
                each.leases(),
                each.dataBytes(),
                each.quotaBytes(),
                each.historyBytes());
        return Response.of(
                200,
                ProcessMetrics.CONTENT_TYPE,
                ProcessMetrics.format(gauges::sample).getBytes(StandardCharsets.UTF_8));
    }
}
