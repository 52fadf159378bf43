package io.ringkv.client.connection;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.Hello;
import io.ringkv.rpc.ProtocolRange;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ServerFrame;
import io.ringkv.rpc.Welcome;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.KvMethods;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * One batch stream to a server. Attempts are queued until the server has sent its welcome, credit is available and the
 * transport is ready; {@link #flush} then sends them in as few frames as possible.
 *
 * <p>Runs on the event loop. Transport callbacks from other threads are moved there.
 */
final class BatchStream {

    static final int PROTOCOL = 1;

    /** The framing overhead of a request: its tag and length. */
    private static final int REQUEST_OVERHEAD_BYTES = 8;

    private static final int LEAST_CREDIT_BYTES = 64 << 10;

    /** Receives the lifecycle events of a stream. */
    interface Owner {

        /** The server welcomed the client. */
        void opened(BatchStream stream, long ringEpoch);

        /** The server has a newer shard map. */
        void ringEpochReported(BatchStream stream, long ringEpoch);

        /** The stream has ended. Its attempts are notified after this call. */
        void ended(BatchStream stream, RingKvException reason);
    }

    private final ServerId server;
    private final StreamSettings settings;
    private final NanoClock clock;
    private final Owner owner;
    private final ConnectionMetrics metrics;
    private final ClientCall<ClientFrame, ServerFrame> call;
    private final Deque<Attempt> queue = new ArrayDeque<>();
    private final AttemptTable unanswered = new AttemptTable();
    private final IdleTimer idle;
    private final ArrivingBytes arriving;
    private final long welcomeMillisMax;
    private long arrivedBytes;
    private boolean welcomed;
    private boolean ended;
    private long creditBytes;
    private long unansweredBytes;
    private long heartbeatNanos;
    private long sentAtNanos;
    private long pings;

    private BatchStream(
            ManagedChannel channel,
            ServerId server,
            StreamSettings settings,
            long welcomeMillisMax,
            ArrivingBytes arriving,
            NanoClock clock,
            Owner owner,
            ConnectionMetrics metrics) {
        this.server = server;
        this.settings = settings;
        this.clock = clock;
        this.owner = owner;
        this.metrics = metrics;
        this.welcomeMillisMax = welcomeMillisMax;
        this.arriving = arriving;
        this.call = channel.newCall(KvMethods.stream(), CallOptions.DEFAULT.withStreamTracerFactory(arriving));
        this.heartbeatNanos = TimeUnit.MILLISECONDS.toNanos(settings.heartbeatMillis());
        this.idle = new IdleTimer(TimeUnit.MILLISECONDS.toNanos(settings.tickMillis()), clock.nanos());
        this.sentAtNanos = clock.nanos();
    }

    /**
     * Opens a stream.
     *
     * @param cluster the cluster that the server must belong to
     * @param welcomeMillisMax the idle timeout until the server's welcome arrives
     * @param arriving the counter shared by all streams of the connection
     * @param loop runs the transport's callbacks
     */
    static BatchStream open(
            ManagedChannel channel,
            ClusterId cluster,
            ServerId server,
            StreamSettings settings,
            long welcomeMillisMax,
            ArrivingBytes arriving,
            NanoClock clock,
            Executor loop,
            Owner owner,
            ConnectionMetrics metrics) {
        BatchStream stream =
                new BatchStream(channel, server, settings, welcomeMillisMax, arriving, clock, owner, metrics);
        stream.call.start(stream.new Listener(loop, cluster), new Metadata());
        if (stream.ended) {
            // The call has failed at once, and sending on it would throw.
            return stream;
        }
        stream.call.sendMessage(ClientFrame.newBuilder()
                .setHello(Hello.newBuilder()
                        .setClusterId(IdMessages.toBytes(cluster))
                        .setClientId(IdMessages.toBytes(settings.client()))
                        .setProtocol(
                                ProtocolRange.newBuilder().setLowest(PROTOCOL).setHighest(PROTOCOL))
                        .setSoftware(settings.software())
                        .setServerId(server.value()))
                .build());
        stream.call.request(1);
        return stream;
    }

    /** Queues an attempt; {@link #flush} sends it. */
    void enqueue(Attempt attempt) {
        if (ended) {
            attempt.lost(false, "The connection to " + server + " ended");
        } else {
            queue.addLast(attempt);
        }
    }

    /** Whether nothing is queued or unanswered. */
    boolean isIdle() {
        return queue.isEmpty() && unanswered.size() == 0;
    }

    /** Sends as many queued attempts as flow control allows. */
    void flush() {
        while (welcomed && !ended && !queue.isEmpty() && call.isReady() && sendFrame()) {
            // Keep sending frames while there are requests for them.
        }
    }

    private boolean sendFrame() {
        ClientFrame.Builder frame = ClientFrame.newBuilder();
        long now = clock.nanos();
        int requests = 0;
        long bytes = 0;
        while (requests < Limits.MAX_FRAME_REQUESTS && bytes < settings.frameBytes()) {
            Attempt attempt = queue.peekFirst();
            if (attempt == null) {
                break;
            }
            if (!attempt.isWanted()) {
                queue.removeFirst();
                continue;
            }
            // One request may always be in flight; otherwise a request larger than the credit would never be sent.
            if (unansweredBytes > 0 && unansweredBytes + attempt.bodyBytes() > creditBytes) {
                break;
            }
            queue.removeFirst();
            unanswered.add(attempt);
            Request request = attempt.toRequest(attempt.id, now);
            attempt.creditBytes = request.getSerializedSize() + REQUEST_OVERHEAD_BYTES;
            unansweredBytes += attempt.creditBytes;
            frame.addRequests(request);
            bytes += attempt.creditBytes;
            requests++;
        }
        if (requests == 0) {
            return false;
        }
        metrics.frameSent(requests);
        sentAtNanos = now;
        call.sendMessage(frame.build());
        return true;
    }

    /** Sends heartbeats and detects an unresponsive server. */
    void tick(long nowNanos) {
        if (ended) {
            return;
        }
        if (arriving.count() != arrivedBytes) {
            arrivedBytes = arriving.count();
            idle.reset();
        }
        long millisMax = welcomed ? settings.silenceMillisMax() : welcomeMillisMax;
        if (idle.count(nowNanos) >= TimeUnit.MILLISECONDS.toNanos(millisMax)) {
            end(timedOut(server, millisMax));
            return;
        }
        // Abandoned attempts must not pile up while the server is not reading.
        queue.removeIf(attempt -> !attempt.isWanted());
        if (welcomed && nowNanos - sentAtNanos >= heartbeatNanos && call.isReady()) {
            sentAtNanos = nowNanos;
            call.sendMessage(ClientFrame.newBuilder().setPing(++pings).build());
        }
    }

    static RingKvException timedOut(ServerId server, long millis) {
        return new RingKvException(
                ErrorCode.CONNECTION_LOST, "Server " + server + " did not respond for " + millis + " ms");
    }

    /** Ends the stream and notifies all its attempts. */
    void end(RingKvException reason) {
        if (ended) {
            return;
        }
        ended = true;
        call.cancel(reason.getMessage(), null);
        // Notify the owner first, so that immediate retries go to another server.
        owner.ended(this, reason);
        String text = String.valueOf(reason.getMessage());
        for (Attempt attempt : unanswered.removeAll()) {
            attempt.lost(true, text);
        }
        releaseQueued(text);
    }

    /** Reports the queued attempts as not sent, so that their requests can go to another server. */
    void releaseQueued(String reason) {
        List<Attempt> released = List.copyOf(queue);
        queue.clear();
        for (Attempt attempt : released) {
            if (attempt.isWanted()) {
                attempt.lost(false, reason);
            }
        }
    }

    private void received(ServerFrame frame, ClusterId cluster) {
        if (ended) {
            return;
        }
        idle.reset();
        if (frame.hasFailure()) {
            end(FailureStatus.fromMessage(frame.getFailure()));
            return;
        }
        if (frame.hasWelcome()) {
            welcome(frame.getWelcome(), cluster);
        }
        for (Reply reply : frame.getRepliesList()) {
            Attempt attempt = unanswered.remove(reply.getId());
            if (attempt != null) {
                unansweredBytes -= attempt.creditBytes;
                attempt.answered(reply);
            }
        }
        if (ended) {
            return;
        }
        if (frame.getRingEpoch() != 0) {
            owner.ringEpochReported(this, frame.getRingEpoch());
        }
        call.request(1);
        flush();
    }

    private void welcome(Welcome welcome, ClusterId cluster) {
        if (!welcome.getClusterId().equals(IdMessages.toBytes(cluster))) {
            end(new RingKvException(
                    ErrorCode.WRONG_CLUSTER,
                    "The process at the address of server " + server + " belongs to another cluster"));
            return;
        }
        if (welcome.getServerId() != server.value()) {
            end(new RingKvException(
                    ErrorCode.WRONG_SERVER,
                    "Server " + new ServerId(welcome.getServerId()) + " is listening at the address of server "
                            + server));
            return;
        }
        welcomed = true;
        creditBytes = Math.max(LEAST_CREDIT_BYTES, Integer.toUnsignedLong(welcome.getCreditBytes()));
        if (welcome.getHeartbeatMillis() > 0) {
            heartbeatNanos =
                    TimeUnit.MILLISECONDS.toNanos(Math.min(welcome.getHeartbeatMillis(), settings.heartbeatMillis()));
        }
        owner.opened(this, welcome.getRingEpoch());
    }

    /** Moves the transport's callbacks to the event loop, where they almost always run already. */
    private final class Listener extends ClientCall.Listener<ServerFrame> {

        private final Executor loop;
        private final ClusterId cluster;

        Listener(Executor loop, ClusterId cluster) {
            this.loop = loop;
            this.cluster = cluster;
        }

        @Override
        public void onMessage(ServerFrame frame) {
            loop.execute(() -> received(frame, cluster));
        }

        @Override
        public void onReady() {
            loop.execute(BatchStream.this::flush);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            RingKvException cause = FailureStatus.fromStatus(status, trailers);
            loop.execute(() -> end(
                    new RingKvException(ErrorCode.CONNECTION_LOST, "The connection to " + server + " ended", cause)));
        }
    }
}
