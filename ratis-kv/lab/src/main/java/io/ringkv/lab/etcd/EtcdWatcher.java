package io.ringkv.lab.etcd;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.Event;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchGrpc;
import com.ibm.etcd.api.WatchProgressRequest;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.ObservedChange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Follows a prefix as Kubernetes does: lists it, watches from the next revision, and resumes after the last event or
 * progress report. Its results are lists of {@link ObservedChange}s. Used by one thread at a time.
 */
public final class EtcdWatcher {
    private static final int PAGE_KEYS = 16;

    private final ByteString prefix;

    /** Received, but not yet returned by a call that succeeded. */
    private final List<Datum> unrecorded = new ArrayList<>();

    private @Nullable BlockingClientCall<WatchRequest, WatchResponse> stream;

    /** All changes up to this one have been received; 0 without a list. */
    private long revision;

    /** @param prefix of keys that nobody deletes while they have a lease, so that such a deletion is an expiry */
    public EtcdWatcher(ByteString prefix) {
        this.prefix = prefix;
    }

    /** Whether the watcher has no revision to resume from. */
    public boolean needsList() {
        return revision == 0;
    }

    /** Returns the present keys, and continues after their revision. */
    public Datum list(EtcdConnection connection) {
        RangeResponse all = connection.list(prefix, PAGE_KEYS);
        all.getKvsList().forEach(entry -> add(entry, ObservedChange.Type.PUT));
        revision = all.getHeader().getRevision();
        return takeUnrecorded();
    }

    /** Forgets the position. Precedes a list. */
    public void reset() {
        disconnect();
        unrecorded.clear();
        revision = 0;
    }

    /** Closes the stream, so that the next call resumes on a new one. */
    public void disconnect() {
        BlockingClientCall<WatchRequest, WatchResponse> open = stream;
        if (open == null) {
            return;
        }
        stream = null;
        open.cancel("the watcher restarts", null);
        try {
            // gRPC releases the buffers of received responses only when they are read.
            while (open.hasNext()) {
                var unused = open.read();
            }
        } catch (StatusException cancelled) {
            return;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Asks for a progress report, and returns the events before it. A report that comes too early shows as a gap. */
    public Datum catchUp(EtcdConnection connection) {
        if (needsList()) {
            throw new RingKvException(ErrorCode.HISTORY_GONE, "The watcher has lost its position");
        }
        long timeoutMillis = connection.timeout().toMillis();
        try {
            BlockingClientCall<WatchRequest, WatchResponse> open = stream;
            if (open == null) {
                open = ClientCalls.blockingBidiStreamingCall(
                        connection.channel(), WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
                stream = open;
                WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder()
                        .setKey(prefix)
                        .setRangeEnd(EtcdConnection.endOf(prefix))
                        .setStartRevision(revision + 1)
                        .setPrevKv(true);
                open.write(
                        WatchRequest.newBuilder().setCreateRequest(create).build(),
                        timeoutMillis,
                        TimeUnit.MILLISECONDS);
            }
            open.write(
                    WatchRequest.newBuilder()
                            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                            .build(),
                    timeoutMillis,
                    TimeUnit.MILLISECONDS);
            long deadlineNanos = System.nanoTime() + connection.timeout().toNanos();
            boolean hasCaughtUp = false;
            while (!hasCaughtUp) {
                hasCaughtUp = receive(open.read(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS));
            }
            return takeUnrecorded();
        } catch (StatusException | TimeoutException e) {
            disconnect();
            throw new RingKvException(ErrorCode.UNAVAILABLE, "The watch failed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** Returns whether the response is a progress report. */
    private boolean receive(@Nullable WatchResponse response) {
        if (response == null || response.getCanceled()) {
            reset();
            throw new RingKvException(ErrorCode.HISTORY_GONE, "The server has ended the watch");
        }
        for (Event event : response.getEventsList()) {
            ObservedChange.Type removal =
                    event.getPrevKv().getLease() == 0 ? ObservedChange.Type.DELETE : ObservedChange.Type.EXPIRE;
            add(event.getKv(), event.getType() == Event.EventType.PUT ? ObservedChange.Type.PUT : removal);
            revision = event.getKv().getModRevision();
        }
        if (response.getCreated() || response.getEventsCount() > 0) {
            return false;
        }
        revision = response.getHeader().getRevision();
        return true;
    }

    private void add(KeyValue entry, ObservedChange.Type type) {
        String name = entry.getKey().substring(prefix.size()).toStringUtf8();
        unrecorded.add(Datum.of(new ObservedChange(
                        name,
                        entry.getModRevision(),
                        type,
                        entry.getVersion(),
                        entry.getValue().toStringUtf8())
                .toString()));
    }

    private Datum takeUnrecorded() {
        Datum changes = Datum.of(unrecorded);
        unrecorded.clear();
        return changes;
    }
}
