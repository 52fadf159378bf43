package io.ringkv.etcd.api;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeRequest.SortOrder;
import com.ibm.etcd.api.RangeRequest.SortTarget;
import com.ibm.etcd.api.RangeResponse;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Answers one range request. The first page fixes the revision of all others. It filters, then sorts, then limits. */
final class RangeReader {
    /** A page is smaller than this unless it ends with a large value. */
    static final int PART_BYTES = 1 << 20;

    /** A sorted range costs far more to send in parts, so it is built whole up to a larger size. */
    private static final int SORTED_FACTOR = 4;

    final EtcdCall call;
    final RangeRequest request;
    private final KeyspaceReadOp.Builder read;
    final @Nullable Comparator<KeyValue> order;
    private final boolean isFiltered;
    private final long limit;

    /** How many entries must be read; the others are only counted. */
    private final long needed;

    private final List<KeyValue> found = new ArrayList<>();
    private long count;
    private long matches;
    private long currentRevision;

    /** @param read has the revision, and for a step of a transaction the keys that it has written */
    RangeReader(EtcdCall call, RangeRequest request, KeyspaceReadOp.Builder read) {
        this.call = call;
        this.request = request;
        this.read = read;
        this.order = orderOf(request);
        this.isFiltered = (request.getMinModRevision()
                        | request.getMaxModRevision()
                        | request.getMinCreateRevision()
                        | request.getMaxCreateRevision())
                != 0;
        this.limit = request.getLimit() > 0 ? Math.min(request.getLimit(), Integer.MAX_VALUE) : Integer.MAX_VALUE;
        boolean needsAll = isFiltered || (order != null && request.getSortOrder() != SortOrder.NONE);
        // Like etcd, a request with a sort target but no order sorts only the first keys, one more than its limit.
        this.needed = request.getCountOnly() ? 0 : needsAll ? Long.MAX_VALUE : limit + (order == null ? 0 : 1);
        read.getRangeBuilder().setKeysOnly(request.getKeysOnly() && request.getSortTarget() != SortTarget.VALUE);
    }

    /** Checks a request that is not part of a transaction. */
    static RangeReader of(EtcdCall call, RangeRequest request) {
        new TxnRequests(call.access()).check(request);
        if (request.getSerializable()) {
            call.allowSerializableReads();
        }
        return new RangeReader(
                call, request, KeyspaceReadOp.newBuilder().setRevision(Math.max(0, request.getRevision())));
    }

    /**
     * Returns the order that the request asks for, or null if that is the order in which the shard returns the keys.
     */
    private static @Nullable Comparator<KeyValue> orderOf(RangeRequest request) {
        boolean descends = request.getSortOrder() == SortOrder.DESCEND;
        if (request.getSortTarget() == SortTarget.KEY && !descends) {
            return null;
        }
        Comparator<KeyValue> ascending = switch (request.getSortTarget()) {
            case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::getKey, KeyspaceMessages.KEY_ORDER);
            case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
            case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
            case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
            case VALUE -> Comparator.comparing(KeyValue::getValue, KeyspaceMessages.KEY_ORDER);
        };
        return descends ? ascending.reversed() : ascending;
    }

    static boolean sorts(RangeRequest request) {
        return orderOf(request) != null;
    }

    static KeyValue keyValueOf(Entry entry) {
        return KeyValue.newBuilder()
                .setKey(entry.getKey())
                .setValue(entry.getValue())
                .setCreateRevision(entry.getCreateRevision())
                .setModRevision(entry.getModRevision())
                .setVersion(entry.getVersion())
                .setLease(KeyspaceMessages.leaseId(entry.getLease()))
                .build();
    }

    boolean isInKeyOrder() {
        return order == null;
    }

    boolean onlyCounts() {
        return needed == 0;
    }

    /** The revision of the keys; 0 if the first page has yet to fix it. */
    long revision() {
        return read.getRevision();
    }

    /** Prepares to read the same revision again. */
    void rewind() {
        found.clear();
        count = 0;
        matches = 0;
    }

    /** Fails with RESOURCE_EXHAUSTED if a page arrives when the call already keeps more than this. */
    CompletableFuture<RangeResponse> read(long keptBytesMax) {
        return readPages(this::pageFrom, page -> {
            List<KeyValue> keys = keysOf(page);
            EtcdError.TOO_MANY_REQUESTS.throwIf(
                    !keys.isEmpty() && call.keptBytes() > keptBytesMax * (isInKeyOrder() ? 1 : SORTED_FACTOR));
            keys.forEach(key -> found.add(call.keep(key)));
            if (found.size() > 2 * limit) {
                sortAndLimit();
            }
        });
    }

    /** Reads one of the keys that {@link #scan} has found. */
    CompletableFuture<KeyValue> lookUp(ByteString key) {
        KeyspaceReadOp.Builder one = read.clone();
        one.getRangeBuilder()
                .setSpan(KeyspaceMessages.span(key, ByteString.EMPTY))
                .setLimit(1);
        return call.retryFor(
                        RevisionPin.PAGE_TIMEOUT, () -> call.reads().read(one).thenApply(this::held))
                .thenApply(page -> {
                    call.access().requireRead(one.getRange().getSpan());
                    return keyValueOf(page.getEntries(0));
                });
    }

    /** Like {@link SortedRange#stream}, in key order. The keys of a sorted range are not limited yet. */
    CompletableFuture<RangeResponse> scan(Function<RangeResponse, CompletableFuture<?>> parts) {
        rewind();
        return readPages(
                start -> call.retryFor(
                                RevisionPin.PAGE_TIMEOUT, () -> pageFrom(start).thenApply(this::held))
                        .thenCompose(page -> {
                            call.access().requireRead(read.getRange().getSpan());
                            List<KeyValue> keys = keysOf(page);
                            CompletableFuture<?> taken = keys.isEmpty()
                                    ? CompletableFuture.allOf()
                                    : parts.apply(RangeResponse.newBuilder()
                                            .addAllKvs(keys)
                                            .build());
                            return taken.thenApply(done -> page);
                        }),
                page -> call.dropAll());
    }

    private KeyspacePage held(KeyspacePage page) {
        return page.getSerializedSize() > PART_BYTES ? call.keep(page) : page;
    }

    private CompletableFuture<RangeResponse> readPages(
            Function<ByteString, CompletableFuture<KeyspacePage>> pageFrom, Consumer<KeyspacePage> visitor) {
        return new KeyspacePager(request.getKey(), pageFrom)
                .forEachWhile(visitor, () -> count < needed)
                .thenCompose(last -> call.keyspace()
                        .counts()
                        .after(
                                call.reads(),
                                last,
                                read.getRange(),
                                call.access().deletedMillis(),
                                read.getRevision()))
                .thenApply(rest -> {
                    sortAndLimit();
                    if (request.getKeysOnly() && !read.getRange().getKeysOnly()) {
                        found.replaceAll(each -> each.toBuilder().clearValue().build());
                    }
                    return RangeResponse.newBuilder()
                            .setHeader(call.header(currentRevision))
                            .addAllKvs(found)
                            .setCount(count + rest)
                            .setMore(needed > 0 && matches + rest > limit)
                            .build();
                });
    }

    private CompletableFuture<KeyspacePage> pageFrom(ByteString start) {
        read.getRangeBuilder()
                .setSpan(KeyspaceMessages.span(start, request.getRangeEnd()))
                .setLimit((int) Math.min(needed - count, Integer.MAX_VALUE));
        return call.reads().read(read);
    }

    /** Counts a page, and returns those of its keys that may belong to the reply. */
    private List<KeyValue> keysOf(KeyspacePage page) {
        if (currentRevision == 0) {
            currentRevision = page.getRevision();
            read.setRevision(read.getRevision() == 0 ? currentRevision : read.getRevision())
                    .setContinued(true);
        }
        count += page.getCount();

        List<KeyValue> keys = new ArrayList<>(page.getEntriesCount());
        for (Entry entry : page.getEntriesList()) {
            if (!isFiltered || passesFilters(entry)) {
                matches++;
                if (!isInKeyOrder() || matches <= limit) {
                    keys.add(keyValueOf(entry));
                }
            }
        }
        return keys;
    }

    private boolean passesFilters(Entry entry) {
        return isWithin(entry.getModRevision(), request.getMinModRevision(), request.getMaxModRevision())
                && isWithin(entry.getCreateRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision());
    }

    private static boolean isWithin(long revision, long min, long max) {
        return revision >= min && (max == 0 || revision <= max);
    }

    private void sortAndLimit() {
        if (order != null) {
            found.sort(order);
        }
        while (found.size() > limit) {
            call.drop(found.remove(found.size() - 1));
        }
    }
}
