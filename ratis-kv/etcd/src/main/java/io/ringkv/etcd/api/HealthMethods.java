package io.ringkv.etcd.api;

import com.google.protobuf.Int32Value;
import com.google.protobuf.Message;
import com.google.protobuf.StringValue;
import io.grpc.Status;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.Method;
import java.util.concurrent.CompletableFuture;

/**
 * gRPC's health service, whose messages have the wire format of two wrapper types. As in etcd, it says that the process serves, also
 * without a quorum.
 */
final class HealthMethods {
    private static final Int32Value SERVING = Int32Value.of(1);
    private static final Int32Value SERVICE_UNKNOWN = Int32Value.of(3);

    private HealthMethods() {}

    static Method.Handler check(EtcdCall call) {
        return request -> {
            if (!statusOf(request).equals(SERVING)) {
                throw EtcdError.other(Status.NOT_FOUND, "the only service has the empty name");
            }
            call.send(SERVING);
            return CompletableFuture.allOf();
        };
    }

    static Method.Handler watch(EtcdCall call) {
        return new Method.Handler() {
            @Override
            public CompletableFuture<?> handle(Message request) {
                call.send(statusOf(request));
                return CompletableFuture.allOf();
            }

            @Override
            public boolean isIdle() {
                return false;
            }
        };
    }

    private static Int32Value statusOf(Message service) {
        return ((StringValue) service).getValue().isEmpty() ? SERVING : SERVICE_UNKNOWN;
    }
}
