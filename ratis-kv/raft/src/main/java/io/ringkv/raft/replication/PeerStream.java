package io.ringkv.raft.replication;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.proto.AppendAck;
import io.ringkv.raft.proto.ReplicationFrame;
import io.ringkv.raft.proto.ReplicationGrpc;
import io.ringkv.raft.proto.ReplicationMessage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The leader's end of the stream to one other server, for the life of one connection. Confined to its loop. */
final class PeerStream implements StreamObserver<ReplicationFrame> {
    private static final Logger LOG = LoggerFactory.getLogger(PeerStream.class);

    /** Bounds what gRPC buffers here, what heartbeats wait behind, and what waits for the other server's disk. */
    private static final long UNACKNOWLEDGED_BYTES_MAX = 2L << 20;

    /** A follower of one group that is on this stream. */
    interface Follower {
        void onAck(AppendAck ack, long now);

        /** How long it has not answered, or not acknowledged an entry. */
        long stalledNanos(long now);

        /** Returns it to Ratis' transport. */
        void fallBack(String reason);
    }

    final long peer;
    final long openedNanos = System.nanoTime();

    /** The follower that was sent to Ratis' transport although it had kept up, until it returns. */
    volatile @Nullable Follower refreshed;

    /** By the number of their sequence. */
    final Map<Long, Follower> followers = new LinkedHashMap<>();

    private final BooleanSupplier isOnLoop;
    private final ManagedChannel channel;
    private final Executor loop;
    private final FrameWriter writer;
    private final StreamObserver<ReplicationFrame> requests;
    private volatile boolean connected;
    private boolean closed;
    private long lastEventNanos = System.nanoTime();
    private long unacknowledgedBytes;

    PeerStream(long peer, ManagedChannel channel, Executor loop, BooleanSupplier isOnLoop) {
        this.isOnLoop = isOnLoop;
        this.peer = peer;
        this.channel = channel;
        this.loop = loop;
        this.writer = new FrameWriter(loop, this::write);
        this.requests = ReplicationGrpc.newStub(channel).replicate(this);
    }

    /** Whether the other server has accepted the stream, and it is still open. May be called on any thread. */
    boolean isConnected() {
        return connected;
    }

    boolean isClosed() {
        return closed;
    }

    /** Time since the stream was opened, received a frame, or was closed. */
    long quietNanos(long now) {
        return now - lastEventNanos;
    }

    /** Whether one of its followers has made no progress for this long. */
    boolean isStalled(long nanos, long now) {
        return followers.values().stream().anyMatch(follower -> follower.stalledNanos(now) > nanos);
    }

    void send(long sequence, AppendEntriesRequestProto request) {
        writer.add(ReplicationMessage.newBuilder()
                .setSequence(sequence)
                .setRequest(UnsafeByteOperations.unsafeWrap(request.toByteArray())));
    }

    private void write(ReplicationFrame frame) {
        if (connected) {
            requests.onNext(frame);
        }
    }

    void countUnacknowledged(int bytes) {
        unacknowledgedBytes += bytes;
    }

    boolean isFull() {
        return unacknowledgedBytes > UNACKNOWLEDGED_BYTES_MAX;
    }

    @Override
    public void onNext(ReplicationFrame frame) {
        // gRPC may deliver a call's first events on the thread that resolved the address.
        if (!isOnLoop.getAsBoolean()) {
            loop.execute(() -> onNext(frame));
            return;
        }
        if (closed) {
            return;
        }
        long now = System.nanoTime();
        lastEventNanos = now;
        if (!connected) {
            connected = true;
            LOG.info("event=replication-stream-opened member={}", RaftIds.text(peer));
        }
        for (ReplicationMessage message : frame.getMessagesList()) {
            // A follower that has left the stream is not found: its new sequence, if any, has another number.
            Follower follower = followers.get(message.getSequence());
            if (follower != null && message.hasAck()) {
                follower.onAck(message.getAck(), now);
            } else if (follower != null) {
                follower.fallBack(message.getRefusal());
            }
        }
    }

    @Override
    public void onError(Throwable cause) {
        loop.execute(() -> close(String.valueOf(cause.getMessage())));
    }

    @Override
    public void onCompleted() {
        loop.execute(() -> close("the other server ended it"));
    }

    /** Closes the connection; its followers fall back to Ratis' transport. */
    void close(String reason) {
        if (closed) {
            return;
        }
        if (connected) {
            LOG.info("event=replication-stream-closed member={} reason=\"{}\"", RaftIds.text(peer), reason);
        }
        closed = true;
        connected = false;
        lastEventNanos = System.nanoTime();
        channel.shutdownNow();
        List.copyOf(followers.values()).forEach(follower -> follower.fallBack(reason));
    }
}
