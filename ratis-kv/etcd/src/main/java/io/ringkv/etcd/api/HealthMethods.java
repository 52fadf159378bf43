package io.ringkv.etcd.api;

import com.google.protobuf.Int32Value;
import com.google.protobuf.Message;
import com.google.protobuf.StringValue;
import io.grpc.Status;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import java.util.concurrent.CompletableFuture;

/**
 * gRPC's health service, whose messages have the wire format of two wrapper types. As in etcd, it says that the process
 * serves, also without a quorum. While the server starts or stops, only the service {@code liveness} does.
 */
final class HealthMethods {
    private static final Int32Value SERVING = Int32Value.of(1);
    private static final Int32Value NOT_SERVING = Int32Value.of(2);
    private static final Int32Value SERVICE_UNKNOWN = Int32Value.of(3);
    private static final long WATCH_MILLIS = 500;

    private HealthMethods() {}

    static EtcdCall.Handler check(EtcdCall call) {
        return request -> {
            Int32Value status = statusOf(call, request);
            if (status.equals(SERVICE_UNKNOWN)) {
                throw EtcdError.other(Status.NOT_FOUND, "the services are liveness, readiness and the empty name");
            }
            call.send(status);
            return CompletableFuture.allOf();
        };
    }

    static EtcdCall.Handler watch(EtcdCall call) {
        return new EtcdCall.Handler() {
            private boolean isReporting;

            @Override
            public CompletableFuture<?> handle(Message request) {
                if (!isReporting) {
                    isReporting = true;
                    report(call, request, Int32Value.getDefaultInstance());
                }
                return CompletableFuture.allOf();
            }

            @Override
            public boolean isIdle() {
                return false;
            }
        };
    }

    private static void report(EtcdCall call, Message service, Int32Value sent) {
        Int32Value status = statusOf(call, service);
        if (!status.equals(sent)) {
            call.send(status);
        }
        if (!call.hasEnded()) {
            var unused = call.pause(WATCH_MILLIS).thenRun(() -> report(call, service, status));
        }
    }

    private static Int32Value statusOf(EtcdCall call, Message service) {
        return switch (((StringValue) service).getValue()) {
            case "", "readiness" -> call.access().client().server().isServing().getAsBoolean() ? SERVING : NOT_SERVING;
            case "liveness" -> SERVING;
            default -> SERVICE_UNKNOWN;
        };
    }
}
