package io.ringkv.gateway.http;

import java.util.concurrent.CompletableFuture;

/** Answers the requests of one route. */
@FunctionalInterface
public interface Handler {

    /**
     * Runs on the connection's event loop, so it must not block; the future may complete on any thread. A
     * {@link RingKvException}, thrown or in the future, is answered with its status and error document. A GET may be
     * handled again if there was no memory for its response.
     */
    CompletableFuture<Response> handle(Request request);
}
