package io.ringkv.testing.etcd;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Callers that repeat one call without a pause, whatever its outcome, and discard the replies. */
final class Flooders implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final MethodDescriptor.Marshaller<byte[]> UNPARSED = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] request) {
            return new ByteArrayInputStream(request);
        }

        @Override
        public byte[] parse(InputStream reply) {
            return new byte[0];
        }
    };

    private final MethodDescriptor<byte[], byte[]> method;
    private final Floods.Load load;
    private final Message prototype;
    private final String text;
    private final boolean counts;
    private final byte[] first;
    private final AtomicInteger counter = new AtomicInteger();
    private final AtomicInteger running = new AtomicInteger();
    private final Multiset<Status.Code> outcomes = ConcurrentHashMultiset.create();
    private volatile boolean stops;

    Flooders(String path, Floods.Load load, String keyspace) {
        this.method = MethodDescriptor.newBuilder(UNPARSED, UNPARSED)
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .setFullMethodName(path.substring(1))
                .build();
        this.load = load;
        this.prototype = Floods.requestOf(path);
        this.text = load.request().replace("@", keyspace);
        this.counts = text.contains("#");
        this.first = request(0);
    }

    /** Starts so many callers on each connection. */
    void start(List<PortClient> connections, int callers) {
        for (PortClient connection : connections) {
            Channel channel = connection.channel();
            running.addAndGet(callers);
            for (int caller = 0; caller < callers; caller++) {
                call(channel);
            }
        }
    }

    private byte[] request(int number) {
        return PortClient.parse(text.replace("#", String.valueOf(number)), prototype.getClass())
                .toByteArray();
    }

    private void call(Channel channel) {
        if (stops) {
            running.decrementAndGet();
            return;
        }
        ClientCall<byte[], byte[]> call = channel.newCall(
                method, CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT).withMaxInboundMessageSize(Integer.MAX_VALUE));
        // The listener may run on another thread before the requests are sent.
        synchronized (call) {
            call.start(listenerOf(call, channel), new Metadata());
            call.request(Integer.MAX_VALUE);
            for (int copy = 0; copy < load.copies(); copy++) {
                call.sendMessage(counts ? request(counter.incrementAndGet()) : first);
            }
            call.halfClose();
        }
    }

    private ClientCall.Listener<byte[]> listenerOf(ClientCall<byte[], byte[]> call, Channel channel) {
        return new ClientCall.Listener<>() {
            private int replies;

            @Override
            public void onMessage(byte[] reply) {
                if (++replies == load.replies()) {
                    synchronized (call) {
                        call.cancel("The caller has its replies", null);
                    }
                }
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                outcomes.add(load.replies() > 0 && replies >= load.replies() ? Status.Code.OK : status.getCode());
                call(channel);
            }
        };
    }

    /** How the calls have ended. */
    Multiset<Status.Code> outcomes() {
        return outcomes;
    }

    /** Waits for the calls that are under way. */
    @Override
    public void close() {
        stops = true;
        EmbeddedCluster.await(PortClient.WAIT, () -> running.get() == 0, () -> "the end of " + running + " calls");
    }
}
