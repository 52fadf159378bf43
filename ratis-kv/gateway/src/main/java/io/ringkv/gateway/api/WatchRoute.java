package io.ringkv.gateway.api;

import io.ringkv.client.Bytes;
import io.ringkv.client.WatchRequest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.file.ConnectionBudget;
import io.ringkv.gateway.http.Handler;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.http.Response;
import io.ringkv.gateway.kv.Login;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** Starts watches, up to a limit. Thread-safe. */
final class WatchRoute implements Handler {
    private static final int STREAMS_MIN = 256;
    private static final long HEAP_BYTES_PER_STREAM = 80 << 10;

    /** The second header keeps nginx from collecting events. */
    private static final Map<String, String> HEADERS =
            Map.of("Content-Type", "text/event-stream", "X-Accel-Buffering", "no");

    private final long streamsMax;
    private final Semaphore permits;

    /** Leaves a quarter of the port's connections to other requests. */
    WatchRoute(long heapBytes) {
        streamsMax = Math.max(
                STREAMS_MIN,
                Math.min(ConnectionBudget.OF_PROCESS.perPort() * 3L / 4, heapBytes / HEAP_BYTES_PER_STREAM));
        permits = new Semaphore((int) streamsMax);
    }

    @Override
    public CompletableFuture<Response> handle(Request request) {
        StreamPosition position = new StreamPosition();
        WatchRequest wanted = watchOf(request, position);
        if (!permits.tryAcquire()) {
            throw RingKvException.builder(ErrorCode.TOO_MANY_WATCHES)
                    .sentence("This process has reached its limit of " + streamsMax + " event streams")
                    .advice(
                            "Use another process, watch a prefix instead of many keys, or raise the heap and the open-file limit")
                    .build();
        }
        Login login = request.login();
        Runnable signedIn = () -> login.require("HTTP event stream");

        return CompletableFuture.completedFuture(wanted)
                .thenCompose(request.store()::watch)
                .whenComplete((watch, failure) -> permits.release(failure == null ? 0 : 1))
                .thenApply(watch -> new Response(
                        200,
                        HEADERS,
                        new byte[0],
                        new WatchStream(watch, wanted, position, signedIn, permits::release)));
    }

    private static WatchRequest watchOf(Request request, StreamPosition position) {
        Fields query = Fields.ofQuery(request);
        Bytes key = request.decodedVariable();
        boolean isPrefix = query.flag("prefix");
        WatchRequest watch = isPrefix ? WatchRequest.prefix(key) : WatchRequest.key(key);
        watch = query.flag("list") ? watch.withListing() : watch;
        watch = query.flag("previous") ? watch.withPrevious() : watch;
        String cursor = Objects.requireNonNullElse(query.text("cursor"), "");
        query.end();
        // The servers' refusal would come after the status 200.
        byte[] bytes = key.toByteArray();
        request.login()
                .require(
                        "watch",
                        rights -> isPrefix ? rights.mayReadPrefix(bytes) : rights.mayRead(bytes, 0, bytes.length),
                        "the right to read " + (isPrefix ? "all keys with the prefix " : "") + key);
        // A client that reconnects by itself repeats its first URL, so the header is the newer of the two.
        String header = request.header("Last-Event-ID");
        String id = header == null || header.isEmpty() ? cursor : header;
        return id.isEmpty() ? watch : watch.withCursor(position.resume(id));
    }
}
