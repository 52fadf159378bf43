package io.ringkv.common.wire;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.ChangesOp;
import java.util.ArrayList;
import java.util.List;

/** The key, or the prefix of the keys, that a watch reports. */
public record KeyFilter(ByteString key, boolean isPrefix) {
    /** The filters of a CHANGES operation. */
    public static List<KeyFilter> of(ChangesOp operation) {
        List<KeyFilter> filters = new ArrayList<>();
        filters.add(new KeyFilter(operation.getKey(), operation.getPrefix()));
        operation.getMoreKeysList().forEach(key -> filters.add(new KeyFilter(key, false)));
        operation.getMorePrefixesList().forEach(prefix -> filters.add(new KeyFilter(prefix, true)));
        return filters;
    }

    /** A CHANGES operation with these filters, of which there must be at least one. */
    public static ChangesOp.Builder toOperation(List<KeyFilter> filters) {
        ChangesOp.Builder operation =
                ChangesOp.newBuilder().setKey(filters.get(0).key).setPrefix(filters.get(0).isPrefix);
        for (KeyFilter filter : filters.subList(1, filters.size())) {
            if (filter.isPrefix) {
                operation.addMorePrefixes(filter.key);
            } else {
                operation.addMoreKeys(filter.key);
            }
        }
        return operation;
    }

    public Span span() {
        return isPrefix ? Span.ofPrefix(key) : Span.ofKey(key);
    }
}
