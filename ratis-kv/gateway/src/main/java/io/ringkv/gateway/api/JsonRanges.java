package io.ringkv.gateway.api;

import com.google.common.primitives.Ints;
import io.ringkv.client.AsyncSnapshot;
import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ScanPage;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Transaction;
import io.ringkv.client.UndoOffer;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.kv.Step;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.kv.TransactionView;
import io.ringkv.gateway.net.Failures;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Scans, counts, deletions of a prefix and snapshots in JSON. A snapshot is only its id, so any process can continue
 * it.
 */
final class JsonRanges {
    private static final long PAGE_ENTRIES_DEFAULT = 100;

    /** The direction, the position in base64, and the id of the snapshot. */
    private static final Pattern CURSOR = Pattern.compile("(~?)([\\w=-]+)(?:\\.([\\w-]+))?");

    /** In place of an id: the request opens a snapshot of its own range. */
    static final String NEW_SNAPSHOT = "true";

    /** The field in the result of a deletePrefix. */
    static final String DELETED = "deleted";

    private JsonRanges() {}

    static ApiOperation scan(Fields fields, Store store) {
        int entries = Ints.saturatedCast(Objects.requireNonNullElse(fields.number("limit"), PAGE_ENTRIES_DEFAULT));
        // With one entry more than the page, the last page is known to be the last.
        ScanRequest range = rangeOf(fields)
                .withPageEntries(entries)
                .withLimit(entries + 1L)
                .withKeysOnly(fields.flag("keysOnly"))
                .withReverse(fields.flag("reverse"))
                .withConsistency(fields.consistency());
        String snapshot = snapshotOf(fields, range.consistency());
        String text = Objects.requireNonNullElse(fields.text("cursor"), "");
        if (text.isEmpty()) {
            return page(range, snapshot, false, store);
        }
        Matcher cursor = CURSOR.matcher(text);
        ScanRequest rest = cursor.matches() && cursor.group(1).isEmpty() != range.reverse()
                ? restOf(range, cursor.group(2))
                : null;
        if (rest == null) {
            throw fields.invalid("cursor", "is not the cursor of an earlier page with these bounds and this direction");
        }
        String continued = cursor.group(3);
        if (snapshot != null
                && (continued == null || !List.of(NEW_SNAPSHOT, continued).contains(snapshot))) {
            throw fields.invalid("cursor", "does not belong to this snapshot");
        }
        return page(rest, continued, NEW_SNAPSHOT.equals(snapshot), store);
    }

    /** Null unless the position lies within the range. */
    private static @Nullable ScanRequest restOf(ScanRequest range, String encoded) {
        try {
            Bytes position = Bytes.wrap(Base64.getUrlDecoder().decode(encoded));
            boolean isInside = position.startsWith(range.prefix())
                    && position.compareTo(range.start()) >= 0
                    && !range.withStart(position).hasSwappedBounds();
            return !isInside ? null : range.reverse() ? range.withEnd(position) : range.withStart(position);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * @param pins whether it continues a scan that owns its snapshot. A first page pins nothing, because many clients
     *     read no second one
     */
    private static ApiOperation page(ScanRequest request, @Nullable String snapshot, boolean pins, Store store) {
        return new ApiOperation(List.of(), true, memory -> {
            TransactionView.reserveFor(request, memory);
            return snapshot == null
                    ? store.scan(request, memory).thenApply(page -> describe(page, request, null))
                    : open(snapshot, request, store)
                            .thenCompose(opened -> Store.firstPage(opened.scan(request))
                                    .thenApply(page -> {
                                        if (pins) {
                                            var unused = page.more() ? opened.renew() : opened.release();
                                        }
                                        return describe(page, request, opened.id());
                                    }));
        });
    }

    private static Map<String, Object> describe(ScanPage page, ScanRequest request, @Nullable String snapshot) {
        Map<String, Object> document = Json.document("entries", describe(page.entries(), request));
        document.put("more", page.more());
        if (page.more()) {
            Bytes last = page.entries().get(page.entries().size() - 1).key();
            String position = Base64.getUrlEncoder()
                    .withoutPadding()
                    .encodeToString((request.reverse() ? last : last.successor()).toByteArray());
            document.put(
                    "cursor", (request.reverse() ? "~" : "") + position + (snapshot == null ? "" : "." + snapshot));
        }
        if (snapshot != null) {
            document.put("snapshot", snapshot);
        }
        return document;
    }

    private static List<Map<String, Object>> describe(List<KeyValue> entries, ScanRequest request) {
        return entries.stream()
                .map(entry -> JsonKeys.describe(entry, !request.keysOnly(), new LinkedHashMap<>()))
                .toList();
    }

    static ApiOperation count(Fields fields, Store store) {
        ScanRequest range = rangeOf(fields).withConsistency(fields.consistency());
        String snapshot = snapshotOf(fields, range.consistency());
        return new ApiOperation(
                List.of(),
                true,
                memory -> (snapshot == null
                                ? store.count(range, memory)
                                : open(snapshot, range, store).thenCompose(opened -> opened.count(range)))
                        .thenApply(count -> Json.document("count", count)));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // thenCompose awaits the inner future
    static ApiOperation deletePrefix(Fields fields, Store store) {
        ScanRequest range = deletable(ScanRequest.prefix(fields.requiredBytes("prefix", "prefixEncoding")));
        boolean isAtomic = fields.flag("atomic");
        return new ApiOperation(
                List.of(),
                false,
                memory -> isAtomic
                        ? store.transact(
                                        List.of(step(view -> view.deleteAll(range))),
                                        null,
                                        memory,
                                        (counts, committed) ->
                                                withUndo(Json.document("deleted", counts.get(0)), committed))
                                .thenCompose(Function.identity())
                        : store.deletePrefix(range.prefix(), memory)
                                .thenApply(done -> withUndo(
                                        Json.document("deleted", done.deleted().join()), done.undoOffer())));
    }

    /** Adds to a reply whether what a transaction has deleted in ranges can be undone. */
    static CompletableFuture<Map<String, Object>> withUndo(Map<String, Object> document, Transaction committed) {
        return committed.undoOffer().thenApply(offer -> withUndo(document, offer));
    }

    private static Map<String, Object> withUndo(Map<String, Object> document, UndoOffer offer) {
        document.putAll(offer.toJsonFields());
        return document;
    }

    private static ScanRequest deletable(ScanRequest range) {
        if (range.prefix().isEmpty()) {
            throw Failures.invalid("The prefix is empty, which would delete all keys");
        }
        return range;
    }

    /** Reads a scan, count or deletePrefix of a transaction. */
    static Step<Map<String, Object>> stepOf(String operation, Fields item) {
        if (operation.equals("count")) {
            return countStep(item);
        }
        Long limit = item.number("limit");
        if (limit != null && limit < 1) {
            throw item.invalid("limit", "must be 1 or more");
        }
        ScanRequest range = rangeOf(item).withLimit(limit == null ? 0 : limit).withReverse(item.flag("reverse"));
        if (operation.equals("deletePrefix")) {
            ScanRequest checked = deletable(range);
            return step(view -> view.deleteAll(checked).thenApply(count -> Map.of(DELETED, count)));
        }
        ScanRequest scan = range.withKeysOnly(item.flag("keysOnly"));
        return step(view -> view.scan(scan).thenApply(entries -> Map.of("entries", describe(entries, scan))));
    }

    private static Step<Map<String, Object>> countStep(Fields item) {
        Long expected = item.number("ifCount");
        if (expected != null && (expected < 0 || expected > Limits.MAX_TXN_OPERATIONS)) {
            throw item.invalid("ifCount", "must be 0 to " + Limits.MAX_TXN_OPERATIONS);
        }
        ScanRequest range = rangeOf(item).withKeysOnly(true).withLimit(expected == null ? 0 : expected + 1);
        return step(view -> view.scan(range).thenApply(entries -> {
            if (expected != null && entries.size() != expected) {
                throw RingKvException.builder(ErrorCode.CONDITION_FAILED).build();
            }
            return Map.of("count", (long) entries.size());
        }));
    }

    private static <T> Step<T> step(Function<TransactionView, CompletableFuture<T>> action) {
        return new Step<>(List.of(), Step.Reads.NOTHING, action);
    }

    private static ScanRequest rangeOf(Fields fields) {
        return ScanRequest.prefix(bound(fields, "prefix"))
                .withStart(bound(fields, "start"))
                .withEnd(bound(fields, "end"));
    }

    private static Bytes bound(Fields fields, String name) {
        return Objects.requireNonNullElse(fields.bytes(name, name + "Encoding"), Bytes.empty());
    }

    /** Takes the snapshot of a read: an id, a flag that asks for a new one, or null. */
    static @Nullable String snapshotOf(Fields fields, Consistency consistency) {
        Object value = fields.take("snapshot");
        if ("".equals(value)) {
            throw fields.invalid("snapshot", "is empty");
        }
        String text = value instanceof Bytes bytes ? bytes.toUtf8() : Objects.toString(value, "false");
        if (text.matches("false|0")) {
            return null;
        }
        if (consistency != Consistency.LINEARIZABLE) {
            throw fields.invalid("consistency", "does not apply to a snapshot");
        }
        return text.matches("1?") ? NEW_SNAPSHOT : text;
    }

    private static CompletableFuture<AsyncSnapshot> open(String snapshot, ScanRequest range, Store store) {
        return snapshot.equals(NEW_SNAPSHOT) ? store.snapshot(range.coveringPrefixes()) : store.snapshot(snapshot);
    }

    static ApiOperation openSnapshot(Fields fields, Store store) {
        List<Bytes> prefixes = fields.bytesList("prefixes", "prefixEncoding");
        return new ApiOperation(
                List.of(), false, memory -> store.snapshot(prefixes).thenCompose(JsonRanges::renew));
    }

    static ApiOperation renewSnapshot(Fields fields, Store store) {
        return onSnapshot(fields, store, JsonRanges::renew);
    }

    static ApiOperation closeSnapshot(Fields fields, Store store) {
        return onSnapshot(fields, store, snapshot -> snapshot.release().thenApply(released -> Json.document()));
    }

    private static ApiOperation onSnapshot(
            Fields fields, Store store, Function<AsyncSnapshot, CompletableFuture<Map<String, Object>>> action) {
        String id = fields.text("snapshot");
        if (id == null) {
            throw fields.invalid("snapshot", "is missing");
        }
        return new ApiOperation(List.of(), false, memory -> store.snapshot(id).thenCompose(action));
    }

    private static CompletableFuture<Map<String, Object>> renew(AsyncSnapshot snapshot) {
        return snapshot.renew().thenApply(pinned -> {
            Map<String, Object> document = Json.document("snapshot", snapshot.id());
            document.put("pinned", pinned);
            return document;
        });
    }
}
