package io.ringkv.etcd.api;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeRequest.SortOrder;
import com.ibm.etcd.api.RangeRequest.SortTarget;
import com.ibm.etcd.api.RangeResponse;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Answers one range request. The first page fixes the revision of all others. It filters, then sorts, then limits. */
final class RangeReader {
    private final EtcdCall call;
    private final RangeRequest request;
    private final KeyspaceReadOp.Builder read;
    private final @Nullable Comparator<KeyValue> order;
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

    /** Returns the order that the request asks for, or null if that is the order in which the shard returns the keys. */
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

    CompletableFuture<RangeResponse> read() {
        return readFrom(request.getKey()).thenApply(rest -> {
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

    /** Completes with the number of keys after those that it has read. */
    private CompletableFuture<Long> readFrom(ByteString start) {
        read.getRangeBuilder()
                .setSpan(KeyspaceMessages.span(start, request.getRangeEnd()))
                .setLimit((int) Math.min(needed - count, Integer.MAX_VALUE));
        return call.reads().read(read).thenCompose(page -> {
            if (currentRevision == 0) {
                currentRevision = page.getRevision();
                read.setRevision(read.getRevision() == 0 ? currentRevision : read.getRevision())
                        .setContinued(true);
            }
            count += page.getCount();
            for (Entry entry : page.getEntriesList()) {
                if (!isFiltered || passesFilters(entry)) {
                    matches++;
                    found.add(call.keep(keyValueOf(entry)));
                }
            }
            if (found.size() > 2 * limit) {
                sortAndLimit();
            }
            return count < needed && !page.getNext().isEmpty()
                    ? readFrom(page.getNext())
                    : call.keyspace().counts().after(call.reads(), page, read.getRange(), read.getRevision());
        });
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
