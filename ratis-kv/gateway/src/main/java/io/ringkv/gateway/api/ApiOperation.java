package io.ringkv.gateway.api;

import io.ringkv.client.Bytes;
import io.ringkv.gateway.net.Reservation;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A request whose arguments have been read.
 *
 * @param keys order it within a pipeline; without any it runs alone
 * @param isRead whether it changes nothing
 * @param action carries it out, and returns the document of its result
 */
record ApiOperation(
        List<Bytes> keys, boolean isRead, Function<Reservation, CompletableFuture<Map<String, Object>>> action) {}
