package io.ringkv.process.rpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Counts the bytes of a call's partially received message. gRPC buffers them indefinitely and does not report them.
 * Written by the transport thread, read by any thread.
 */
public final class ArrivingMessage extends ServerStreamTracer {
    private static final Context.Key<ArrivingMessage> KEY = Context.key("ringkv-arriving-message");

    public static final Factory FACTORY = new Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
            return new ArrivingMessage();
        }
    };

    private volatile long bytes;
    private final AtomicBoolean hasArrived = new AtomicBoolean();

    ArrivingMessage() {}

    /**
     * Returns the counter of the call that is being started on this thread, or one that stays 0 if the listener does
     * not count.
     */
    public static ArrivingMessage ofThisCall() {
        ArrivingMessage present = KEY.get();
        return present == null ? new ArrivingMessage() : present;
    }

    /** Bytes of a message that has begun to arrive and is not complete; 0 when there is none. */
    public long bytes() {
        return bytes;
    }

    /** Whether any bytes have arrived since the last call. */
    public boolean takeActivity() {
        return hasArrived.getAndSet(false);
    }

    @Override
    public Context filterContext(Context context) {
        return context.withValue(KEY, this);
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
    public void inboundWireSize(long more) {
        bytes += more;
        noteActivity();
    }

    void noteActivity() {
        hasArrived.lazySet(true);
    }

    @Override
    public void inboundMessageRead(int number, long wireSize, long uncompressedSize) {
        bytes = 0;
    }
}
