package io.ringkv.process.rpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.timeout.PeerTimeout;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import org.jspecify.annotations.Nullable;

/**
 * Cancels calls whose request does not arrive completely within a timeout. gRPC buffers a partial message indefinitely,
 * so a few thousand of them would exhaust memory. Applies to methods that take a single request. The timeout starts
 * when the server asks for the request, which it does only after it has checked the password. Thread-safe.
 */
public final class ArrivalLimit implements ServerInterceptor {
    private final EventLoopGroup loops;
    private final long millisMax;

    /** @param loops the event loops of the listener */
    public ArrivalLimit(EventLoopGroup loops, long millisMax) {
        this.loops = loops;
        this.millisMax = millisMax;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Wait wait = new Wait(call);
        EventExecutor loop = EventLoops.running(loops);
        ServerCall<Q, R> timed = new SimpleForwardingServerCall<>(call) {
            @Override
            public void request(int messages) {
                super.request(messages);
                // Nearly every request is here by the end of this turn of the loop, and costs no timer.
                loop.execute(() -> wait.begin(loop));
            }
        };
        ServerCall.Listener<Q> listener = next.startCall(timed, headers);
        return new SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onHalfClose() {
                wait.end();
                super.onHalfClose();
            }

            @Override
            public void onCancel() {
                wait.end();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                wait.end();
                super.onComplete();
            }
        };
    }

    /** The timeout of one call. Confined to the call's event loop, because a call is not thread-safe. */
    private final class Wait {
        private final ServerCall<?, ?> call;
        private boolean isOver;
        private @Nullable Future<?> timer;

        Wait(ServerCall<?, ?> call) {
            this.call = call;
        }

        void begin(EventExecutor loop) {
            if (!isOver && timer == null) {
                timer = PeerTimeout.start(loop, millisMax, () -> ArrivalLimit.this.end(call));
            }
        }

        void end() {
            isOver = true;
            if (timer != null) {
                timer.cancel(false);
            }
        }
    }

    private void end(ServerCall<?, ?> call) {
        StatusRuntimeException status = FailureStatus.toStatus(new RingKvException(
                ErrorCode.CONNECTION_LOST, "The request did not arrive within " + millisMax + " ms"));
        Metadata trailers = status.getTrailers();
        call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
    }
}
