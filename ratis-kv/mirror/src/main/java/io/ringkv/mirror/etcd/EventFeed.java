package io.ringkv.mirror.etcd;

import com.google.protobuf.InvalidProtocolBufferException;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchGrpc;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.etcd.snapshot.SnapshotHistory;
import io.ringkv.rpc.etcd.NewWatch;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * All events of etcd from one revision on: those of a watch, and before them perhaps those of a snapshot. It takes each
 * reply of the watch at once, however slow its reader is, because etcd would otherwise load the backlog from its store.
 */
final class EventFeed implements AutoCloseable {
    private static final long MEMORY_BYTES = 16 << 20;
    private static final long FILE_BYTES = 2L << 30;
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    final MemberConnection connection;

    private final ReplySpool past = new ReplySpool(MEMORY_BYTES, FILE_BYTES);
    private final ReplySpool watched = new ReplySpool(MEMORY_BYTES, FILE_BYTES);
    private final ClientCall<WatchRequest, WatchResponse> watch;

    /** One permit for each reply of the watch, and one for its end. */
    private final Semaphore arrived = new Semaphore(0);

    private volatile Status end = Status.OK;
    private @Nullable WatchResponse unread;
    private long from;

    EventFeed(MemberConnection connection, long from) {
        this.connection = connection;
        this.from = from;
        watch = connection.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        Metadata headers = new Metadata();
        // A member that is cut off then ends the watch.
        headers.put(HAS_LEADER, "true");
        watch.start(new Replies(), headers);
        watch.request(1);
        watch.sendMessage(requestFrom(from));
    }

    /**
     * A feed from the next revision on, for which etcd loads nothing. Null if etcd does not create its watch in time.
     */
    static @Nullable EventFeed fromNow(MemberConnection connection, long millis) {
        EventFeed feed = new EventFeed(connection, 0);
        try {
            WatchResponse created = feed.peek(millis);
            if (created != null && created.getCreated() && !created.getCanceled()) {
                feed.from = created.getHeader().getRevision() + 1;
            }
            return feed.from == 0 ? null : feed;
        } finally {
            if (feed.from == 0) {
                feed.close();
            }
        }
    }

    private static WatchRequest requestFrom(long revision) {
        NewWatch all = NewWatch.newBuilder()
                .setKey(KeyspaceMessages.ZERO)
                .setRangeEnd(KeyspaceMessages.ZERO)
                .setStartRevision(revision)
                .setFragment(true)
                .build();
        try {
            // The generated request lacks the field for fragments, and carries it as an unknown one.
            return WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.parseFrom(all.toByteString()))
                    .build();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    private final class Replies extends ClientCall.Listener<WatchResponse> {
        @Override
        public void onMessage(WatchResponse reply) {
            if (watched.add(reply)) {
                arrived.release();
                watch.request(1);
            } else {
                watch.cancel("there is no room for more events", null);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            end = status.isOk() ? Status.UNAVAILABLE.withDescription("it has ended the watch") : status;
            arrived.release();
        }
    }

    /** The first revision. */
    long from() {
        return from;
    }

    /** Lets it begin at an earlier revision. Call it before the first read. */
    void prepend(SnapshotHistory snapshot, long earlier) throws IOException {
        snapshot.read(earlier, from - 1, past::add);
        from = earlier;
    }

    /** Whether it had no room for the events that follow, so that another feed must continue. */
    boolean isExhausted() {
        return unread == null && (past.isExhausted() || (watched.isExhausted() && past.isEmpty()));
    }

    /** Returns the next reply, until that is removed. Returns null if none comes in time, or if it is exhausted. */
    @Nullable
    WatchResponse peek(long millis) {
        try {
            if (unread == null) {
                unread = past.poll();
            }
            if (unread == null && !isExhausted() && arrived.tryAcquire(millis, TimeUnit.MILLISECONDS)) {
                unread = watched.poll();
                if (unread == null && !isExhausted()) {
                    arrived.release();
                    throw end.asRuntimeException();
                }
            }
            return unread;
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("the temporary file with its events cannot be read")
                    .withCause(e)
                    .asRuntimeException();
        } catch (InterruptedException e) {
            throw Futures.interrupted(e);
        }
    }

    void remove() {
        unread = null;
    }

    @Override
    public void close() {
        watch.cancel("the watch is no longer needed", null);
        past.close();
        watched.close();
    }
}
