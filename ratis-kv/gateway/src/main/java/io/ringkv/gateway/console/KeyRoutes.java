package io.ringkv.gateway.console;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.LeaseId;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.WatchEvent;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.text.DurationText;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.http.Routes;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.net.Failures;
import io.ringkv.rpc.Entry;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The console's views of keys and leases, with the user's rights; {@code api.js} describes the documents. A key travels
 * in the query, because browsers and proxies rewrite paths that contain {@code //} or {@code ..}.
 */
final class KeyRoutes {

    private static final int CHANGES = 20;
    private static final int LEASE_ROWS = 200;
    private static final int PREVIEW_CHARACTERS = 200;
    private static final int VALUE_BYTES_MAX = 8 << 20;

    private KeyRoutes() {}

    static void addTo(Routes routes, Supplier<RingKvClient> member) {
        Function<Request, Optional<KeyspaceReader>> keyspaces = request -> Optional.of(parameter(request, "keyspace"))
                .filter(name -> !name.isEmpty())
                .map(name -> new KeyspaceReader(request, member.get(), name.toUtf8()));
        routes.add("GET", "/console/keys", request -> keys(request, keyspaces.apply(request)));
        routes.add(
                "GET",
                "/console/entry",
                request -> keyspaces
                        .apply(request)
                        .map(keyspace -> entry(keyspace, parameter(request, "key")))
                        .orElseGet(() -> entry(request)));
        routes.add("PUT", "/console/entry", KeyRoutes::change);
        routes.add("DELETE", "/console/entry", KeyRoutes::change);
        routes.add("GET", "/console/leases", KeyRoutes::leases);
    }

    private static Bytes parameter(Request request, String name) {
        return request.parameters().getOrDefault(name, Bytes.empty());
    }

    private static CompletableFuture<Response> keys(Request request, Optional<KeyspaceReader> keyspace) {
        Bytes prefix = parameter(request, "prefix");
        return new KeyListing(
                        prefix,
                        parameter(request, "flat").isEmpty(),
                        start -> keyspace.map(reader -> reader.keys(prefix, start))
                                .orElseGet(() -> scan(request, prefix, start)))
                .after(parameter(request, "after"))
                .thenApply(page -> Response.json(
                        200,
                        Map.of(
                                "more",
                                page.more(),
                                "keys",
                                page.rows().stream().map(KeyRoutes::listed).toList())));
    }

    private static CompletableFuture<KeyListing.Page> scan(Request request, Bytes prefix, Bytes start) {
        ScanRequest scan =
                ScanRequest.prefix(prefix).withStart(start).withKeysOnly(true).withPageEntries(KeyListing.ROWS + 1);
        return request.store()
                .scan(scan, request.memory())
                .thenApply(page -> new KeyListing.Page(
                        page.entries().stream().map(KeyRoutes::row).toList(), page.more()));
    }

    private static KeyListing.Row row(KeyValue entry) {
        return new KeyListing.Row(entry.key(), entry.modRevision(), entry.version());
    }

    private static Map<String, Object> listed(KeyListing.Row row) {
        return Map.of(
                "key",
                name(row.key()),
                "isFolder",
                row.isFolder(),
                "revision",
                Long.toString(row.revision()),
                "version",
                Long.toString(row.version()));
    }

    private static CompletableFuture<Response> entry(KeyspaceReader keyspace, Bytes key) {
        LimitChecks.checkKeyLength(key.size());
        Map<String, Object> tree = new HashMap<>(Map.of("key", name(key)));
        return keyspace.entry(key)
                .thenCompose(found -> {
                    found.ifPresent(entry -> tree.put(
                            "stored",
                            stored(
                                    KeyspaceReader.row(entry),
                                    Bytes.wrap(entry.getValue().toByteArray()))));
                    return keyspace.leaseOf(found.orElse(Entry.getDefaultInstance()));
                })
                .thenApply(found -> {
                    found.ifPresent(lease -> {
                        tree.put(
                                "lease",
                                HexFormat.of().formatHex(lease.getLease().toByteArray()));
                        tree.put("remainingMillis", lease.getExpiresAt());
                    });
                    return Response.json(200, tree);
                });
    }

    private static CompletableFuture<Response> entry(Request request) {
        Bytes key = parameter(request, "key");
        Store store = request.store();
        Map<String, Object> tree = new HashMap<>(Map.of("key", name(key)));
        return CompletableFuture.allOf(
                        store.history(key, CHANGES, 0, request.memory()).thenAccept(history -> {
                            tree.put(
                                    "changes",
                                    history.changes().stream()
                                            .map(KeyRoutes::event)
                                            .toList());
                            tree.put("retaining", history.retaining());
                        }),
                        store.get(key, ReadOptions.defaults())
                                .thenAccept(found -> found.ifPresent(
                                        entry -> tree.put("stored", stored(row(entry), entry.value())))),
                        store.expiry(key).thenAccept(found -> {
                            found.flatMap(KeyExpiry::remaining)
                                    .ifPresent(left -> tree.put("remainingMillis", left.toMillis()));
                            found.flatMap(KeyExpiry::lease).ifPresent(lease -> tree.put("lease", lease));
                        }))
                .thenApply(all -> Response.json(200, tree));
    }

    /**
     * A text field would drop carriage returns and hide other control characters, so such a value is edited as base64.
     */
    private static Map<String, Object> stored(KeyListing.Row key, Bytes content) {
        Map<String, Object> tree = new HashMap<>(listed(key));
        tree.put("bytes", content.size());
        // Only a keyspace has such values. Their copies as text and JSON would exceed the memory that the request has
        // reserved.
        if (content.size() > Limits.MAX_VALUE_BYTES) {
            return tree;
        }
        Optional<String> text = content.asUtf8()
                .filter(value -> value.chars().noneMatch(c -> Character.isISOControl(c) && c != '\n' && c != '\t'));

        tree.put("content", text.orElseGet(() -> Base64.getEncoder().encodeToString(content.toByteArray())));
        tree.put("isBase64", text.isEmpty());

        return tree;
    }

    private static Map<String, Object> event(WatchEvent change) {
        if (change instanceof WatchEvent.Delete delete) {
            return Map.of(
                    "revision",
                    Long.toString(delete.revision()),
                    "kind",
                    delete.expired() ? "expired" : "deleted",
                    "preview",
                    "");
        }
        KeyValue entry = ((WatchEvent.Put) change).entry();
        return Map.of("revision", Long.toString(entry.modRevision()), "kind", "put", "preview", preview(entry.value()));
    }

    /**
     * Writes only if the key has the given revision, which is 0 for an absent key. Without a TTL, the key keeps its
     * expiry.
     */
    private static CompletableFuture<Response> change(Request request) {
        if (!parameter(request, "keyspace").isEmpty()) {
            throw Failures.invalid("The console only reads keyspaces; write with etcdctl");
        }
        Bytes key = parameter(request, "key");
        String revision = parameter(request, "revision").toUtf8();
        String ttl = parameter(request, "ttl").toUtf8();
        Step<Boolean> step = Step.on(key, Step.Reads.METADATA, view -> {
            if (!view.stored(key)
                    .map(KeyValue::modRevision)
                    .orElse(0L)
                    .toString()
                    .equals(revision)) {
                throw RingKvException.builder(ErrorCode.REVISION_MISMATCH)
                        .sentence(
                                revision.equals("0")
                                        ? "The key exists already"
                                        : "The key has changed since it was read")
                        .advice("Nothing was written. Copy your text, and open the key again")
                        .build();
            }
            if (request.method().equals("DELETE")) {
                view.delete(key);
            } else if (ttl.isEmpty()) {
                view.putKeepingExpiry(key, request.body());
            } else {
                view.put(key, request.body(), ttl.equals("none") ? null : expiry(ttl));
            }
            return true;
        });
        return request.store()
                .transact(List.of(step), null, request.memory())
                .thenApply(done -> Response.json(200, Map.of()));
    }

    private static Expiry expiry(String ttl) {
        try {
            return Expiry.after(DurationText.parse(ttl));
        } catch (IllegalArgumentException e) {
            throw Failures.invalid("The TTL " + e.getMessage());
        }
    }

    private static CompletableFuture<Response> leases(Request request) {
        request.memory().need(VALUE_BYTES_MAX);
        RingKvClient client = request.login().client();
        Map<String, Object> tree = new HashMap<>();
        CompletableFuture<Void> leases = client.leases().list().thenAccept(all -> {
            tree.put("moreLeases", all.size() > LEASE_ROWS);
            tree.put(
                    "leases",
                    all.stream()
                            .limit(LEASE_ROWS)
                            .map(lease -> Map.of(
                                    "id",
                                    lease.id(),
                                    "ttlMillis",
                                    lease.ttl().toMillis(),
                                    "remainingMillis",
                                    lease.remaining().toMillis()))
                            .toList());
        });
        CompletableFuture<Void> keys = client.leases().attachedKeys().thenCompose(attached -> {
            tree.put("moreKeys", attached.size() > LEASE_ROWS);
            return client.begin(ReadOptions.defaults().timeout())
                    .getStored(
                            attached.keySet().stream()
                                    .sorted()
                                    .limit(LEASE_ROWS)
                                    .toList(),
                            VALUE_BYTES_MAX)
                    .thenAccept(found -> tree.put(
                            "keys",
                            found.values().stream()
                                    .map(entry -> held(entry, attached))
                                    .toList()));
        });
        return CompletableFuture.allOf(leases, keys).thenApply(all -> Response.json(200, tree));
    }

    private static Map<String, Object> held(KeyValue entry, Map<Bytes, LeaseId> leases) {
        return Map.of(
                "key",
                name(entry.key()),
                "preview",
                preview(entry.value()),
                "token",
                Long.toString(entry.createRevision()),
                "lease",
                String.valueOf(leases.get(entry.key())));
    }

    private static Map<String, Object> name(Bytes key) {
        String id = URLEncoder.encode(
                new String(key.toByteArray(), StandardCharsets.ISO_8859_1), StandardCharsets.ISO_8859_1);
        return Map.of("id", id, "text", key.asUtf8().orElse(id + " (not UTF-8)"));
    }

    private static String preview(Bytes value) {
        String text = value.asUtf8().orElse("(" + value.size() + " bytes, not UTF-8)");
        return text.codePointCount(0, text.length()) <= PREVIEW_CHARACTERS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, PREVIEW_CHARACTERS)) + "...";
    }
}
