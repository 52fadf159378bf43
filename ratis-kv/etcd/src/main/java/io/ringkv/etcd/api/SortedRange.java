package io.ringkv.etcd.api;

import com.google.protobuf.CodedOutputStream;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeRequest.SortTarget;
import com.ibm.etcd.api.RangeResponse;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.call.EtcdCall;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sorts a range of any size in bounded memory. Each pass over the range selects the next keys that fit into a window.
 * The window holds a long value only if the order needs it; the others are read again when their keys are sent. The
 * call's turn includes the window. Used once.
 */
final class SortedRange {
    /** What a key takes in the window besides its bytes. A value of up to this size stays with its key. */
    private static final int ITEM_BYTES = 256;

    /** Bounds the reads that one part sends to the shard together. */
    private static final int PART_KEYS_MAX = 128;

    /** @param replyBytes its encoded size in the reply */
    private record Item(KeyValue key, boolean lacksValue, int replyBytes) {
        long heapBytes() {
            return (long) ITEM_BYTES + key.getSerializedSize();
        }
    }

    private final EtcdCall call;
    private final RangeReader reader;
    private final RangeRequest request;
    private final Comparator<Item> order;
    private final NavigableSet<Item> window;
    private long windowBytes;
    private long keysLeft;

    /** This pass selects the keys between these two. */
    private @Nullable Item lastTaken;

    private @Nullable Item firstOmitted;

    private SortedRange(RangeReader reader, Comparator<KeyValue> order) {
        this.call = reader.call;
        this.reader = reader;
        this.request = reader.request;
        this.order = Comparator.comparing(Item::key, order.thenComparing(KeyValue::getKey, KeyspaceMessages.KEY_ORDER));
        this.window = new TreeSet<>(this.order);
        this.keysLeft = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    }

    /**
     * Hands out a reader's keys in the requested order and in parts, each after the previous ones are taken. Completes
     * with the other fields of the reply. The caller holds memory for {@link RangeReader#PART_BYTES}.
     */
    static CompletableFuture<RangeResponse> stream(
            RangeReader reader, Function<RangeResponse, CompletableFuture<?>> parts) {
        return reader.order == null ? reader.scan(parts) : new SortedRange(reader, reader.order).streamSorted(parts);
    }

    /** Like {@link #stream}, for the encoded sizes of the keys. */
    static CompletableFuture<RangeResponse> measure(RangeReader reader, LongConsumer sizes) {
        return reader.order != null
                ? new SortedRange(reader, reader.order).measureSorted(sizes)
                : reader.scan(part -> {
                    sizes.accept(part.getSerializedSize());
                    return CompletableFuture.allOf();
                });
    }

    /** Without a limit, the order does not matter. */
    private CompletableFuture<RangeResponse> measureSorted(LongConsumer sizes) {
        return request.getLimit() <= 0
                ? scan(item -> sizes.accept(item.replyBytes))
                : sort(items -> {
                    items.forEach(item -> sizes.accept(item.replyBytes));
                    return CompletableFuture.allOf();
                });
    }

    private CompletableFuture<RangeResponse> streamSorted(Function<RangeResponse, CompletableFuture<?>> parts) {
        return sort(items -> {
            CompletableFuture<RangeResponse.Builder> part =
                    CompletableFuture.completedFuture(RangeResponse.newBuilder());
            for (Item item : items) {
                part = part.thenCombine(
                        item.lacksValue
                                ? reader.lookUp(item.key.getKey())
                                : CompletableFuture.completedFuture(inReply(item.key)),
                        RangeResponse.Builder::addKvs);
            }
            return part.thenCompose(keys -> parts.apply(keys.build())).thenRun(call::dropAll);
        });
    }

    private KeyValue inReply(KeyValue key) {
        return request.getKeysOnly() ? key.toBuilder().clearValue().build() : key;
    }

    private CompletableFuture<RangeResponse> scan(Consumer<Item> items) {
        return reader.scan(page -> {
            for (KeyValue key : page.getKvsList()) {
                boolean dropsValue = key.getValue().size() > ITEM_BYTES && request.getSortTarget() != SortTarget.VALUE;
                items.accept(new Item(
                        dropsValue ? key.toBuilder().clearValue().build() : key,
                        dropsValue,
                        CodedOutputStream.computeMessageSize(RangeResponse.KVS_FIELD_NUMBER, inReply(key))));
            }
            return CompletableFuture.allOf();
        });
    }

    private CompletableFuture<RangeResponse> sort(Function<List<Item>, CompletableFuture<?>> parts) {
        firstOmitted = null;
        return scan(this::offer)
                .thenCompose(summary -> drain(parts)
                        .thenCompose(drained -> firstOmitted == null || keysLeft == 0
                                ? CompletableFuture.completedFuture(summary)
                                : sort(parts)));
    }

    private void offer(Item item) {
        if ((lastTaken == null || order.compare(item, lastTaken) > 0)
                && (firstOmitted == null || order.compare(item, firstOmitted) < 0)) {
            window.add(item);
            windowBytes += item.heapBytes();
            while (window.size() > keysLeft || (window.size() > 1 && windowBytes > call.bufferedBytesMax())) {
                firstOmitted = remove(window.last());
            }
        }
    }

    private Item remove(Item item) {
        window.remove(item);
        windowBytes -= item.heapBytes();
        return item;
    }

    private CompletableFuture<Void> drain(Function<List<Item>, CompletableFuture<?>> parts) {
        List<Item> part = new ArrayList<>();
        long bytes = 0;
        while (!window.isEmpty()
                && part.size() < PART_KEYS_MAX
                && (part.isEmpty() || bytes + window.first().replyBytes <= RangeReader.PART_BYTES)) {
            lastTaken = remove(window.first());
            part.add(lastTaken);
            bytes += lastTaken.replyBytes;
            keysLeft--;
        }
        return part.isEmpty()
                ? CompletableFuture.allOf()
                : parts.apply(part)
                        .thenComposeAsync(
                                taken -> drain(parts), call.keyspace().hub().loop());
    }
}
