package io.ringkv.server.barrier;

import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoop;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.proto.ConfirmTermsReply;
import io.ringkv.server.proto.ConfirmTermsRequest;
import io.ringkv.server.proto.PeerGrpc;
import io.ringkv.support.rpc.ReconnectingChannel;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends term confirmation requests over gRPC, with one lazily opened connection per server, all on one event loop.
 * Confined to that loop, except for {@link #close}.
 *
 * <p>Rounds use a {@link ConfirmationStream} while there is one, and otherwise single calls, which every release
 * answers.
 */
public final class GrpcPeerConfirmations implements PeerConfirmations, AutoCloseable {
    /**
     * While it is being asked, an unreachable server is reconnected at least this often. By default gRPC backs off for
     * up to two minutes, during which a recovered server would count as unresponsive.
     */
    private static final long RECONNECT_MILLIS = 200;

    /** A server that lacks the stream may be upgraded, so it is offered one again after this many single calls. */
    private static final int CALLS_PER_STREAM_ATTEMPT = 256;

    private final EventLoops loops;
    private final EventLoop loop;
    private final Function<ServerId, @Nullable HostPort> addresses;
    private final Map<ServerId, Link> connections = new TreeMap<>();
    private boolean closed;

    /**
     * Asks the servers whose peer addresses the function knows.
     *
     * @param loop on which the connections live; the barrier's own, so that a round is handled in one go
     * @param addresses peer address of a server as the newest shard map has it, null when it is not known
     */
    public GrpcPeerConfirmations(EventLoops loops, EventLoop loop, Function<ServerId, @Nullable HostPort> addresses) {
        this.loops = loops;
        this.loop = loop;
        this.addresses = addresses;
    }

    @Override
    public void ask(ServerId server, ConfirmTermsRequest request, long timeoutMillis, Listener listener) {
        HostPort address = addresses.apply(server);
        if (address == null || closed) {
            listener.failed();
            return;
        }
        Link link = connection(server, address);
        // Liveness probes are rare, and have another timeout.
        ConfirmationStream stream = request.getGroupsCount() == 0 ? null : link.readyStream();
        if (stream != null) {
            stream.ask(request, timeoutMillis, listener);
        } else {
            PeerGrpc.newStub(link.channel.get())
                    .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)
                    .confirmTerms(request, new OneAnswer(listener));
        }
    }

    private Link connection(ServerId server, HostPort address) {
        Link known = connections.get(server);
        if (known != null && known.channel.address().equals(address)) {
            return known;
        }
        Link opened = new Link(address);
        connections.put(server, opened);
        if (known != null) {
            // Later, because closing fails the open calls, whose listeners may ask again.
            loop.execute(known.channel::close);
        }
        return opened;
    }

    @Override
    public void close() {
        try {
            loop.execute(() -> {
                closed = true;
                connections.values().forEach(link -> link.channel.close());
                connections.clear();
            });
        } catch (RejectedExecutionException loopHasEnded) {
            return; // The connections ended with the loop.
        }
    }

    /** The connection to one server, and the stream on it. */
    private final class Link {
        private final ReconnectingChannel channel;
        private @Nullable ConfirmationStream stream;
        private long callsWithoutStream;

        Link(HostPort address) {
            channel = new ReconnectingChannel(address, loops, loop, RECONNECT_MILLIS);
        }

        @Nullable
        ConfirmationStream readyStream() {
            if ((stream == null || stream.hasEnded()) && callsWithoutStream++ % CALLS_PER_STREAM_ATTEMPT == 0) {
                stream = new ConfirmationStream(channel.get(), loop);
            }
            return stream != null && stream.isReady() ? stream : null;
        }
    }

    /** Notifies the listener exactly once, however the call ends. */
    private static final class OneAnswer implements StreamObserver<ConfirmTermsReply> {
        private final Listener listener;
        private boolean notified;

        private OneAnswer(Listener listener) {
            this.listener = listener;
        }

        @Override
        public void onNext(ConfirmTermsReply reply) {
            if (!notified) {
                notified = true;
                listener.answered(reply);
            }
        }

        @Override
        public void onError(Throwable cause) {
            fail();
        }

        @Override
        public void onCompleted() {
            fail();
        }

        private void fail() {
            if (!notified) {
                notified = true;
                listener.failed();
            }
        }
    }
}
