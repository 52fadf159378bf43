package io.ringkv.gateway.api;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.http.Handler;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.kv.Write;
import io.ringkv.gateway.net.Failures;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The routes under {@code /v1/}, and the OpenAPI document that describes them. */
public final class HttpApi {
    private HttpApi() {}

    /** Adds the routes. */
    public static void addTo(Routes routes, long heapBytes) {
        routes.add("GET", "/v1/kv/{key}", HttpApi::get);
        routes.add("PUT", "/v1/kv/{key}", HttpApi::put);
        // The method of curl -d.
        routes.add("POST", "/v1/kv/{key}", HttpApi::put);
        routes.add("DELETE", "/v1/kv/{key}", HttpApi::delete);
        routes.add("POST", "/v1/increment/{key}", HttpApi::increment);
        routes.add("POST", "/v1/batch", HttpApi::batch);
        routes.add("POST", "/v1/txn", HttpApi::transaction);
        routes.add("DELETE", "/v1/prefix/{prefix}", withPath("prefix", JsonRanges::deletePrefix));
        routes.add("GET", "/v1/history/{key}", withPath("key", JsonHistory::history));
        routes.add("GET", "/v1/watch/{key}", new WatchRoute(heapBytes));
        routes.add("GET", "/v1/ttl/{key}", withPath("key", JsonLeases::ttl));
        routes.add("POST", "/v1/leases", HttpApi::grant);
        routes.add("GET", "/v1/leases", request -> run(request, Fields.ofQuery(request), JsonLeases::list));
        routes.add("PUT", "/v1/leases/{lease}", withPath("lease", JsonLeases::renew));
        routes.add("DELETE", "/v1/leases/{lease}", withPath("lease", JsonLeases::revoke));
        routes.add("GET", "/v1/scan", HttpApi::scan);
        routes.add("GET", "/v1/count", request -> run(request, Fields.ofQuery(request), JsonRanges::count));
        routes.add("POST", "/v1/snapshots", HttpApi::openSnapshot);
        routes.add("PUT", "/v1/snapshots/{snapshot}", withPath("snapshot", JsonRanges::renewSnapshot));
        routes.add("DELETE", "/v1/snapshots/{snapshot}", withPath("snapshot", JsonRanges::closeSnapshot));
        routes.add("GET", "/v1/status", HttpApi::status);
        routes.getPublic("/openapi.json", request -> Response.of(200, "application/json", openApi()));
    }

    private static byte[] openApi() {
        try (InputStream in = Objects.requireNonNull(HttpApi.class.getResourceAsStream("openapi.json"))) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Response ok(Map<String, Object> document) {
        return Response.json(200, document);
    }

    /** A route whose variable is the argument with this name. */
    private static Handler withPath(String name, BiFunction<Fields, Store, ApiOperation> reader) {
        return request -> run(request, Fields.ofQuery(request).with(name, request.decodedVariable()), reader);
    }

    private static CompletableFuture<Response> run(
            Request request, Fields fields, BiFunction<Fields, Store, ApiOperation> reader) {
        refuseConditions(request);
        ApiOperation operation = reader.apply(fields, request.store());
        fields.end();
        if (!operation.isRead() && idempotencyKeyOf(request) != null) {
            throw Failures.invalid("Idempotency-Key applies only to /v1/kv/, /v1/increment/ and /v1/batch");
        }
        return operation.action().apply(request.memory()).thenApply(HttpApi::ok);
    }

    private static CompletableFuture<Response> transaction(Request request) {
        if (idempotencyKeyOf(request) != null) {
            throw JsonTransaction.idempotencyRefusal();
        }
        Fields.ofQuery(request).end();
        return run(request, fieldsOf(request), JsonTransaction::of);
    }

    private static CompletableFuture<Response> openSnapshot(Request request) {
        Fields.ofQuery(request).end();
        return run(request, fieldsOf(request), JsonRanges::openSnapshot);
    }

    /** The TTL is a parameter or a field of the body. */
    private static CompletableFuture<Response> grant(Request request) {
        Fields fields = Fields.ofQuery(request);
        if (!request.body().isEmpty()) {
            fields.end();
            fields = fieldsOf(request);
        }
        return run(request, fields, JsonLeases::grant);
    }

    private static CompletableFuture<Response> get(Request request) {
        Fields query = Fields.ofQuery(request);
        Supplier<CompletableFuture<KeyValue>> read =
                new JsonApi(request.store()).getOf(request.decodedVariable(), query);
        query.end();
        Preconditions conditions = Preconditions.of(request);
        return read.get().thenApply(entry -> {
            if (!conditions.matchHolds(Optional.of(entry))) {
                return Response.error(412, conditions.failure(Optional.of(entry)));
            }
            // As a download, so that a browser never renders a value.
            Response response = conditions.hold(Optional.of(entry))
                    ? Response.of(200, "application/octet-stream", entry.value().toByteArray())
                            .with("Content-Disposition", "attachment")
                    : new Response(304, Map.of(), new byte[0]);
            return response.with("ETag", Preconditions.tagOf(entry.modRevision()))
                    .with("RingKV-Create-Revision", Long.toString(entry.createRevision()))
                    .with("RingKV-Version", Long.toString(entry.version()));
        });
    }

    private static CompletableFuture<Response> put(Request request) {
        Fields query = Fields.ofQuery(request);
        Write write = Write.put(request.decodedVariable(), bodyOf(request)).expiring(JsonLeases.expiryOf(query));
        query.end();
        return change(request, write);
    }

    private static CompletableFuture<Response> delete(Request request) {
        Fields.ofQuery(request).end();
        return change(request, Write.delete(request.decodedVariable()));
    }

    private static CompletableFuture<Response> change(Request request, Write write) {
        Preconditions conditions = Preconditions.of(request);
        Expectation expectation = conditions.expectation();
        String once = idempotencyKeyOf(request);
        CompletableFuture<Store.Written> written;
        if (expectation != null || conditions.isEmpty()) {
            written = request.store().write(write.expecting(expectation), once);
        } else if (once == null) {
            written = request.store()
                    .update(write, conditions::hold)
                    .thenApply(updated -> updated.written().orElseThrow(() -> conditions.failure(updated.before())));
        } else {
            throw Failures.invalid(
                    "With an Idempotency-Key, the condition must be If-Match with one ETag, or If-None-Match: *");
        }
        return written.handle((result, failure) -> {
            if (failure == null) {
                return responseOf(write, result);
            }
            RingKvException reason = Failures.of(failure);
            return reason.family() == ErrorFamily.CONDITION_FAILED
                    ? Response.error(412, reason)
                    : Response.error(reason);
        });
    }

    private static Response responseOf(Write write, Store.Written written) {
        Response response = ok(JsonKeys.describe(write, written));
        return write.kind() == Write.Kind.DELETE
                ? response
                : response.with("ETag", Preconditions.tagOf(written.revision()));
    }

    /** The delta is a parameter, the body, or a field of the body. */
    private static CompletableFuture<Response> increment(Request request) {
        refuseConditions(request);
        Fields fields = Fields.ofQuery(request);
        String body = bodyOf(request).toUtf8().strip();
        if (!body.isEmpty()) {
            fields.end();
            fields = body.startsWith("{") ? fieldsOf(request) : Fields.ofObject(Map.of("delta", body));
        }
        Write write =
                Write.increment(request.decodedVariable(), Objects.requireNonNullElse(fields.number("delta"), 1L));
        fields.end();
        return request.store().write(write, idempotencyKeyOf(request)).thenApply(written -> responseOf(write, written));
    }

    private static CompletableFuture<Response> batch(Request request) {
        refuseConditions(request);
        Fields.ofQuery(request).end();
        Fields fields = fieldsOf(request);
        List<Write> writes = JsonApi.batchOf(fields);
        fields.end();
        return request.store()
                .batch(writes, idempotencyKeyOf(request))
                .thenApply(written -> ok(JsonKeys.describe(written)));
    }

    private static CompletableFuture<Response> scan(Request request) {
        Fields query = Fields.ofQuery(request);
        ApiOperation scan = JsonRanges.scan(query, request.store());
        query.end();
        return scan.action().apply(request.memory()).thenApply(HttpApi::ok);
    }

    private static CompletableFuture<Response> status(Request request) {
        Fields.ofQuery(request).end();
        return new JsonApi(request.store()).status().thenApply(HttpApi::ok);
    }

    static void refuseConditions(Request request) {
        if (!Preconditions.of(request).isEmpty()) {
            throw Failures.invalid(
                    "If-Match and If-None-Match apply only to /v1/kv/; a batch or transaction has its conditions in its body");
        }
    }

    static Fields fieldsOf(Request request) {
        Bytes body = bodyOf(request);
        request.memory().need(Json.parsedBytes(body));
        return Fields.ofObject(Json.parse(body));
    }

    /** Refuses a body that is compressed or only a part, which would be stored as if it were the value. */
    private static Bytes bodyOf(Request request) {
        for (String name : List.of("Content-Encoding", "Content-Range")) {
            String value = request.header(name);
            if (value != null && !value.equalsIgnoreCase("identity")) {
                throw Failures.invalid(
                        "The header " + name + " is not supported; the body must be the plain, whole content");
            }
        }
        return request.body();
    }

    /** The header may be quoted. Its bytes are UTF-8, so that JSON lines can name the same key. */
    private static @Nullable String idempotencyKeyOf(Request request) {
        String header = request.header("Idempotency-Key");
        return header == null
                ? null
                : Bytes.wrap(header.replaceFirst("^\"(.*)\"$", "$1").getBytes(StandardCharsets.ISO_8859_1))
                        .asUtf8()
                        .orElseThrow(() -> Failures.invalid("The header Idempotency-Key is not valid UTF-8"));
    }
}
