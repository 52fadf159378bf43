package io.ringkv.gateway.api;

import io.ringkv.client.WatchRequest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.http.Handler;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.kv.Store;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Starts watches, up to a limit. */
final class WatchRoute implements Handler {
    private static final int STREAMS_MAX = 256;

    /** The second header keeps nginx from collecting events. */
    private static final Map<String, String> HEADERS =
            Map.of("Content-Type", "text/event-stream", "X-Accel-Buffering", "no");

    private final Store store;
    private int streams;

    WatchRoute(Store store) {
        this.store = store;
    }

    @Override
    public CompletableFuture<Response> handle(Request request) {
        StreamPosition position = new StreamPosition();
        WatchRequest wanted = watchOf(request, position);
        if (streams == STREAMS_MAX) {
            throw RingKvException.builder(ErrorCode.TOO_MANY_WATCHES)
                    .sentence("This process has reached its limit of " + STREAMS_MAX + " event streams")
                    .advice("Use another process, or watch a prefix instead of many keys")
                    .build();
        }
        streams++;
        return CompletableFuture.completedFuture(wanted)
                .thenCompose(store::watch)
                .whenComplete((watch, failure) -> streams -= failure == null ? 0 : 1)
                .thenApply(watch -> new Response(
                        200, HEADERS, new byte[0], new WatchStream(watch, wanted, position, () -> streams--)));
    }

    private static WatchRequest watchOf(Request request, StreamPosition position) {
        Fields query = Fields.ofQuery(request);
        WatchRequest watch = query.flag("prefix")
                ? WatchRequest.prefix(request.decodedVariable())
                : WatchRequest.key(request.decodedVariable());
        watch = query.flag("list") ? watch.withListing() : watch;
        String cursor = Objects.requireNonNullElse(query.text("cursor"), "");
        query.end();
        // A client that reconnects by itself repeats its first URL, so the header is the newer of the two.
        String header = request.header("Last-Event-ID");
        String id = header == null || header.isEmpty() ? cursor : header;
        return id.isEmpty() ? watch : watch.withCursor(position.resume(id));
    }
}
