package io.ringkv.etcd.call;

import com.google.protobuf.Message;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One method of etcd's API.
 *
 * @param path its path in gRPC
 * @param request an instance of its request type
 * @param needsUser whether the caller needs a right in the keyspace
 */
public record Method(String path, Message request, Shape shape, boolean needsUser, Function<Call, Handler> start) {
    /** How requests and replies relate. */
    public enum Shape {
        /** One request and one reply. */
        UNARY,
        /** One reply to each request, until the client stops sending. */
        PAIRS,
        /** Replies until the client leaves. */
        ENDLESS
    }

    /** Takes the requests of one call. */
    public interface Handler {
        /** Completes when the request is no longer needed. A failure ends the call. */
        CompletableFuture<?> handle(Message request);
    }
}
