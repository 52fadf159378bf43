package io.ringkv.gateway.api;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.kv.Write;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.GatewayCall;
import io.ringkv.gateway.net.LineReader;
import io.ringkv.gateway.net.Protocol;
import io.ringkv.gateway.net.Reservation;
import io.ringkv.support.json.JsonTree;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One JSON object per line in each direction. An invalid request gets an error, and the connection stays open. */
public final class JsonLinesProtocol implements Protocol {
    /** Only these are carried out. All but {@code auth} need a signed-in user while authentication is enabled. */
    public static final List<String> OPERATIONS = List.of(
            "get put delete increment batch txn deletePrefix scan count openSnapshot renewSnapshot closeSnapshot history ttl grant renew revoke leases status ping auth"
                    .split(" "));

    private static final int ID_CHARS_MAX = 255;

    private final Login login;
    private final Store store;
    private final JsonApi api;
    private final LineReader lines = new LineReader("JSON lines", Json.REQUEST_BYTES_MAX);

    /** Starts a connection. */
    public JsonLinesProtocol(Login login) {
        this.login = login;
        this.store = new Store(login);
        this.api = new JsonApi(store);
    }

    @Override
    public void open(Channel channel) {
        login.attach(channel);
    }

    @Override
    public @Nullable GatewayCall next(ByteBuf input, boolean ended) {
        String line = lines.next(input, ended);
        if (line == null) {
            return null;
        } else if (line.isBlank()) {
            return GatewayCall.of(new byte[0]);
        }
        Object id = null;
        try {
            Bytes text = Bytes.wrap(line.getBytes(StandardCharsets.ISO_8859_1));
            Fields fields = Fields.ofObject(Json.parse(text));
            id = idOf(fields);
            ApiOperation operation = operationOf(fields);
            fields.end();
            return new Exchange(operation, id, Json.parsedBytes(text));
        } catch (RingKvException e) {
            return GatewayCall.of(encode(Json.error(e), id));
        }
    }

    private static @Nullable Object idOf(Fields fields) {
        Object id = fields.take("id");
        if (id instanceof BigInteger number && number.bitLength() < Long.SIZE) {
            return number.longValue();
        } else if (id == null || (id instanceof String text && text.length() <= ID_CHARS_MAX)) {
            return id;
        }
        throw fields.invalid("id", "must be a whole number or a string of at most " + ID_CHARS_MAX + " characters");
    }

    private ApiOperation operationOf(Fields fields) {
        String name = Objects.requireNonNullElse(fields.text("op"), "");
        if (!OPERATIONS.contains(name)) {
            throw fields.invalid("op", "must be " + String.join(", ", OPERATIONS) + "; a watch needs HTTP");
        } else if (name.equals("auth")) {
            return signIn(fields);
        }
        login.require("JSON " + name);
        return switch (name) {
            case "get" -> {
                Bytes key = JsonKeys.keyOf(fields);
                Supplier<CompletableFuture<KeyValue>> read = api.getOf(key, fields);
                yield new ApiOperation(
                        List.of(key),
                        true,
                        memory -> read.get().thenApply(entry -> JsonKeys.describe(entry, true, Json.document())));
            }
            case "put", "delete", "increment" -> {
                Write write = JsonApi.expiringWriteOf(name, fields);
                String once = fields.text("idempotencyKey");
                yield new ApiOperation(
                        List.of(write.key()),
                        false,
                        memory -> store.write(write, once).thenApply(written -> JsonKeys.describe(write, written)));
            }
            case "batch" -> {
                List<Write> writes = JsonApi.batchOf(fields);
                String once = fields.text("idempotencyKey");
                yield new ApiOperation(
                        writes.stream().map(Write::key).toList(),
                        false,
                        memory -> store.batch(writes, once).thenApply(JsonKeys::describe));
            }
            case "scan" -> JsonRanges.scan(fields, store);
            case "count" -> JsonRanges.count(fields, store);
            case "openSnapshot" -> JsonRanges.openSnapshot(fields, store);
            case "renewSnapshot" -> JsonRanges.renewSnapshot(fields, store);
            case "closeSnapshot" -> JsonRanges.closeSnapshot(fields, store);
            case "txn" -> JsonTransaction.of(fields, store);
            case "deletePrefix" -> JsonRanges.deletePrefix(fields, store);
            case "history" -> JsonHistory.history(fields, store);
            case "ttl" -> JsonLeases.ttl(fields, store);
            case "grant" -> JsonLeases.grant(fields, store);
            case "renew" -> JsonLeases.renew(fields, store);
            case "revoke" -> JsonLeases.revoke(fields, store);
            case "leases" -> JsonLeases.list(fields, store);
            case "status" -> new ApiOperation(List.of(), true, memory -> api.status());
            case "ping" ->
                new ApiOperation(List.of(), true, memory -> CompletableFuture.completedFuture(Json.document()));
            default -> throw new IllegalStateException("operation: " + name);
        };
    }

    /** It has no keys, so it runs after all earlier requests, and the next one is read only after it. */
    private ApiOperation signIn(Fields fields) {
        String token = fields.text("token");
        String user = fields.text("user");
        String password = fields.text("password");
        String header;
        if (token != null && user == null && password == null) {
            header = Login.token(token);
        } else if (token == null && user != null && password != null) {
            header = Login.password(user, password);
        } else {
            throw Failures.invalid("The operation auth needs either token, or user and password");
        }
        return new ApiOperation(
                List.of(), false, memory -> login.signIn(header, "JSON auth").thenApply(done -> Json.document()));
    }

    @Override
    public byte[] refusal(RingKvException reason) {
        return encode(Json.error(reason), null);
    }

    private static byte[] encode(Map<String, Object> document, @Nullable Object id) {
        if (id != null) {
            document.put("id", id);
        }
        return JsonTree.line(document);
    }

    private static final class Exchange implements GatewayCall {
        private final ApiOperation operation;
        private final @Nullable Object id;
        private final long parsedBytes;

        Exchange(ApiOperation operation, @Nullable Object id, long parsedBytes) {
            this.operation = operation;
            this.id = id;
            this.parsedBytes = parsedBytes;
        }

        @Override
        public long parsedBytes() {
            return parsedBytes;
        }

        @Override
        public CompletableFuture<byte[]> run(Reservation memory) {
            return CompletableFuture.completedFuture(memory)
                    .thenCompose(operation.action())
                    .exceptionally(failure -> Json.error(Failures.of(failure)))
                    .thenApply(document -> encode(document, id));
        }

        @Override
        public List<Bytes> keys() {
            return operation.keys();
        }

        @Override
        public boolean isRead() {
            return operation.isRead();
        }
    }
}
