package io.ringkv.client.connection;

import io.grpc.ManagedChannel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one server. Each of its two streams is opened on first use. If one stream ends, the whole connection
 * ends.
 */
final class Connection implements BatchStream.Owner {

    /** Receives the lifecycle events of a connection. */
    interface Owner {

        /** The server welcomed the client. */
        void opened(Connection connection);

        /** The server has a shard map of this epoch. */
        void ringEpochReported(ServerId server, long ringEpoch);

        /** The connection has ended. Its attempts are notified after this call. */
        void ended(Connection connection, RingKvException reason);
    }

    /** Opens a batch stream on a channel. */
    @FunctionalInterface
    interface StreamOpener {

        /** Opens a stream. */
        BatchStream open(ManagedChannel channel, ArrivingBytes arriving, BatchStream.Owner owner);
    }

    private final ManagedChannel channel;
    private final ServerId server;
    private final StreamOpener opener;
    private final Owner owner;
    private final ArrivingBytes arriving = new ArrivingBytes();
    private @Nullable BatchStream small;
    private @Nullable BatchStream bulk;
    private boolean ended;

    /** @param channel the channel to the server; the connection takes ownership of it */
    Connection(ManagedChannel channel, ServerId server, StreamOpener opener, Owner owner) {
        this.channel = channel;
        this.server = server;
        this.opener = opener;
        this.owner = owner;
    }

    ManagedChannel channel() {
        return channel;
    }

    /** Queues an attempt on the stream it belongs to. */
    void enqueue(Attempt attempt) {
        boolean large = attempt.isBulk() || attempt.bodyBytes() >= Limits.LARGE_OPERATION_BYTES;
        (large ? bulkStream() : smallStream()).enqueue(attempt);
    }

    /** Opens a stream without a request, to probe the server. */
    void probe() {
        smallStream();
    }

    private BatchStream smallStream() {
        BatchStream stream = small;
        if (stream == null) {
            stream = opener.open(channel, arriving, this);
            small = stream;
        }
        return stream;
    }

    private BatchStream bulkStream() {
        BatchStream stream = bulk;
        if (stream == null) {
            stream = opener.open(channel, arriving, this);
            bulk = stream;
        }
        return stream;
    }

    /** Whether nothing is queued or unanswered. */
    boolean isIdle() {
        return (small == null || small.isIdle()) && (bulk == null || bulk.isIdle());
    }

    void flush() {
        if (small != null) {
            small.flush();
        }
        if (bulk != null) {
            bulk.flush();
        }
    }

    void tick(long nowNanos) {
        if (small != null) {
            small.tick(nowNanos);
        }
        if (bulk != null) {
            bulk.tick(nowNanos);
        }
    }

    /** See {@link BatchStream#releaseQueued}. */
    void releaseQueued(String reason) {
        if (small != null) {
            small.releaseQueued(reason);
        }
        if (bulk != null) {
            bulk.releaseQueued(reason);
        }
    }

    /** Ends both streams and the channel. */
    void end(RingKvException reason) {
        if (ended) {
            return;
        }
        ended = true;
        owner.ended(this, reason);
        if (small != null) {
            small.end(reason);
        }
        if (bulk != null) {
            bulk.end(reason);
        }
        channel.shutdownNow();
    }

    /** Closes the connection because it is no longer needed. */
    void close() {
        end(new RingKvException(ErrorCode.CLIENT_CLOSED, "The client was closed"));
    }

    @Override
    public void opened(BatchStream stream, long ringEpoch) {
        owner.opened(this);
        owner.ringEpochReported(server, ringEpoch);
    }

    @Override
    public void ringEpochReported(BatchStream stream, long ringEpoch) {
        owner.ringEpochReported(server, ringEpoch);
    }

    @Override
    public void ended(BatchStream stream, RingKvException reason) {
        end(reason);
    }
}
