package io.ringkv.gateway.net;

import io.ringkv.client.Bytes;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One request of a connection. Its methods run on the connection's event loop. */
@FunctionalInterface
public interface GatewayCall {

    /**
     * Carries out the request, and encodes the reply. If it fails, the reply is the protocol's refusal.
     *
     * @param memory must be asked before the call holds much memory. If it refuses, the call is run again later, so the
     *     call must not have changed anything by then
     */
    CompletableFuture<byte[]> run(Reservation memory);

    /** The call runs after all earlier calls that have one of these keys. A call without keys runs alone. */
    default List<Bytes> keys() {
        return List.of();
    }

    /** Names the unfinished call that this one waits for, if both have only one key, so that they can share work. */
    default void follow(GatewayCall earlier) {}

    /** Whether the call changes nothing, so that it can be run again if there is no memory for its reply. */
    default boolean isRead() {
        return false;
    }

    /** What the parsed request already holds beyond the size of its text. */
    default long parsedBytes() {
        return 0;
    }

    /** How many requests it answers. If it fails, each of them gets the refusal. */
    default int requests() {
        return 1;
    }

    /** Whether the connection is closed after the reply. */
    default boolean isLast() {
        return false;
    }

    /** Returns a call whose reply is known. */
    static GatewayCall of(byte[] reply) {
        return memory -> CompletableFuture.completedFuture(reply);
    }

    /** Returns a call whose reply is known, and after which the connection is closed. */
    static GatewayCall last(byte[] reply) {
        return new GatewayCall() {
            @Override
            public CompletableFuture<byte[]> run(Reservation memory) {
                return CompletableFuture.completedFuture(reply);
            }

            @Override
            public boolean isLast() {
                return true;
            }
        };
    }
}
