package io.ringkv.gateway.api;

import io.ringkv.client.KeyValue;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchBatch;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.http.BodyStream;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Reservation;
import io.ringkv.support.json.JsonTree;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A watch as server-sent events. It asks for a batch only after the one before has been sent, so a slow client lags.
 */
final class WatchStream implements BodyStream {
    /** A piece ends with the event that reaches this size. */
    private static final int PIECE_BYTES = 64 << 10;

    /** Charged for the objects of an event. */
    private static final int EVENT_BYTES = 256;

    /** An idle watch has an empty batch each second. */
    private static final int KEEPALIVE_BATCHES = 5;

    private final Watch watch;
    private final boolean lists;
    private final StreamPosition position;
    private final Runnable signedIn;
    private final Runnable closed;
    private final Deque<KeyValue> listed = new ArrayDeque<>();
    private WatchEvent.@Nullable HistoryGone gone;
    private boolean owesListing;
    private boolean owesSynced;
    private boolean hasCursor;

    /** Whether the current batch completes a listing. A watch can resume only after all changes of that batch. */
    private boolean endsListing;

    private boolean ended;

    /**
     * The size of the page that did not fit. The next piece reserves it first, so that it is fetched only once more.
     */
    private long refusedBytes;

    private long reservedBytes;
    private @Nullable Reservation reservation;
    private int idleBatches;
    private long heldBytes;

    /**
     * @param signedIn throws if the user's credentials no longer hold; the servers check only its rights
     * @param closed runs when the stream is closed
     */
    WatchStream(Watch watch, WatchRequest request, StreamPosition position, Runnable signedIn, Runnable closed) {
        this.signedIn = signedIn;
        this.watch = watch;
        this.lists = request.listing();
        this.position = position;
        this.closed = closed;
        this.owesSynced = request.cursor().isEmpty();
        this.owesListing = lists && owesSynced;
        watch.limitMemory(this::admits);
    }

    /** An idle stream reserves nothing, so each page is charged when it arrives. */
    private boolean admits(long pageBytes) {
        if (pageBytes > reservedBytes && (reservation == null || !reservation.tryAdd(pageBytes - reservedBytes))) {
            refusedBytes = pageBytes;
            return false;
        }
        reservedBytes = Math.max(0, reservedBytes - pageBytes);
        refusedBytes = 0;
        return true;
    }

    @Override
    public CompletableFuture<byte[]> next(Reservation memory) {
        reservation = memory;
        reservedBytes = 0;
        try {
            signedIn.run();
        } catch (RingKvException e) {
            return CompletableFuture.completedFuture(fail(e));
        }
        if (hasUnsent()) {
            return CompletableFuture.completedFuture(encode(new ByteArrayOutputStream()));
        }
        // Sending buffered changes frees memory, so it must not wait for memory.
        if (refusedBytes > 0 && (watch.bufferedBytes() == 0 || (lists && owesSynced))) {
            memory.need(refusedBytes);
            reservedBytes = refusedBytes;
            refusedBytes = 0;
        }
        return watch.next().handle((batch, failure) -> {
            if (failure != null) {
                return fail(failure);
            }
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            take(batch, out);
            return encode(out);
        });
    }

    private byte[] fail(Throwable failure) {
        ended = true;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        write(out, "failure", null, Json.error(Failures.of(failure)));
        return out.toByteArray();
    }

    private boolean hasUnsent() {
        return owesListing || !listed.isEmpty() || (owesSynced && hasCursor) || position.hasChanges() || gone != null;
    }

    private void take(WatchBatch batch, ByteArrayOutputStream out) {
        List<WatchEvent> changes = new ArrayList<>();
        for (WatchEvent event : batch.events()) {
            event.previous().ifPresent(this::hold);
            if (event instanceof WatchEvent.Listed entry) {
                listed.add(entry.entry());
                hold(entry.entry());
            } else if (event instanceof WatchEvent.Put put) {
                changes.add(put);
                hold(put.entry());
            } else if (event instanceof WatchEvent.Delete delete) {
                changes.add(delete);
                heldBytes += EVENT_BYTES + delete.key().size();
            } else if (event instanceof WatchEvent.HistoryGone lost) {
                gone = lost;
            }
        }
        endsListing = lists && owesSynced;
        hasCursor = batch.cursor().isPresent();
        batch.cursor().ifPresent(cursor -> position.add(changes, cursor));
        idleBatches = hasUnsent() ? 0 : idleBatches + 1;
        if (idleBatches == KEEPALIVE_BATCHES) {
            idleBatches = 0;
            write(out, "keepalive", hasCursor ? position.id() : null, Map.of("connected", batch.connected()));
        }
    }

    private void hold(KeyValue entry) {
        heldBytes += EVENT_BYTES + entry.key().size() + entry.value().size();
    }

    private byte[] encode(ByteArrayOutputStream out) {
        while (hasUnsent() && out.size() < PIECE_BYTES) {
            if (owesListing) {
                owesListing = false;
                write(out, "listing", null, Map.of());
            } else if (!listed.isEmpty()) {
                write(out, "listed", null, JsonKeys.describe(listed.removeFirst(), true, new LinkedHashMap<>()));
            } else if (owesSynced && hasCursor) {
                owesSynced = false;
                write(out, "synced", id(), Map.of());
            } else if (position.hasChanges()) {
                WatchEvent event = position.take();
                Map<String, Object> change = JsonHistory.describe(event);
                event.previous()
                        .ifPresent(
                                entry -> change.put("previous", JsonKeys.describe(entry, true, new LinkedHashMap<>())));
                if (position.continuesRevisionOf(event)) {
                    change.put("more", true);
                }
                write(out, String.valueOf(change.get("type")), id(), change);
            } else if (gone != null) {
                // An empty id makes a client that reconnects by itself list again. Without a list, that would hide the
                // gap.
                write(out, "history-gone", lists ? "" : null, Map.of("floor", gone.floor()));
                gone = null;
                ended = true;
            }
        }
        heldBytes = hasUnsent() ? heldBytes : 0;
        return out.toByteArray();
    }

    private @Nullable String id() {
        return endsListing && position.hasChanges() ? null : position.id();
    }

    /** JSON escapes line ends, so the data has one line. */
    private static void write(ByteArrayOutputStream out, String type, @Nullable String id, Map<String, ?> data) {
        String fields = "event: " + type + "\n" + (id == null ? "" : "id: " + id + "\n") + "data: ";
        out.writeBytes(fields.getBytes(StandardCharsets.US_ASCII));
        out.writeBytes(JsonTree.line(data));
        out.write('\n');
    }

    @Override
    public boolean hasEnded() {
        return ended;
    }

    @Override
    public long heldBytes() {
        return heldBytes + watch.bufferedBytes();
    }

    @Override
    public void close() {
        closed.run();
        watch.close();
    }
}
