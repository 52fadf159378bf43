package io.ringkv.etcd.api;

import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import io.grpc.Status;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Range and RangeStream. */
final class RangeMethods {
    private RangeMethods() {}

    static CompletableFuture<RangeResponse> range(RangeResults results, RangeRequest request) {
        RangeReader reader = RangeReader.of(results.call, request);
        return results.build(() -> results.read(reader));
    }

    static EtcdCall.Handler rangeStream(EtcdCall call) {
        return request -> {
            RangeReader reader = RangeReader.of(call, (RangeRequest) request);
            if (!reader.isInKeyOrder()) {
                throw EtcdError.other(
                        Status.UNIMPLEMENTED, "RangeStream returns keys only in ascending order; use Range");
            }
            StreamedRange replies = new StreamedRange(call);
            return RangeResults.awaitTurn(call, List.of(reader), false)
                    .thenCompose(turn -> SortedRange.stream(reader, replies::add))
                    .thenCompose(replies::finish);
        };
    }
}
