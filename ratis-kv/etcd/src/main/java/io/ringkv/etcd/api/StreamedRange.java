package io.ringkv.etcd.api;

import com.google.protobuf.BytesValue;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.RangeResponse;
import io.ringkv.etcd.call.EtcdCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the replies of one RangeStream.
 *
 * <p>Invariant: the header, {@code more} and {@code count} come with the last key, as in etcd 3.7. Kubernetes stops
 * reading at the reply that fills its page. So the last key of each part waits until it is known whether others follow.
 */
final class StreamedRange {
    private final EtcdCall call;
    private List<KeyValue> withheld = List.of();

    StreamedRange(EtcdCall call) {
        this.call = call;
    }

    /** Takes a part that has keys. The withheld key leaves by itself, so that no reply is larger than a part. */
    CompletableFuture<?> add(RangeResponse part) {
        List<KeyValue> earlier = withheld;
        List<KeyValue> keys = part.getKvsList();
        withheld = List.of(keys.getLast());
        return sendKeys(earlier).thenCompose(sent -> sendKeys(keys.subList(0, keys.size() - 1)));
    }

    /** Takes the other fields of the result. */
    CompletableFuture<?> finish(RangeResponse summary) {
        return send(summary.toBuilder().addAllKvs(withheld));
    }

    private CompletableFuture<?> sendKeys(List<KeyValue> keys) {
        return keys.isEmpty()
                ? CompletableFuture.allOf()
                : send(RangeResponse.newBuilder().addAllKvs(keys));
    }

    /** Each reply wraps a {@link RangeResponse}, and so has the wire format of a {@link BytesValue}. */
    private CompletableFuture<?> send(RangeResponse.Builder reply) {
        return call.sendHeld(BytesValue.of(reply.build().toByteString()));
    }
}
